// A node of `dt bench live-reads`.
import { join } from "node:path";
import { defineService, serve } from "@dt/service";
import * as z from "zod";
import { announce } from "../harness/announce.ts";

const { members, nodeId, directory } = JSON.parse(process.argv[2] ?? "") as {
  members: string;
  nodeId: number;
  directory: string;
};
const service = defineService({
  name: "scores",
  database: "sqlite",
  migrations: ["CREATE TABLE rounds (round INTEGER PRIMARY KEY)"],
  methods: ({ write, read }) => ({
    advance: write((db) => db.run`INSERT INTO rounds DEFAULT VALUES`.lastInsertRowid),
    score: read(
      z.int(),
      (db, player) => db.get`SELECT ${player} AS player, max(round) AS round FROM rounds`,
    ),
  }),
});
await serve(service, { members, nodeId, dataDir: join(directory, String(nodeId)) });
announce(nodeId);
