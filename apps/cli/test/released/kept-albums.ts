// A service of dt/service at feature level 5. Its migration is logged in segments, and needs a deferred foreign key.
import { randomUUID } from "node:crypto";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, serve } from "@dt/service";

const Albums = defineService({
  name: "albums",
  database: "sqlite",
  migrations: [
    `CREATE TABLE albums (id TEXT PRIMARY KEY);
     CREATE TABLE photos (album TEXT REFERENCES albums DEFERRABLE INITIALLY DEFERRED, image BLOB)`,
    (db) => {
      for (const id of [randomUUID(), randomUUID()]) {
        void db.run`INSERT INTO photos VALUES (${id}, ${Buffer.alloc(300_000)})`;
        void db.run`INSERT INTO albums VALUES (${id})`;
      }
    },
  ],
  methods: ({ read }) => ({
    list: read(
      (db) => db.all`SELECT id, length(image) AS bytes FROM photos JOIN albums ON album = id`,
    ),
  }),
});

/** Serves a data directory, which may be new, and returns its photos. */
export async function listPhotos(dataDir: string): Promise<unknown> {
  const members = `127.0.0.1:${String(await freePorts(1))}`;
  await using replica = await serve(Albums, {
    members,
    dataDir,
    storage: { segmentBytes: 65_536 },
    group: { maxEntryBytes: 16_384 },
  });
  await using albums = await connect(Albums, replica.endpoint, { timeoutMs: 60_000 });
  return await albums.list();
}
