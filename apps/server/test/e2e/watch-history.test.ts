import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { KvChange } from "@dt/kv";
import { TIMEOUT_MS } from "@dt/test-kit";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startCluster, type Cluster } from "../../src/index.ts";
import { QUICK } from "./scratch.ts";
import { watchCrashes, type WatchedRun } from "./watch-history.ts";

const ROUNDS = Number(process.env["DT_CRASH_ROUNDS"] ?? 3);

const directory = mkdtempSync(join(tmpdir(), "dt-watch-"));
let cluster: Cluster;
let run: WatchedRun;

beforeAll(async () => {
  cluster = await startCluster({ directory, settings: QUICK, readyTimeoutMs: TIMEOUT_MS });
  run = await watchCrashes(cluster, ROUNDS);
});

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
});

function events(changes: readonly KvChange[]): KvChange[] {
  return changes.filter(({ kind }) => kind === "events");
}

/** The guarantees of a watch, checked on histories in which processes were killed. */
describe("a watch is", () => {
  it("ordered: revisions ascend, also after it has moved to another member", () => {
    for (const { name, changes } of run.seen) {
      const revisions = changes.map(({ revision }) => revision);
      expect({ name, revisions }).toEqual({
        name,
        revisions: revisions.toSorted((a, b) => a - b),
      });
    }
  });

  it("unique: no change is delivered twice", () => {
    for (const { name, changes } of run.seen) {
      const revisions = events(changes).map(({ revision }) => revision);
      expect([name, new Set(revisions).size]).toEqual([name, revisions.length]);
    }
  });

  it("reliable: every watcher receives every acknowledged write", () => {
    const revisions = new Set(run.truth.map(({ revision }) => revision));
    expect(run.acknowledged.filter((revision) => !revisions.has(revision))).toEqual([]);
    expect(run.acknowledged.length).toBeGreaterThan(ROUNDS * 150);
    for (const { name, changes } of run.seen) {
      expect([name, events(changes).length]).toEqual([name, run.truth.length]);
    }
  });

  it("atomic: the changes of one write are delivered together", () => {
    const last = run.truth.at(-1)?.revision;
    expect(run.truth.some((change) => change.events.length > 3 && change.revision !== last)).toBe(
      true,
    );
    for (const { name, changes } of run.seen) {
      expect([name, events(changes)]).toEqual([name, run.truth]);
    }
  });

  it("resumable: from the last revision + 1, at any member", () => {
    const seen = run.seen.find(({ name }) => name === "resumed repeatedly");
    expect(seen?.changes).toEqual(run.truth);
  });

  it("bookmarkable: all changes up to a bookmark are delivered before it", () => {
    const { changes = [] } = run.seen.find(({ name }) => name === "at any member") ?? {};
    const bookmarks = changes.filter(({ kind }) => kind === "bookmark");
    expect(bookmarks.length).toBeGreaterThan(0);
    for (const bookmark of bookmarks) {
      const before = events(changes.slice(0, changes.indexOf(bookmark)));
      const due = run.truth.filter(({ revision }) => revision <= bookmark.revision);
      expect(before.length).toBe(due.length);
    }
  });
});
