import { LockOpen } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useCallback, useState } from "preact/hooks";
import { ask } from "../api/client.ts";
import type { Lease, Leases as LeaseList, Lock } from "../api/responses.ts";
import { useClock } from "../hooks/use-clock.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { routeOf, timeOf } from "../keys/tree.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { countText, durationText } from "../ui/count-text.ts";
import { Filter } from "../ui/filter.tsx";
import { Freshness, isStale } from "../ui/notice.tsx";
import { ShownValue } from "../ui/shown-value.tsx";
import { Empty, noneText } from "../ui/empty.tsx";

const POLL_MS = 5000;

interface ListProps {
  /** Time since the list was loaded. Null if the list is stale, because a lease may have been renewed since. */
  readonly ageMs: number | null;
  readonly refresh: () => Promise<void>;
}

/** Shows locks and elections, other leased keys, and instance records. */
export function Leases() {
  const [filter, setFilter] = useState("");
  const find = useDebounced(filter);
  const load = useCallback(
    () => ask<LeaseList>(`/console/leases/?find=${encodeURIComponent(find)}`),
    [find],
  );
  const polled = usePolled(load, POLL_MS);
  const { value, atMs, refresh } = polled;
  const { locks = [], leases = [], instances = [] } = value ?? {};
  const ageMs = Math.max(0, useClock() - atMs);
  const list = { ageMs: isStale(polled) ? null : ageMs, refresh };
  return (
    <>
      <div class="title">
        <h1>Locks and leases</h1>
        <Filter label="Filter by name or holder" value={filter} onInput={setFilter} />
      </div>
      <Freshness of={polled} />
      {value !== null && locks.length + leases.length + instances.length === 0 ? (
        <Empty
          icon={LockOpen}
          title={value.count === 0 ? noneText("leases", "") : "Nothing matches."}
        >
          Locks, elections and leased keys appear here while clients hold them.
        </Empty>
      ) : null}
      <section hidden={locks.length === 0} class="locks">
        <h2>Locks and elections</h2>
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th>Client</th>
              <th class="extra">Queued at</th>
              <th class="number">Expires</th>
              <td />
            </tr>
          </thead>
          {locks.map((lock) => (
            <LockRows key={lock.name} lock={lock} {...list} />
          ))}
        </table>
      </section>
      <section hidden={leases.length === 0}>
        <h2>Leased keys</h2>
        <table>
          <thead>
            <tr>
              <th>Key</th>
              <th class="number">Expires</th>
              <td />
            </tr>
          </thead>
          <tbody>
            {leases.map((lease) => {
              const { id, keys, keyCount } = lease;
              const [name = id] = keys;
              return (
                <LeaseRow key={id} {...list} lease={lease} name={name} title={name} effect="">
                  <td class="name">
                    {keys.length === 0 ? <i>no keys attached</i> : null}
                    {keys.map((key) => (
                      <div key={key}>
                        <a href={routeOf(key)}>{key}</a>
                      </div>
                    ))}
                    {keyCount > keys.length ? `and ${keyCount - keys.length} more` : null}
                  </td>
                </LeaseRow>
              );
            })}
          </tbody>
        </table>
      </section>
      <section hidden={instances.length === 0}>
        <h2>Instance records</h2>
        <table>
          <thead>
            <tr>
              <th>Namespace</th>
              <th class="number">Instances</th>
            </tr>
          </thead>
          <tbody>
            {instances.map(({ namespace, records }) => (
              <tr key={namespace}>
                <td class="name">
                  <a href={`#/config/${encodeURIComponent(namespace)}`}>{namespace}</a>
                </td>
                <td class="number">{records}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      {value?.hasMore === true ? <p>Use the filter to see the other leases.</p> : null}
    </>
  );
}

function LockRows({ lock: { name, queue, length }, ...list }: ListProps & { readonly lock: Lock }) {
  return (
    <tbody>
      {queue.map(({ position, lease, value, sinceMs }, at) => (
        <LeaseRow
          key={lease.id}
          {...list}
          lease={lease}
          name={name}
          title={position === 0 ? `lock ${name}` : `waiter ${position} of ${name}`}
          effect={
            position === 0
              ? "The next waiter acquires the lock immediately. The previous holder may keep working until it notices."
              : "The waiter loses its position. If it is still running, it joins the end of the queue."
          }
        >
          <td class="name">{at === 0 ? name : ""}</td>
          <td class="name">
            <span class={`tag ${position === 0 ? "live" : ""}`}>
              {position === 0 ? "holder" : `waiter ${position}`}
            </span>{" "}
            <a href={routeOf(lease.keys[0] ?? "")}>
              {value === "" ? `lease ${lease.id}` : <ShownValue value={value} />}
            </a>
          </td>
          <td class="extra quiet">{timeOf(sinceMs)}</td>
        </LeaseRow>
      ))}
      {length > queue.length ? (
        <tr>
          <td />
          <td colSpan={4}>and {countText(length - queue.length, "more waiter")}</td>
        </tr>
      ) : null}
    </tbody>
  );
}

interface LeaseRowProps extends ListProps {
  readonly lease: Lease;
  /** The text that confirms a revocation. */
  readonly name: string;
  readonly title: string;
  /** What a revocation does besides deleting keys. */
  readonly effect: string;
  /** The first cells. */
  readonly children: ComponentChildren;
}

function LeaseRow({ lease, name, title, effect, ageMs, refresh, children }: LeaseRowProps) {
  const [isAsking, setAsking] = useState(false);
  const revoke = async (): Promise<void> => {
    await ask(`/console/leases/${lease.id}`, { method: "DELETE" });
    await refresh();
  };
  return (
    <>
      <tr>
        {children}
        <td class="number">
          {ageMs === null ? "unknown" : durationText(lease.remainingMs - ageMs)}
          <span class="extra"> of {durationText(lease.ttlMs)}</span>
        </td>
        <td class="actions">
          {lease.mayRevoke ? (
            <button
              type="button"
              class="danger"
              aria-label={`Revoke ${title}`}
              onClick={() => setAsking(true)}
            >
              Revoke
            </button>
          ) : null}
        </td>
      </tr>
      {isAsking ? (
        <tr>
          <td colSpan={5}>
            <Confirmation
              name={name}
              label="Name of the lock or key to revoke"
              action="Revoke"
              onCancel={() => setAsking(false)}
              onConfirm={revoke}
            >
              <p>
                This ends the lease and deletes all its keys, including any that are not shown here.{" "}
                {effect}
              </p>
            </Confirmation>
          </td>
        </tr>
      ) : null}
    </>
  );
}
