import { EventEmitter, once } from "node:events";
import { connect, connectSettings, Releases } from "dt/kv";
import { startCluster } from "dt/server";
import * as z from "zod";

// To use an existing cluster, pass its addresses instead of `cluster.endpoints`.
await using cluster = await startCluster({ directory: "data", nodeCount: 1 });

// The operator's side. `dt config draft` and `dt config publish` do the same.
await using kv = await connect(cluster.endpoints);
const releases = new Releases(kv, "web");
const note = { author: "example", comment: "resize the pool" };

async function publish(pool: number) {
  await releases.edit([{ op: "put", key: "db/pool", value: String(pool) }], note.author);
  return releases.publish(await releases.state(), note);
}

const initial = (await releases.state()).base ?? (await publish(10));

// The application's side. It receives each release as a validated, typed object.
await using settings = await connectSettings(cluster.endpoints, {
  namespace: "web",
  schema: z.object({ db: z.object({ pool: z.int().positive() }) }),
});
console.log(`pool ${settings.current.db.pool}`);

const app = new EventEmitter();
settings.onChange((now, before) => {
  console.log(`pool ${before.db.pool} -> ${now.db.pool}`);
  app.emit("resized");
});

await Promise.all([once(app, "resized"), publish(settings.current.db.pool + 10)]);

// A rollback assigns the earlier release to all instances.
const seen = await releases.state();
await Promise.all([
  once(app, "resized"),
  releases.assign(seen, { release: initial.release, rules: [] }, note),
]);
