// One node of a service whose methods never return for the input true, run as a process.
import { mayUse } from "@dt/cluster";
import { makeScramSecret, parseScramSecret, scramAuth, scramCredentials } from "@dt/rpc";
import * as z from "zod";
import { type Database, defineService, serve } from "../src/index.ts";

const [members = "", nodeId, dataDir = "", maxBlockMs, mode] = process.argv.slice(2);

function count(db: Database, isEndless: boolean): number {
  process.stderr.write(isEndless ? "started an endless query\n" : "");
  void db.run`WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n WHERE ${isEndless}) SELECT count(*) FROM n`;
  return db.all`SELECT 1 FROM t`.length;
}

const Blocking = defineService({
  name: "blocking",
  database: "sqlite",
  migrations: ["CREATE TABLE t (id INTEGER PRIMARY KEY)"],
  methods: ({ write, read }) => ({
    count: read(z.boolean(), count),
    add: write(z.boolean(), (db, isEndless) => {
      void db.run`INSERT INTO t VALUES (NULL)`;
      return count(db, isEndless);
    }),
  }),
});

if (mode === "inspected") {
  process.getBuiltinModule("node:inspector").open(0, "127.0.0.1");
}
const secret = parseScramSecret(await makeScramSecret("secret", { iterations: 4096 }));
const trusted = { members: new Set(["scram:node"]), admins: new Set<string>() };
const running = await serve(Blocking, {
  members,
  nodeId: Number(nodeId),
  dataDir,
  maxBlockMs: maxBlockMs === undefined ? undefined : Number(maxBlockMs),
  isolateSlowMethods: mode === "not isolated" ? false : undefined,
  // On a starved machine, a report must still arrive before the election.
  group: { electionTimeoutMinMs: 4000, electionTimeoutMaxMs: 5000 },
  security: {
    serverOptions: {
      auth: { mechanisms: [scramAuth(() => secret)] },
      authorize: (identity, command) => mayUse(identity, command, trusted),
    },
    clientOptions: { auth: scramCredentials("node", "secret") },
    isMember: ({ name }) => name === "node",
    isAdmin: () => false,
    hasAllPermissions: () => false,
  },
});
await running.ready({ timeoutMs: 60_000 });
process.on("message", () => process.send?.(running.node.raft.group(2)?.isLeader === true));
process.send?.("ready");
