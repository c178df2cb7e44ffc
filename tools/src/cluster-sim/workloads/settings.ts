import { connect, connectSettings, Releases } from "@dt/kv";
import * as z from "zod";
import { CONFIG } from "../cluster/groups.ts";
import type { Workload } from "./application.ts";

const SCHEMA = z.object({ first: z.number().default(0), second: z.number().default(0) });

/** A publisher raises two settings together. An instance must see them equal, never lower, and in the end at their last value. */
export const settings: Workload = async (app, random) => {
  const { cluster } = app;
  const problems: string[] = [];
  let [published, seen] = [0, 0];
  await app.spawn("publisher").run(async () => {
    const releases = new Releases(await connect(cluster.endpoints, app.options(random)), "web");
    const activity = app.activity("publish", CONFIG);
    app.repeat(3000, () =>
      app.call(activity, async () => {
        const value = cluster.world.nextId();
        await releases.edit(
          ["first", "second"].map((key) => ({ op: "put", key, value: String(value) })),
          "publisher",
        );
        await releases.publish(await releases.state(), { author: "publisher" });
        published = value;
      }),
    );
  });
  await app.spawn("instance").run(async () => {
    const activity = app.activity("settings", CONFIG);
    const instance = await connectSettings(cluster.endpoints, {
      ...app.options(random),
      schema: SCHEMA,
      namespace: "web",
      onProblem: app.onError,
    });
    instance.onChange(({ first, second }) => {
      if (first !== second || (first < seen && !cluster.losses.covers(CONFIG))) {
        problems.push(`the settings changed from ${seen} to ${first} and ${second}`);
      }
      [seen, activity.servedMs] = [first, app.nowMs];
    });
  });
  return async () => [
    ...problems,
    ...(await cluster.world.waitFor(10_000, () =>
      seen < published ? [`the instance has ${seen} instead of ${published}`] : [],
    )),
  ];
};
