import { useState } from "preact/hooks";
import type { GroupRow } from "../api/responses.ts";
import { Filter } from "../ui/filter.tsx";
import { Notice } from "../ui/notice.tsx";
import { transfer } from "../overview/cluster.ts";
import { useTask } from "../hooks/use-task.ts";
import { GroupTable } from "./group-table.tsx";

interface GroupsProps {
  /** Least fault tolerant first. */
  readonly groups: readonly GroupRow[];
  /** Total number of groups, including those not shown. */
  readonly count: number;
  readonly isAdmin: boolean;
  readonly filter: string;
  readonly onFilter: (filter: string) => void;
  readonly onMore: () => void;
}

export function Groups({ groups, count, isAdmin, filter, onFilter, onMore }: GroupsProps) {
  const [moving, setMoving] = useState(0);
  const { error, isBusy, run } = useTask();
  const moveTo = (groupId: number, nodeId: number): void =>
    run(async () => {
      await transfer(groupId, nodeId);
      setMoving((now) => (now === groupId ? 0 : now));
    });
  return (
    <section>
      <div class="title">
        <h2>Groups</h2>
        <Filter
          label="Filter groups"
          placeholder="12, partition, node 3"
          value={filter}
          onInput={onFilter}
        />
      </div>
      {count === 0 ? <p class="quiet">No group matches.</p> : null}
      <Notice error={error} />
      <GroupTable
        groups={groups}
        actions={({ groupId, leaderId, voters }) => {
          const others = voters.filter((id) => id !== leaderId);
          if (others.length === 0 || !isAdmin) {
            return null;
          }
          return moving === groupId ? (
            <span title="Writes wait briefly during the transfer and do not fail.">
              to node{" "}
              {others.map((id) => (
                <button
                  key={id}
                  type="button"
                  disabled={isBusy}
                  onClick={() => moveTo(groupId, id)}
                >
                  {id}
                </button>
              ))}
            </span>
          ) : (
            <button
              type="button"
              aria-label={`Transfer leadership of group ${groupId}`}
              onClick={() => setMoving(groupId)}
            >
              Transfer<span class="extra"> leadership</span>
            </button>
          );
        }}
      />
      {count > groups.length ? (
        <p>
          <button type="button" onClick={onMore}>
            Show more
          </button>{" "}
          {groups.length} of {count.toLocaleString("en")}
        </p>
      ) : null}
    </section>
  );
}
