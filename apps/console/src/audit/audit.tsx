import { ScrollText } from "lucide-preact";
import { useCallback, useState } from "preact/hooks";
import { ask } from "../api/client.ts";
import type { Audit as Trail } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { timeOf } from "../keys/tree.ts";
import { Filter } from "../ui/filter.tsx";
import { Freshness } from "../ui/notice.tsx";
import { Empty } from "../ui/empty.tsx";
import { sentenceOf } from "./sentence.ts";

const POLL_MS = 5000;

/** Shows the audit trail, newest first. */
export function Audit() {
  const [user, setUser] = useState("");
  const [target, setTarget] = useState("");
  const [action, setAction] = useState("");
  const query = useDebounced(new URLSearchParams({ user, target, action }).toString());
  const load = useCallback(() => ask<Trail>(`/console/audit?${query}`), [query]);
  const polled = usePolled(load, POLL_MS);
  const { value } = polled;
  return (
    <>
      <div class="title">
        <h1>Audit trail</h1>
        <Filter label="User" value={user} onInput={setUser} />
        <Filter label="Namespace or topic" value={target} onInput={setTarget} />
        <select
          aria-label="Action"
          onChange={({ currentTarget }) => setAction(currentTarget.value)}
        >
          <option value="">All actions</option>
          {value?.actions.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </div>
      <Freshness of={polled} />
      {value?.records.length === 0 ? (
        <Empty
          icon={ScrollText}
          title={user + target + action === "" ? "No records." : "No record matches."}
        >
          The trail records changes to releases, permissions, topics and nodes.
        </Empty>
      ) : null}
      <table class="audit" hidden={(value?.records.length ?? 0) === 0}>
        <thead>
          <tr>
            <th>Time</th>
            <th>User</th>
            <th>Event</th>
          </tr>
        </thead>
        <tbody>
          {value?.records.map((record, at) => {
            const [before, subject, after] = sentenceOf(record);
            return (
              <tr key={`${record.timeMs} ${String(at)}`}>
                <td class="quiet">{timeOf(record.timeMs)}</td>
                <td title={record.address}>{record.user.replace(/:$/u, "")}</td>
                <td class="name" title={record.action}>
                  {before}
                  {subject === "" ? "" : " "}
                  <strong>{subject}</strong>
                  {after}{" "}
                  {record.outcome === "ok" ? null : (
                    <span class="tag bad">
                      {record.outcome === "unknown" ? "outcome unknown" : record.outcome}
                    </span>
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {value?.hasMore === true ? (
        <p class="quiet">There are older records. Narrow the filter, or use dt audit.</p>
      ) : null}
    </>
  );
}
