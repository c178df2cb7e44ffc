import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import * as current from "@dt/service";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, vi } from "vitest";

const WAIT = { timeoutMs: 120_000 };

const shop = ({ defineService }: typeof current) =>
  defineService({
    name: "shop",
    database: "sqlite",
    migrations: ["CREATE TABLE t (a)"],
    methods: ({ write, read }) => ({
      add: write((db) => void db.run`INSERT INTO t VALUES (upper('a'))`),
      rows: read((db) => db.values`SELECT a FROM t`.join()),
    }),
  });

/** Upgrades two released nodes one at a time. The current version gets another SQLite, whose `upper` has another result. */
export async function upgradeToAnotherSqlite(library: string): Promise<void> {
  const released = (await import(pathToFileURL(library).href)) as typeof current;
  const directory = scratchDirectory();
  const members = (await freePorts(2)).map((port) => `127.0.0.1:${port}`).join();
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const upgraded: string[] = [];
  const setAuthorizer = Reflect.get(DatabaseSync.prototype, "setAuthorizer");
  const spy = vi.spyOn(DatabaseSync.prototype, "setAuthorizer");
  spy.mockImplementation(function (this: DatabaseSync, authorizer) {
    if (upgraded.some((each) => this.location()?.startsWith(each))) {
      this.function("sqlite_version", () => "4.0.0");
      this.function("upper", (text) => `${String(text)}!`);
    }
    setAuthorizer.call(this, authorizer);
  });
  onTestFinished(() => spy.mockRestore());
  const nodes = new Map<number, current.RunningReplica>();
  const start = async (nodeId: number, version: typeof current): Promise<void> => {
    await nodes.get(nodeId)?.close();
    const dataDir = join(directory, String(nodeId));
    upgraded.push(...(version === current ? [dataDir] : []));
    const node = await version.serve(shop(version), { members, nodeId, logger, dataDir });
    nodes.set(nodeId, node);
    onTestFinished(() => node.close());
    await node.ready(WAIT);
  };
  await Promise.all([start(1, released), start(2, released)]);
  await using client = await current.connect(shop(current), members, WAIT);
  await using raft = new RaftClient({ endpoints: members, ...WAIT });
  const lead = (nodeId: number) =>
    until(`node ${nodeId} to lead`, () =>
      new RaftAdmin(raft, 2).transferLeadership(nodeId).catch(() => null),
    );
  await client.add();
  await start(2, current);
  // The released node would apply the entries of the other one without verifying them, so it gets the leadership back.
  await lead(2);
  await client.add();
  await nodes.get(2)?.ready(WAIT);
  await start(1, current);
  await client.add();
  for (const nodeId of [1, 2]) {
    await lead(nodeId);
    expect(await client.rows()).toBe("A,A,a!");
  }
}
