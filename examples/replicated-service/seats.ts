import { defineService, reject } from "dt/service";
import * as z from "zod";

const SEATS = 24;
const HOLD_MS = Number(process.env["HOLD_MS"] ?? 15_000);
const Seat = z.int().min(1).max(SEATS);

interface Row {
  readonly seat: number;
  readonly owner: string;
  /** Null once the seat is booked. */
  readonly expires: number | null;
}

export const Seats = defineService({
  name: "seats",
  database: "sqlite",
  migrations: [
    "CREATE TABLE seats (seat INTEGER PRIMARY KEY, owner TEXT NOT NULL, expires INTEGER)",
  ],
  methods: ({ write, read }) => ({
    reserve: write(Seat, (db, seat, { caller, now }) => {
      if (
        db.run`INSERT OR IGNORE INTO seats VALUES (${seat}, ${caller}, ${now + HOLD_MS})`
          .changes === 0
      ) {
        throw reject("TAKEN", `seat ${seat} is taken`);
      }
    }),
    book: write(Seat, (db, seat, { caller }) => {
      if (
        db.run`UPDATE seats SET expires = NULL WHERE seat = ${seat} AND owner = ${caller}`
          .changes === 0
      ) {
        throw reject("EXPIRED", `you have no reservation for seat ${seat}`);
      }
    }),
    // A timer: the leader runs it when the first reservation is due.
    expire: write((db, _, { now }) => void db.run`DELETE FROM seats WHERE expires <= ${now}`, {
      dueAt: (db) => db.get<{ at: number | null }>`SELECT min(expires) AS at FROM seats`?.at,
    }),
    seats: read((db, _, { caller }) => {
      const states = Array.from({ length: SEATS }, () => "free");
      for (const { seat, owner, expires } of db.all<Row>`SELECT * FROM seats`) {
        const own = expires === null ? "booked" : "reserved";
        states[seat - 1] = owner === caller ? own : "taken";
      }
      return states;
    }),
  }),
});
