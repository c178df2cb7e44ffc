// A service of dt/service with each kind of state. The releases wrote the data of `sqlite` with `state: "sqlite"`.
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, serve, type RunningReplica } from "@dt/service";
import * as z from "zod";

const SERVICES = {
  memory: defineService({
    name: "seats",
    state: () => new Map<number, { user: string; booked: Date }>(),
    methods: ({ write, read }) => ({
      book: write(z.string(), (seats, user, { now }) => {
        seats.set(seats.size + 1, { user, booked: new Date(now) });
      }),
      list: read(z.null(), (seats) =>
        Array.from(seats, ([seat, { user, booked }]) => `${seat} ${user} ${booked.toISOString()}`),
      ),
    }),
  }),
  sqlite: defineService({
    name: "seats",
    database: "sqlite",
    migrations: ["CREATE TABLE seats (user TEXT)", "ALTER TABLE seats ADD ticket TEXT"],
    methods: ({ write, read }) => ({
      book: write(z.string(), (db, user) => {
        void db.run`INSERT INTO seats VALUES (${user}, random() || ' ' || CURRENT_TIMESTAMP)`;
      }),
      list: read(z.null(), (db) =>
        db.all<{
          line: string;
        }>`SELECT concat_ws(' ', rowid, user, ticket) AS line FROM seats`.map(({ line }) => line),
      ),
    }),
  }),
};

export const STATES = ["memory", "sqlite"] as const;

export async function serveSeats(
  state: (typeof STATES)[number],
  dataDir: string,
): Promise<RunningReplica> {
  const members = `127.0.0.1:${String(await freePorts(1))}`;
  return serve(SERVICES[state], { members, dataDir, storage: { segmentBytes: 65_536 } });
}

/** Books the next seat, and returns all bookings. */
export async function book({ endpoint }: RunningReplica, user: string): Promise<readonly string[]> {
  await using seats = await connect(SERVICES.memory, endpoint, { timeoutMs: 60_000 });
  await seats.book(user);
  return await seats.list(null);
}

/** Writes a data directory with one booking in a snapshot and one after it, and returns the bookings. */
export async function makeSeats(
  state: (typeof STATES)[number],
  dataDir: string,
): Promise<readonly string[]> {
  await using replica = await serveSeats(state, dataDir);
  await using raft = new RaftClient({ endpoints: replica.endpoint });
  await book(replica, "ann");
  await raft.takeSnapshot({ host: "127.0.0.1", port: replica.node.port }, SERVICES[state].groupId);
  return await book(replica, "bob");
}
