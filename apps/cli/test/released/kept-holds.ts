// A service of dt/service whose log has effects, with a timer.
import { randomUUID } from "node:crypto";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, serve, type RunningReplica } from "@dt/service";
import { until } from "@dt/test-kit";
import * as z from "zod";

const MAX_ENTRY_BYTES = 16_384;

export interface Hold {
  readonly ticket: string;
  readonly code: number;
  readonly photoBytes: number;
  readonly expiredBy: string | null;
}

const Holds = defineService({
  name: "holds",
  database: "sqlite",
  migrations: [
    "CREATE TABLE holds (ticket TEXT, code DEFAULT (random() % 1000000), photo BLOB, until INTEGER, expiredBy TEXT)",
  ],
  methods: ({ write, read }) => ({
    hold: write(
      z.object({ ms: z.int(), photoBytes: z.int() }),
      (db, { ms, photoBytes }, { now }) => {
        void db.run`INSERT INTO holds (ticket, photo, until) VALUES (${randomUUID()}, ${Buffer.alloc(photoBytes)}, ${now + ms})`;
      },
    ),
    expire: write(
      (db, _, { now, caller }) =>
        void db.run`UPDATE holds SET until = NULL, expiredBy = ${caller} WHERE until <= ${now}`,
      { dueAt: (db) => db.get<{ ms: number | null }>`SELECT min(until) AS ms FROM holds`?.ms },
    ),
    list: read(
      (db) => db.all<Hold>`SELECT ticket, code, length(photo) AS photoBytes, expiredBy FROM holds`,
    ),
  }),
});

export async function serveHolds(dataDir: string): Promise<RunningReplica> {
  const members = `127.0.0.1:${String(await freePorts(1))}`;
  return serve(Holds, {
    members,
    dataDir,
    storage: { segmentBytes: 65_536 },
    group: { maxEntryBytes: MAX_ENTRY_BYTES },
  });
}

export async function listHolds({ endpoint }: RunningReplica): Promise<Hold[]> {
  await using holds = await connect(Holds, endpoint, { timeoutMs: 60_000 });
  return await holds.list();
}

/** Writes a data directory with an expired hold, and one that is logged in parts and expires after the node has stopped. */
export async function makeHolds(dataDir: string): Promise<Hold[]> {
  await using replica = await serveHolds(dataDir);
  await using holds = await connect(Holds, replica.endpoint, { timeoutMs: 60_000 });
  await holds.hold({ ms: 0, photoBytes: 1 });
  await until("the timer has run", async () => (await holds.list())[0]?.expiredBy === "timer:");
  await holds.hold({ ms: 10_000, photoBytes: MAX_ENTRY_BYTES });
  return await holds.list();
}
