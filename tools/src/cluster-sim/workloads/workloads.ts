import { checkAtRest, settle } from "../checks/convergence.ts";
import { stalledActivities } from "../checks/liveness.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { Violation } from "../runtime/world.ts";
import { Application } from "./application.ts";
import { jobs } from "./jobs.ts";
import { kafka } from "./kafka.ts";
import { keys } from "./keys.ts";
import { locks } from "./locks.ts";
import { messages } from "./messages.ts";
import { permissions } from "./permissions.ts";
import { service } from "./service.ts";
import { settings } from "./settings.ts";

export const BASIC_WORKLOADS = { messages, jobs, keys, locks, settings, permissions };
/** The others need servers that are installed for them. */
export const WORKLOADS = { ...BASIC_WORKLOADS, kafka, service };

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
  for (const [name, check] of checks) {
    world.fail(name, ...(await check()));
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
}
