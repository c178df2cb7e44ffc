import { globSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import type * as cluster from "@dt/cluster";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import * as current from "@dt/service";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished } from "vitest";
import * as z from "zod";

const WAIT = { timeoutMs: 120_000 };
const SOURCE = `CREATE TABLE p (id INTEGER PRIMARY KEY, body, day); CREATE INDEX days ON p (date(day));
  CREATE TABLE c (parent REFERENCES p ON UPDATE CASCADE); CREATE TABLE junk (a); CREATE VIRTUAL TABLE s USING fts5 (body, content = p);
  INSERT INTO p (body) VALUES ('a pear'), ('a plum'); INSERT INTO c VALUES (1); ANALYZE`;
const SCRIPTS = [
  "UPDATE p SET id = -id; UPDATE p SET id = 3 + id; DROP TABLE junk",
  "PRAGMA defer_foreign_keys = ON; UPDATE p SET body = hex(randomblob(4)); DROP INDEX IF EXISTS none; INSERT INTO c VALUES (changes())",
];
const QUERIES = ["* FROM p", "* FROM c", "rowid FROM s ('a')", "sql FROM sqlite_schema"];

/** Runs a service on one released and one current node. Only `migrator` has the imported file. Each node then leads a write. */
export async function migrateWithBothVersions(library: string, migrator: 1 | 2): Promise<void> {
  const released = (await import(pathToFileURL(library).href)) as typeof current;
  const directory = scratchDirectory();
  const file = join(directory, "source.db");
  using source = new DatabaseSync(file);
  source.exec(SOURCE);
  const ports = await freePorts(2);
  const members = ports.map((port) => `127.0.0.1:${port}`).join();
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const shop = ({ defineService, importDatabase }: typeof current, path: string) =>
    defineService({
      name: "shop",
      database: "sqlite",
      ...(defineService === released.defineService && { exactMigrations: true }),
      migrations: [importDatabase(path), ...SCRIPTS],
      methods: ({ write }) => ({ run: write(z.string(), (db, sql) => db.run(sql).changes) }),
    });
  // Both nodes found the cluster with the release, before they have the service.
  const { startNode } = (await import(
    new URL("../../../cluster/dist/src/index.js", pathToFileURL(library)).href
  )) as typeof cluster;
  const listed = ports.map((port, at) => ({ nodeId: at + 1, host: "127.0.0.1", port }));
  const founders = await Promise.all(
    listed.map(({ nodeId }) =>
      startNode({
        clusterId: "shop",
        nodeId,
        members: listed,
        dataDir: join(directory, String(nodeId)),
      }),
    ),
  );
  await until(() => founders.every(({ configGroup }) => configGroup.status().appliedIndex > 0));
  await Promise.all(founders.map((node) => node.close()));
  for (const [at, version] of [released, current].entries()) {
    const nodeId = at + 1;
    const service = shop(version, nodeId === migrator ? file : `${file}.missing`);
    const node = await version.serve(service, {
      clusterId: "shop",
      members,
      nodeId,
      logger,
      dataDir: join(directory, String(nodeId)),
    });
    onTestFinished(() => node.close());
  }
  await using client = await current.connect(shop(current, file), members, WAIT);
  await using raft = new RaftClient({ endpoints: members, ...WAIT });
  for (const leader of [migrator, 3 - migrator]) {
    const write = async (): Promise<number> => {
      await new RaftAdmin(raft, 2).transferLeadership(leader);
      return client.run("UPDATE p SET day = datetime('now'), body = body || random()");
    };
    await expect.poll(write, { timeout: WAIT.timeoutMs }).toBe(2);
  }
  const rowsOf = (nodeId: number): string => {
    using db = new DatabaseSync(globSync(join(directory, String(nodeId), "**/state.db"))[0] ?? "", {
      readOnly: true,
      timeout: WAIT.timeoutMs,
    });
    return JSON.stringify(QUERIES.map((sql) => db.prepare(`SELECT ${sql}`).all()));
  };
  await until("equal replicas", () => rowsOf(1) === rowsOf(2));
}
