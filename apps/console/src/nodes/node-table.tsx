import type { NodeRow } from "../api/responses.ts";
import { sizeText } from "../ui/size-text.ts";

/** A disk with a smaller share of free space is highlighted. */
const LITTLE_SPACE = 0.1;

export function NodeTable({
  nodes,
  isStale,
}: {
  readonly nodes: readonly NodeRow[];
  readonly isStale: boolean;
}) {
  const hasZones = nodes.some(({ zone }) => zone !== undefined);
  const hasMachines = nodes.some(({ machine }) => machine !== undefined);
  return (
    <section>
      <h2>Nodes</h2>
      <div class="wide" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th>Node</th>
              {hasZones ? <th>Zone</th> : null}
              {hasMachines ? <th class="extra">Machine</th> : null}
              <th class="extra">Address</th>
              <th>State</th>
              <th class="extra">Version</th>
              <th class="number">Disk free</th>
              <th class="number extra">Groups</th>
              <th class="number">Leads</th>
            </tr>
          </thead>
          <tbody>
            {nodes.map((node) => (
              <tr key={node.nodeId} class={node.reason === "" ? "" : "bad"}>
                <td>{node.nodeId}</td>
                {hasZones ? <td>{node.zone}</td> : null}
                {hasMachines ? <td class="extra">{node.machine}</td> : null}
                <td class="extra">
                  {node.host}:{node.port}
                </td>
                <td>
                  <span class={`dot ${styleOf(node)}`} />
                  {isStale ? "unknown" : stateOf(node)}
                  {node.own?.alarms.map((alarm) => (
                    <div key={alarm} class="alarm">
                      {alarm}
                    </div>
                  ))}
                </td>
                <td class="extra">{node.own?.version}</td>
                <Disk own={node.own} />
                <td class="number extra">{node.groups.toLocaleString("en")}</td>
                <td class="number">{node.leads.toLocaleString("en")}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function Disk({ own }: Pick<NodeRow, "own">) {
  if (own === null || own.sizeBytes === 0) {
    return <td />;
  }
  const { freeBytes, sizeBytes } = own;
  const isLittle = freeBytes < sizeBytes * LITTLE_SPACE;
  return (
    <td class={`number ${isLittle ? "alarm" : ""}`} title={`of ${sizeText(sizeBytes)}`}>
      {sizeText(freeBytes)}
    </td>
  );
}

function stateOf({ reason, isDrained, role }: NodeRow): string {
  if (reason !== "") {
    return `unreachable (${reason})`;
  }
  return [role, ...(isDrained ? ["drained"] : [])].join(", ");
}

function styleOf({ reason, isDrained }: NodeRow): string {
  const reachable = isDrained ? "drafted" : "live";
  return reason === "" ? reachable : "bad";
}
