import { checkAtRest, settle } from "../checks/convergence.ts";
import { compareReplicas } from "../checks/divergence.ts";
import { stalledActivities } from "../checks/liveness.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { Violation } from "../runtime/world.ts";
import { Application } from "./application.ts";
import { keys } from "./kv/keys.ts";
import { leases } from "./kv/leases.ts";
import { locks } from "./kv/locks.ts";
import { permissions } from "./kv/permissions.ts";
import { rollouts } from "./kv/rollouts.ts";
import { settings } from "./kv/settings.ts";
import { transactions } from "./kv/transactions.ts";
import { machine, service } from "./ledgers.ts";
import { compaction } from "./mq/compaction.ts";
import { jobs } from "./mq/jobs.ts";
import { kafka } from "./mq/kafka.ts";
import { messages } from "./mq/messages.ts";
import { retention } from "./mq/retention.ts";
import { schedules } from "./mq/schedules.ts";

/** `permissions`, `kafka`, `service` and `machine` need servers that are installed for them. */
export const WORKLOADS = {
  messages,
  jobs,
  keys,
  transactions,
  leases,
  locks,
  settings,
  rollouts,
  permissions,
  compaction,
  retention,
  schedules,
  kafka,
  service,
  machine,
};

/** Runs `script` under workloads, and then makes all final checks. */
export async function underLoad(
  cluster: Cluster,
  names: readonly (keyof typeof WORKLOADS)[],
  script: (app: Application) => Promise<void>,
): Promise<void> {
  const { world } = cluster;
  const app = new Application(cluster);
  const checks = new Map<string, () => Promise<string[]>>();
  for (const name of names) {
    checks.set(name, await WORKLOADS[name](app, world.random(name)));
  }
  await requireService(app);
  await script(app);
  await requireService(app);
  await app.stop();
  await compareReplicas(cluster);
  for (const [name, check] of checks) {
    world.fail(name, ...(await check()));
    world.reach(name);
  }
  await checkAtRest(cluster);
}

/** Waits until the cluster has settled and serves every client again. Otherwise it ends the run. */
export async function requireService(app: Application): Promise<void> {
  await settle(app.cluster);
  const stalled = await stalledActivities(app);
  if (stalled.length > 0) {
    throw new Violation("liveness", `unavailable in a healthy cluster: ${stalled.join(", ")}`);
  }
  await settle(app.cluster);
  const { losses, faults } = app.cluster;
  losses.onNoticed(app.nowMs);
  faults.calmSinceMs = app.cluster.isCalmSince(app.nowMs) ? faults.calmSinceMs : app.nowMs;
}
