import { connect, connectSettings, Releases } from "@dt/kv";
import * as z from "zod";
import { CONFIG } from "../../cluster/groups.ts";
import type { Call, Workload } from "../application.ts";

const SCHEMA = z.object({ first: z.number().default(0), second: z.number().default(0) });

/** A publisher raises two settings together. An instance must see them equal, never lower, and in the end at their last value. */
export const settings: Workload = async (app, random) => {
  const { cluster } = app;
  const problems: string[] = [];
  let [published, seen] = [0, 0];
  /** By value. */
  const publications = new Map<number, Call<unknown>>();
  const decreases: [from: number, to: number][] = [];
  const [publishing, receiving] = [
    app.activity("publish", CONFIG),
    app.activity("settings", CONFIG),
  ];
  await app.client("publisher", async () => {
    const releases = new Releases(await connect(cluster.endpoints, app.options(random)), "web");
    app.repeat(3000, () => {
      const value = cluster.world.nextId();
      const publish = async (): Promise<void> => {
        await releases.edit(
          ["first", "second"].map((key) => ({ op: "put", key, value: String(value) })),
          "publisher",
        );
        await releases.publish(await releases.state(), { author: "publisher" });
        published = value;
      };
      return app.call(publishing, publish, (call) => publications.set(value, call));
    });
  });
  await app.client("instance", async () => {
    const instance = await connectSettings(cluster.endpoints, {
      ...app.options(random),
      schema: SCHEMA,
      namespace: "web",
      onProblem: app.onError,
    });
    seen = instance.current.first;
    instance.onChange(({ first, second }) => {
      if (first !== second) {
        problems.push(`the settings changed from ${seen} to ${first} and ${second}`);
      } else if (first < seen) {
        decreases.push([seen, first]);
      }
      [seen, receiving.servedMs] = [first, app.nowMs];
    });
  });
  return async () => [
    ...problems,
    ...decreases.flatMap(([from, to]) => {
      const call = publications.get(from);
      return call !== undefined && cluster.losses.covers(CONFIG, call)
        ? []
        : `the settings fell from ${from} to ${to}`;
    }),
    ...(await cluster.world.waitFor(10_000, () =>
      seen < published ? [`the instance has ${seen} instead of ${published}`] : [],
    )),
  ];
};
