import { execFile } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { stringify } from "yaml";

const run = promisify(execFile);

/** Starts a node, and prints the modules that it loaded and the number of ports that it listens on. */
const PROGRAM = `
import { registerHooks } from "node:module";
const [file, start, load, pino] = process.argv.slice(1);
const urls = [];
registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) });
const { startServer } = await import(start);
const { loadConfig } = await import(load);
const { default: makeLogger } = await import(pino);
const server = await startServer(loadConfig({ file }), makeLogger({ level: "silent" }), () => {});
const ports = process.getActiveResourcesInfo().filter((name) => name === "TCPServerWrap").length;
process.stdout.write(JSON.stringify({ urls, ports }));
await server.close();
`;

test("a node without etcd and Kafka endpoints loads and logs nothing for them, and listens on one port only", async () => {
  const directory = scratchDirectory();
  const [port = 0] = await freePorts(1);
  const file = join(directory, "node.yaml");
  const cluster = { id: "plain", members: [{ id: 1, host: "127.0.0.1", port }] };
  writeFileSync(file, stringify({ cluster, node: { id: 1 }, dataDir: "data" }));
  const modules = ["../src/start-server.js", "../src/config/load-config.js"];
  const urls = modules.map((each) => new URL(each, import.meta.url).href);
  const { stdout } = await run(process.execPath, [
    "--input-type=module",
    "--eval",
    PROGRAM,
    file,
    ...urls,
    pathToFileURL(createRequire(import.meta.url).resolve("pino")).href,
  ]);
  const seen = JSON.parse(stdout) as { readonly urls: readonly string[]; readonly ports: number };
  expect(seen.urls.some((url) => url.includes("/start-server.js"))).toBe(true);
  expect(seen.urls.filter((url) => /mq-kafka|kv-etcd|node-(?:kafka|etcd)/u.test(url))).toEqual([]);
  expect(seen.ports).toBe(1);

  // Only the config group exists, and its log must contain nothing for these endpoints.
  const data = join(directory, "data");
  expect(readdirSync(data).filter((name) => /^\d+$/u.test(name))).toEqual(["1"]);
  const log = readdirSync(join(data, "1"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), "latin1"))
    .join("");
  expect(log.length).toBeGreaterThan(0);
  expect(log).not.toMatch(/kafka|etcd/u);
});
