import { Blocks } from "lucide-preact";
import { ask } from "../api/client.ts";
import type { Replica, Services as ServiceList, Shard } from "../api/responses.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { countText } from "../ui/count-text.ts";
import { Empty } from "../ui/empty.tsx";
import { Freshness, isStale } from "../ui/notice.tsx";
import { usePages } from "../ui/pages.tsx";

const POLL_MS = 4000;
const PAGE_SIZE = 10;

function load(): Promise<ServiceList> {
  return ask("/console/services");
}

/** Shows the replicas of each service's shards. */
export function Services() {
  const polled = usePolled(load, POLL_MS);
  const { value } = polled;
  return (
    <>
      <h1>Services</h1>
      <Freshness of={polled} />
      {value?.services.length === 0 ? (
        <Empty icon={Blocks} title="No services in this cluster.">
          For a service that runs with <code>serve</code>, use <code>dt service status</code>.
        </Empty>
      ) : null}
      {value?.services.map((service) => (
        <Service key={service.name} {...service} isKnown={!isStale(polled)} />
      ))}
    </>
  );
}

function Service({
  name,
  shards,
  isKnown,
}: ServiceList["services"][number] & { readonly isKnown: boolean }) {
  const needy = shards.filter(needsAttention);
  const healthy = shards.filter((shard) => !needsAttention(shard));
  const health = needy.length === 0 ? "healthy" : `${countText(needy.length, "shard")} to check`;
  const [shown, pages] = usePages([...needy, ...healthy], PAGE_SIZE, "shards");
  const state = shards.flatMap(({ replicas }) => replicas).find(({ report }) => report)
    ?.report?.state;
  return (
    <section class="wide" tabIndex={0} aria-label={name}>
      <div class="title">
        <h2>
          {name}{" "}
          <span class="tag">
            {countText(shards.length, "shard")}
            {state === undefined ? "" : ` in ${state === "sqlite" ? "SQLite" : "memory"}`}
          </span>
        </h2>
        <span class={`tag ${needy.length === 0 ? "live" : "drafted"}`}>
          {isKnown ? health : "unknown"}
        </span>
      </div>
      <table class="shards">
        <thead>
          <tr>
            <th>Shard</th>
            <th>Replica</th>
            <th class="number extra">Applied entry</th>
            <th class="number">Migrations</th>
            <th>State</th>
          </tr>
        </thead>
        {shown.map(({ shard, groupId, leaderId, replicas }) => (
          <tbody key={groupId}>
            {replicas.map((replica, at) => {
              const { nodeId, report } = replica;
              return (
                <tr key={nodeId}>
                  {at > 0 ? null : (
                    <td rowSpan={replicas.length}>
                      {shard} <span class="quiet extra">(group {groupId})</span>{" "}
                      {leaderId === 0 ? <span class="tag bad">no leader</span> : null}
                    </td>
                  )}
                  <td>
                    node {nodeId} {nodeId === leaderId ? <span class="tag">leader</span> : null}
                  </td>
                  <td class="number extra">{report?.appliedIndex.toLocaleString("en")}</td>
                  <td class="number">
                    {report &&
                      (report.migrations + report.appliedMigrations === 0
                        ? "none"
                        : `${report.appliedMigrations} of ${report.migrations}`)}
                  </td>
                  {isKnown ? <State {...replica} /> : <td>unknown</td>}
                </tr>
              );
            })}
          </tbody>
        ))}
      </table>
      {shown.flatMap(({ shard, replicas }) =>
        replicas
          .filter(({ problem }) => problem !== "")
          .map(({ nodeId, problem }) => (
            <p key={`${shard} ${nodeId}`} class="banner warning">
              <strong>
                Shard {shard}, node {nodeId}:
              </strong>{" "}
              {problem}
            </p>
          )),
      )}
      {pages}
    </section>
  );
}

function State(replica: Replica) {
  const { report } = replica;
  const [style, text] = stateOf(replica);
  const pending = report?.pending.join(", ") ?? "";
  return (
    <td class="name">
      <span class={`dot ${style}`} />
      <span>{text}</span>
      {pending === "" ? null : <div class="quiet">Not enabled yet: {pending}</div>}
    </td>
  );
}

function stateOf({ problem, report }: Replica): readonly [style: string, text: string] {
  if (report !== null && report.divergedIndex > 0) {
    return ["bad", `diverged at entry ${report.divergedIndex}`];
  }
  if (report === null) {
    return ["bad", problem.includes("DT_SERVICE_DIVERGED") ? "diverged" : "unavailable"];
  }
  if (report.pending.length > 0) {
    return ["drafted", "deploy pending"];
  }
  return problem === "" ? ["live", "healthy"] : ["drafted", "needs attention"];
}

function needsAttention({ leaderId, replicas }: Shard): boolean {
  return leaderId === 0 || replicas.some((replica) => stateOf(replica)[0] !== "live");
}
