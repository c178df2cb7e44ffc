import { useState } from "preact/hooks";
import type { Lease, Leases as LeasesResponse } from "../api/responses.ts";
import { ask } from "../api/client.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { routeOf } from "../keys/tree.ts";
import { Notice } from "../ui/notice.tsx";
import { useClock } from "../hooks/use-clock.ts";
import { usePolled } from "../hooks/use-polled.ts";

const POLL_MS = 5000;
/** The key of a lock holder or waiter: the lock's name and the lease id. */
const WAITING = /^(?<name>.+)@lock-[0-9a-f]{16}$/u;

interface LeaseList extends LeasesResponse {
  /** When the list was loaded. */
  readonly atMs: number;
}

/** Sorts locks first, then by name, so that rows do not move when leases are renewed. */
async function loadLeases(): Promise<LeaseList> {
  const { count, leases } = await ask<LeasesResponse>("/console/leases/");
  const sortKeyOf = (lease: Lease): string => {
    const name = nameOf(lease);
    return `${lockOf(name) === null ? 1 : 0} ${name}`;
  };
  const sorted = leases.toSorted((a, b) => (sortKeyOf(a) < sortKeyOf(b) ? -1 : 1));
  return { count, leases: sorted, atMs: performance.now() };
}

/** Shows locks, elections and leased keys with their remaining time. */
export function Leases() {
  const { value, error } = usePolled(loadLeases, POLL_MS);
  const nowMs = useClock();
  /** The lease whose revocation form is open. */
  const [chosen, setChosen] = useState("");
  const rest = (value?.count ?? 0) - (value?.leases.length ?? 0);
  return (
    <>
      <h1>Locks and leases</h1>
      <Notice error={error} />
      {value?.count === 0 ? <p>No leases.</p> : null}
      <div class="wide" hidden={value === null || value.count === 0}>
        <table>
          <thead>
            <tr>
              <th>Key</th>
              <th class="number">Expires in</th>
              <th />
            </tr>
          </thead>
          <tbody>
            {value?.leases.map((lease) => {
              const { id, keys, remainingMs, ttlMs } = lease;
              return id === chosen ? (
                <tr key={id}>
                  <td colSpan={3}>
                    <Ending
                      lease={lease}
                      // The user may have chosen another lease before the response arrives.
                      onClose={() => setChosen((now) => (now === id ? "" : now))}
                    />
                  </td>
                </tr>
              ) : (
                <tr key={id}>
                  <td class="setting">
                    {keys.length === 0 ? "no keys attached" : null}
                    {keys.map((key) => (
                      <div key={key}>
                        <a href={routeOf(key)}>{titleOf(key)}</a>
                      </div>
                    ))}
                  </td>
                  <td class="number">
                    {secondsLeft(remainingMs, nowMs - value.atMs)} of {Math.round(ttlMs / 1000)} s
                  </td>
                  <td class="actions">
                    <button
                      type="button"
                      aria-label={`Revoke ${titleOf(nameOf(lease))}`}
                      onClick={() => setChosen(id)}
                    >
                      Revoke
                    </button>
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
      {rest > 0 ? <p>{rest} more leases expire later.</p> : null}
    </>
  );
}

interface EndingProps {
  readonly lease: Lease;
  readonly onClose: () => void;
}

function Ending({ lease, onClose }: EndingProps) {
  const name = nameOf(lease);
  const end = async (): Promise<void> => {
    await ask(`/console/leases/${lease.id}`, { method: "DELETE" });
    onClose();
  };
  return (
    <Confirmation
      name={lockOf(name) ?? name}
      label="Name of the lock or key to revoke"
      action="Revoke"
      onCancel={onClose}
      onConfirm={end}
    >
      <p>
        The holder of {titleOf(name)} loses it, and the next waiter acquires it immediately. The
        previous holder may keep working until it notices.
      </p>
    </Confirmation>
  );
}

function secondsLeft(remainingMs: number, sinceMs: number): number {
  return Math.max(0, Math.ceil((remainingMs - Math.max(0, sinceMs)) / 1000));
}

/** Returns the lease's first key, or its id if it has none. */
function nameOf({ id, keys }: Lease): string {
  return keys[0] ?? id;
}

function titleOf(key: string): string {
  const lock = lockOf(key);
  return lock === null ? key : `lock ${lock}`;
}

function lockOf(key: string): string | null {
  return WAITING.exec(key)?.groups?.["name"] ?? null;
}
