// One node of a service whose migration and whose write block the event loop, run as a process. It has the default logger.
import * as z from "zod";
import { defineService, serve } from "../src/index.ts";

const [members = "", nodeId, dataDir = ""] = process.argv.slice(2);

/** For longer than the members keep a silent connection open. */
function block(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);
}

const Slow = defineService({
  name: "slow",
  database: "sqlite",
  migrations: ["CREATE TABLE t (id INTEGER PRIMARY KEY)", block],
  methods: ({ write }) => ({
    add: write(z.boolean(), (db, isSlow) => {
      if (isSlow) {
        block();
      }
      return db.run`INSERT INTO t VALUES (NULL)`.lastInsertRowid;
    }),
  }),
});

await serve(Slow, {
  members,
  nodeId: Number(nodeId),
  dataDir,
  group: { electionTimeoutMinMs: 1000, electionTimeoutMaxMs: 2000, heartbeatMs: 100 },
});
