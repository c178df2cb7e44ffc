import { setTimeout as sleep } from "node:timers/promises";
import { acquireLock, connect } from "@dt/kv";
import type { Interval } from "../checks/losses.ts";
import { CONFIG } from "../cluster/groups.ts";
import type { Workload } from "./application.ts";

/** Two clients take turns with a lock. Their turns must not overlap, and their fencing tokens must increase. */
export const locks: Workload = async (app, random) => {
  const { cluster } = app;
  const turns: (Interval & { token: number })[] = [];
  for (const name of ["locks-1", "locks-2"]) {
    await app.spawn(name).run(async () => {
      const kv = await connect(cluster.endpoints, app.options(random));
      const activity = app.activity(name, CONFIG);
      app.repeat(1500, async () => {
        const { result: lock, endMs: startMs } = await app.call(activity, () =>
          acquireLock(kv, "lock", { ttlMs: 5000 }),
        );
        if (lock !== undefined) {
          let lostMs = lock.signal.aborted ? startMs : Infinity;
          lock.onLost(() => (lostMs = Math.min(lostMs, app.nowMs)));
          await sleep(random.int(0, 2000));
          turns.push({ startMs, endMs: Math.min(lostMs, app.nowMs), token: lock.token });
          await app.call(null, () => lock.release());
        }
      });
    });
  }
  return async () =>
    turns
      .filter((turn) => turn.endMs > turn.startMs && !cluster.losses.covers(CONFIG, turn))
      .toSorted((a, b) => a.startMs - b.startMs)
      .flatMap((turn, at, all) => {
        const next = all[at + 1];
        return next !== undefined && (next.startMs < turn.endMs || next.token <= turn.token)
          ? `the lock was held as ${JSON.stringify([turn, next])}`
          : [];
      });
};
