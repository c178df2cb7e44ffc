import type { ComponentChildren } from "preact";
import type { GroupRow } from "../api/responses.ts";

interface GroupTableProps {
  readonly groups: readonly GroupRow[];
  /** Renders the actions for a group. */
  readonly actions?: (group: GroupRow) => ComponentChildren;
}

export function GroupTable({ groups, actions }: GroupTableProps) {
  return (
    <div class="wide" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th>Group</th>
            <th class="extra">Kind</th>
            <th class="extra">Voters</th>
            <th>Leader</th>
            <th class="number">Lag</th>
            <th>Fault tolerance</th>
            {actions === undefined ? null : <td />}
          </tr>
        </thead>
        <tbody>
          {groups.map((group) => (
            <tr key={group.groupId} class={group.spare < 0 ? "bad" : ""}>
              <td>{group.groupId}</td>
              <td class="extra">{group.kind}</td>
              <td class="short extra">{group.voters.join(", ")}</td>
              <td>{group.leaderId === 0 ? "none" : group.leaderId}</td>
              <td class="number">
                {group.leaderId === 0 ? "unknown" : group.outlook.lag.toLocaleString("en")}
              </td>
              <td class={troublesOf(group).length > 0 ? "advice" : ""}>
                {group.spare < 0 ? "unavailable" : nodesText(group.spare)}
                {troublesOf(group).map((text) => (
                  <div key={text}>{text}</div>
                ))}
              </td>
              {actions === undefined ? null : <td class="actions">{actions(group)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function troublesOf({ outlook: { advice }, problems }: GroupRow): string[] {
  return [
    ...(advice === "" ? [] : [advice]),
    ...problems.map(({ nodeId, reason }) => `node ${nodeId}: ${reason}`),
  ];
}

function nodesText(count: number): string {
  return count === 0 ? "none" : `${count} node${count === 1 ? "" : "s"}`;
}
