import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { serve } from "@hono/node-server";
import { connect, fetchHandler } from "dt/service";
import { Hono } from "hono";
import { parse } from "hono/utils/cookie";
import type { Seats } from "./seats.ts";

const { MEMBERS: members = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403", PORT = "3000" } =
  process.env;

// In production, each node runs on its own machine, and a supervisor restarts it.
for (const id of ["1", "2", "3"]) {
  const node = spawn(process.execPath, ["node.ts", members, id], { stdio: "inherit" });
  console.log(`node ${id} is process ${node.pid}`);
  process.once("exit", () => node.kill());
}
process.once("SIGINT", () => process.exit()).once("SIGTERM", () => process.exit());

const seats = await connect<typeof Seats>("seats", members, { timeoutMs: 30_000 });

// A random cookie stands in for a login.
const visitorOf = ({ headers }: Request) => parse(headers.get("cookie") ?? "")["visitor"];
const api = fetchHandler(seats, {
  methods: ["seats", "reserve", "book"],
  caller: (request) => visitorOf(request)?.replace(/^/u, "visitor:"),
});

const page = readFileSync("index.html", "utf8");
const app = new Hono()
  .all("/api/*", (context) => api(context.req.raw))
  .get("/", (context) => {
    const visitor = encodeURIComponent(visitorOf(context.req.raw) ?? randomUUID());
    return context.html(page, 200, {
      "set-cookie": `visitor=${visitor}; HttpOnly; SameSite=Strict`,
    });
  });
serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(PORT) }, () =>
  console.log(`open http://127.0.0.1:${PORT} in two browsers, and kill any one node`),
);
