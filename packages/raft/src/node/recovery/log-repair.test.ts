import { getEventListeners } from "node:events";
import { describe, expect, test } from "vitest";
import type { RaftError } from "../../errors.ts";
import { configsOf } from "../../log/batch-configs.ts";
import { MemoryLog } from "../../log/memory-log.ts";
import { type EntryResponse, type EntryRequest, FetchResult } from "./entry-fetch.ts";
import {
  extended,
  TruncatableLog,
  DamagedLog,
  holder,
  made,
  opening,
  withVoters,
} from "./log-repair.test.kit.ts";
import type { LogState } from "../../log/raft-log.ts";
import type { LostEnd } from "./lost-end.ts";

async function settlePromises(): Promise<void> {
  for (let i = 0; i < 16; i++) {
    await Promise.resolve();
  }
}

test("a long-running repair registers only one abort listener", async () => {
  const closing = new AbortController();
  let asked = 0;
  const { clock, opened } = opening(new DamagedLog(), closing.signal, () => {
    asked++;
    return FetchResult.unknown;
  });
  const outcome = opened.catch((error: unknown) => error);
  for (let round = 0; round < 20; round++) {
    await settlePromises();
    expect(getEventListeners(closing.signal, "abort")).toHaveLength(1);
    clock.advance(500);
  }
  expect(asked).toBe(20);
  await settlePromises();
  closing.abort();
  expect(await outcome).toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
  expect(getEventListeners(closing.signal, "abort")).toHaveLength(0);
});

test("an unresponsive member does not keep a repair from being aborted", async () => {
  const closing = new AbortController();
  const log = new DamagedLog();
  const { opened } = opening(log, closing.signal, () => new Promise(() => {}));
  const outcome = opened.catch((error: unknown) => error);
  await settlePromises();
  closing.abort();
  expect(await outcome).toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
  expect(log.isClosed).toBe(true);
  expect(getEventListeners(closing.signal, "abort")).toHaveLength(0);
});

test("a log that cannot be repaired is closed when its server closed meanwhile", async () => {
  const closing = new AbortController();
  const log = new DamagedLog();
  const { opened } = opening(log, closing.signal, () => {
    closing.abort();
    return FetchResult.damaged;
  });
  await expect(opened).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
  expect(log.isClosed).toBe(true);
});

describe("D9 corrupt entries past the end of the other members' logs", () => {
  const mine = made(1, 2, 2, 2, 2, 2);
  const { signal } = new AbortController();

  test("are truncated if the other member has none of them", async () => {
    const log = new TruncatableLog(mine, [4, 5]);
    await opening(log, signal, holder(mine.slice(0, 3))).opened;
    expect(log.cuts).toBe(1);
  });

  test("are truncated if the other member has entries of a later leader", async () => {
    const log = new TruncatableLog(mine, [4, 5]);
    const theirs = made(1, 2, 2, 3, 3);
    await opening(log, signal, holder(theirs)).opened;
    expect(log.cuts).toBe(1);
  });

  test("are kept if the other member has the first of them, which made a majority", async () => {
    const log = new TruncatableLog(mine, [3, 5]);
    const { opened } = opening(log, signal, holder(mine.slice(0, 3)));
    await expect(opened).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
    expect(log.cuts).toBe(0);
  });

  test("are kept if the other member diverges after the first of them", async () => {
    const log = new TruncatableLog(mine, [3, 5]);
    const { opened } = opening(log, signal, holder(made(1, 2, 2, 3, 3)));
    await expect(opened).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
    expect(log.cuts).toBe(0);
  });

  test("are truncated, while earlier corrupt entries are fetched only once", async () => {
    const log = new TruncatableLog(mine, [2, 2], [5, 5]);
    await opening(log, signal, holder(mine.slice(0, 3))).opened;
    expect(log.filled).toEqual([2]);
    expect(log.cuts).toBe(1);
  });

  test("are not truncated before asking a voter that a just-repaired entry names", async () => {
    const entries = extended(withVoters(made(1), [1, 3]), 2, 2, 2);
    const log = new TruncatableLog(entries, [2, 2], [4, 5]);
    const holders = new Map([
      [2, holder(entries.slice(0, 3))],
      [3, holder(entries)],
    ]);
    const { opened } = opening(log, signal, (request, peer) => holders.get(peer)!(request));
    await opened;
    expect(log.filled).toEqual([2, 4, 5]);
    expect(log.cuts).toBe(0);
  });

  test("are decided without an unresponsive former member", async () => {
    const entries = extended(withVoters(made(1), [1, 3]), 2, 2, 2);
    for (const [third, cuts] of [
      [holder(entries.slice(0, 3)), 1],
      [() => FetchResult.damaged, 0],
    ] as const) {
      const log = new TruncatableLog(entries, [4, 5]);
      log.configs = entries.slice(0, 3).flatMap(configsOf);
      const { opened } = opening(log, signal, (request, peer) =>
        peer === 3 ? third(request) : FetchResult.unknown,
      );
      const code = await opened.then(
        () => null,
        (error: RaftError) => error.code,
      );
      expect([log.cuts, code]).toEqual([cuts, cuts === 1 ? null : "DT_RAFT_LOG_DAMAGED"]);
    }
  });
});

describe("a log that may have lost its last entries", () => {
  const { signal } = new AbortController();

  class EndlessLog extends MemoryLog {
    lostEnd: LostEnd | null = { file: "journal", offset: 0 };

    async confirmEnd(): Promise<void> {
      this.lostEnd = null;
    }
  }

  test("fetches them from the other voter", async () => {
    const log = new EndlessLog();
    const { lastIndex, termRuns } = await opening(log, signal, holder(made(1, 2, 2))).opened;
    expect([lastIndex, termRuns.length, log.lostEnd]).toEqual([3, 2, null]);
    expect(await log.read(1, 3, 1 << 20)).toHaveLength(3);
  });

  test("fetches all of them, even one at a time", async () => {
    const log = new EndlessLog();
    const theirs = holder(made(1, 2, 2, 2));
    const one = (request: EntryRequest): EntryResponse =>
      theirs({ ...request, lastIndex: request.firstIndex });
    expect((await opening(log, signal, one).opened).lastIndex).toBe(4);
  });

  test("opens while the other voter keeps appending", async () => {
    const endIndex = 50;
    const entries = made(1, ...Array.from({ length: 200 }, () => 2));
    const log = new EndlessLog();
    let durable = 3;
    const writing = (request: EntryRequest): EntryResponse =>
      request.firstIndex > durable
        ? { result: FetchResult.unknown, batches: [], endIndex }
        : holder(entries.slice(0, durable))(request);
    const { clock, opened } = opening(log, signal, writing);
    let state: LogState | null = null;
    void opened.then((found) => (state = found));
    for (let round = 0; round < 40 && state === null; round++) {
      await settlePromises();
      durable += 2;
      clock.advance(500);
    }
    expect(log.lostEnd).toBeNull();
    expect((await opened).lastIndex).toBeGreaterThanOrEqual(endIndex);
  });

  test("does not open if this node and a witness may have committed them", async () => {
    const { opened } = opening(new EndlessLog(), signal, holder(made(1, 2)), 9);
    await expect(opened).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
  });

  test("does not open if the other voter's log is also corrupt", async () => {
    const { opened } = opening(new EndlessLog(), signal, () => FetchResult.damaged);
    await expect(opened).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
  });
});
