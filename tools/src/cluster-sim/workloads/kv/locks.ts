import { setTimeout as sleep } from "node:timers/promises";
import { acquireLock, connect } from "@dt/kv";
import { CONFIG } from "../../cluster/groups.ts";
import type { Workload } from "../application.ts";

/** The default. A holder renews its lease several times in that time. */
const TTL_MS = 10_000;

/** The time in which a holder could rely on its lock. */
interface Turn {
  readonly token: number;
  readonly startMs: number;
  endMs: number;
}

/** Clients take turns with a lock. Turns must not overlap, tokens must increase, and a holder that lost its turn must not write. */
export const locks: Workload = async (app, random) => {
  const { cluster } = app;
  const { losses, world } = cluster;
  const turns: Turn[] = [];
  const writes: { token: number; revision: number }[] = [];
  const problems: string[] = [];
  const activity = app.activity("writes under the lock", CONFIG);
  for (const name of ["locks-1", "locks-2"]) {
    await app.client(name, async () => {
      const kv = await connect(cluster.endpoints, app.options(random));
      const takeTurn = async (): Promise<void> => {
        // Some waiters leave the queue.
        const options = random.chance(0.3)
          ? { signal: AbortSignal.timeout(random.int(100, 3000)) }
          : {};
        const { result: lock, endMs: startMs } = await app.call(null, () =>
          acquireLock(kv, "lock", options),
        );
        if (lock === undefined) {
          return;
        }
        const { token, guard, signal } = lock;
        const turn = { token, startMs, endMs: startMs };
        turns.push(turn);
        lock.onLost(() => {
          if (cluster.isCalmSince(app.nowMs - TTL_MS)) {
            problems.push(`${name} lost its lock in a healthy cluster`);
          }
        });
        const endMs = startMs + random.pick([0, 0, 1000, 2000, 2.5 * TTL_MS]);
        do {
          // As in a careless application, a holder that was paused writes before it looks at the signal.
          const call = await app.call(activity, () =>
            kv.txn({ compare: [guard], success: [{ op: "put", key: "guarded", value: name }] }),
          );
          if (
            call.result?.isSuccess === true &&
            !losses.covers(CONFIG, { startMs, endMs: call.endMs })
          ) {
            writes.push({ token, revision: call.result.revision });
          }
          if (signal.aborted || performance.now() >= lock.aliveUntilMs) {
            break;
          }
          turn.endMs = app.nowMs;
          await sleep(random.int(0, 1500));
        } while (app.nowMs < endMs && !app.isStopped);
        if (turn.endMs > startMs + TTL_MS) {
          world.reach("lock held beyond its first lease");
        }
        await app.call(null, () => lock.release());
      };
      [1, 2].forEach(() => app.repeat(1500, takeTurn));
    });
  }
  const successive = <T>(items: readonly T[], isWrong: (a: T, b: T) => boolean): string[] =>
    items.flatMap((item, at) =>
      at > 0 && isWrong(items[at - 1] as T, item)
        ? JSON.stringify(items.slice(at - 1, at + 1))
        : [],
    );
  return async () => [
    ...problems,
    ...successive(
      turns.filter((turn) => turn.endMs > turn.startMs && !losses.covers(CONFIG, turn)),
      (a, b) => b.startMs < a.endMs || b.token <= a.token,
    ).map((text) => `the lock was held as ${text}`),
    ...successive(
      writes.toSorted((a, b) => a.revision - b.revision),
      (a, b) => b.token < a.token,
    ).map((text) => `a former holder wrote: ${text}`),
  ];
};
