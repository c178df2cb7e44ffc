import { connect, connectSettings, Releases } from "@dt/kv";
import * as z from "zod";
import { CONFIG } from "../../cluster/groups.ts";
import type { Workload } from "../application.ts";

const NAMESPACE = "shop";
const SCHEMA = z.object({ size: z.coerce.number().positive() });
const ROLLING = { waves: [30], healthyMs: 1000, timeoutMs: 20_000 };
const END_MS = 60_000;

/** Releases roll out to three instances, which reject every third. That one must be rolled back. In the end, all have the current release. */
export const rollouts: Workload = async (app, random) => {
  const { cluster } = app;
  const { world } = cluster;
  const problems: string[] = [];
  const sizes = new Map<string, () => number>();
  const valuesOf = (release: number) =>
    new Map([["size", Buffer.from(String(release % 3 === 0 ? -release : release))]]);
  const open = async () =>
    new Releases(await connect(cluster.endpoints, app.options(random)), NAMESPACE);
  await cluster.program(async () => {
    const releases = await open();
    await releases.replace(await releases.state(), valuesOf(1), { author: "app" });
  });
  for (const id of ["shop-1", "shop-2", "shop-3"]) {
    await app.client(id, async () => {
      const options = {
        schema: SCHEMA,
        namespace: NAMESPACE,
        instance: { id },
        onProblem: app.onError,
      };
      const settings = await connectSettings(cluster.endpoints, {
        ...app.options(random),
        ...options,
      });
      sizes.set(id, () => settings.current.size);
    });
  }
  const activity = app.activity("rollouts", CONFIG);
  await app.client("deployer", async () => {
    const releases = await open();
    let startedMs = -1;
    app.repeat(2000, () =>
      app.call(activity, async () => {
        const seen = await releases.state();
        const { rollout, newest = 1 } = seen.current ?? {};
        if (rollout?.state === "running") {
          return;
        }
        if (rollout !== undefined) {
          const isValid = rollout.release % 3 !== 0;
          world.reach(`rollout ${rollout.state}`);
          // A fault can roll a valid release back, or hide all instances from an invalid one.
          if (isValid !== (rollout.state === "done") && cluster.isCalmSince(startedMs)) {
            problems.push(
              `the rollout of release ${rollout.release} is ${rollout.state}: ${rollout.problems.join()}`,
            );
          }
        }
        startedMs = app.nowMs;
        await releases.replace(seen, valuesOf(newest + 1), { author: "app", rolling: ROLLING });
      }),
    );
  });
  return async () => {
    const current = async () => cluster.program(async () => (await (await open()).state()).current);
    for (
      const endMs = app.nowMs + END_MS;
      (await current())?.rollout?.state === "running";
      await world.sleep(2000)
    ) {
      if (app.nowMs > endMs) {
        return ["the last rollout does not end"];
      }
    }
    const { release = 0 } = (await current()) ?? {};
    const behind = await world.waitFor(10_000, () =>
      [...sizes].flatMap(([id, size]) =>
        size() === release ? [] : `${id} has release ${size()} instead of ${release}`,
      ),
    );
    return [...problems, ...behind];
  };
};
