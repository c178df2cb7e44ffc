import * as z from "zod";
import { type Database, defineService, reject, type StateBuilders } from "../src/index.ts";

const BOOKING = z.object({ seat: z.int(), user: z.string() });
type Options = { readonly shards?: number; readonly shardBy?: string };

export function seatsInMemory(options: Options = {}) {
  return defineService({
    ...options,
    name: "seats",
    state: () => new Map<number, string>(),
    methods: ({ write, read }) => ({
      book: write(BOOKING, (seats, { seat, user }, { caller }) => {
        if (seats.has(seat)) {
          throw reject("TAKEN");
        }
        return seats.set(seat, user === "" ? caller : user).size;
      }),
      owner: read(z.int(), (seats, seat) => seats.get(seat) ?? null),
      count: read((seats) => seats.size),
    }),
  });
}

const SQL = {
  name: "seats",
  migrations: [
    "CREATE TABLE seats (seat INTEGER PRIMARY KEY, user TEXT, code DEFAULT (random() % 1000))",
  ],
  methods: ({ write, read }: StateBuilders<Database>) => ({
    book: write(BOOKING, (db, { seat, user }, { caller }) => {
      if (
        db.run`INSERT OR IGNORE INTO seats (seat, user) VALUES (${seat}, ${user === "" ? caller : user})`
          .changes === 0
      ) {
        throw reject("TAKEN");
      }
      return db.get<{ count: number }>`SELECT count(*) AS count FROM seats`?.count ?? 0;
    }),
    owner: read(
      z.int(),
      (db, seat) =>
        db.get<{ user: string }>`SELECT user FROM seats WHERE seat = ${seat}`?.user ?? null,
    ),
    count: read((db) => db.get<{ count: number }>`SELECT count(*) AS count FROM seats`?.count ?? 0),
  }),
};

export function seatsInDatabase(options: Options = {}): ReturnType<typeof seatsInMemory> {
  return defineService({ ...options, ...SQL, database: "sqlite" });
}

export const VARIANTS = [
  { state: "memory", seats: seatsInMemory },
  { state: "a database", seats: seatsInDatabase },
];
