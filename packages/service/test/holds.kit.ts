import * as z from "zod";
import { defineService } from "../src/index.ts";

/** Holds that a timer removes. Without `hasTimer`, it is the version before that. */
export function holdsInMemory(hasTimer: boolean = true) {
  return defineService({
    name: "holds",
    state: () => ({ until: [] as number[], by: "" }),
    methods: ({ write, read }) => ({
      hold: write(z.int(), ({ until }, ms, { now }) => void until.push(now + ms)),
      held: read(({ until, by }) => ({ count: until.length, by })),
      ...(hasTimer && {
        expire: write(
          (state, _, { now, caller }) => {
            state.until = state.until.filter((ms) => ms > now);
            state.by = caller;
          },
          { dueAt: ({ until }) => Math.min(...until) },
        ),
      }),
    }),
  });
}

export function holdsInDatabase() {
  return defineService({
    name: "holds",
    database: "sqlite",
    migrations: ["CREATE TABLE holds (until INTEGER)"],
    methods: ({ write }) => ({
      hold: write(
        z.int(),
        (db, ms, { now }) => void db.run`INSERT INTO holds VALUES (${now + ms})`,
      ),
      expire: write((db, _, { now }) => void db.run`DELETE FROM holds WHERE until <= ${now}`, {
        dueAt: (db) => db.get<{ ms: number | null }>`SELECT min(until) AS ms FROM holds`?.ms,
      }),
    }),
  });
}
