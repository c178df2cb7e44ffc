// A node of `dt bench compare dqlite`, with the table and the statement of dqlite's benchmark.
import { defineService, type ReplicaOptions, serve } from "@dt/service";
import * as z from "zod";
import { announce } from "../harness/announce.ts";

const Rows = defineService({
  name: "rows",
  database: "sqlite",
  migrations: ["CREATE TABLE model (key TEXT, value TEXT, UNIQUE (key))"],
  methods: ({ write }) => ({
    put: write(z.object({ key: z.string(), value: z.string() }), (db, { key, value }) => {
      db.run("INSERT OR REPLACE INTO model (key, value) VALUES (?, ?)", key, value);
    }),
  }),
});

const { endpoint } = await serve(Rows, JSON.parse(process.argv[2] ?? "") as ReplicaOptions);
announce(endpoint);
