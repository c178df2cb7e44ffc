import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type EntryCursor,
  type RaftError,
  type RaftGroup,
  RaftServer,
  type StateMachine,
} from "@dt/raft";
import { RECORD_HEADER_BYTES } from "@dt/raft/internal";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";

const PAYLOAD_BYTES = 20_000;

class Counter implements StateMachine<number> {
  count = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(++this.count);
    }
  }
}

/** A single-member group on the real disk, with a small cache. */
async function started(): Promise<RaftGroup<number>> {
  const path = await mkdtemp(join(tmpdir(), "reused-memory-"));
  onTestFinished(() => rm(path, { recursive: true }));
  const [port = 0] = await freePorts(1);
  const identity = { clusterId: "reused", nodeId: 1 };
  const data = await DataDirectory.open({ path, ...identity });
  onTestFinished(() => data.close());
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ ...identity, members });
  onTestFinished(() => server.close());
  const group = await server.addGroup({
    groupId: 1,
    stateMachine: new Counter(),
    log: data.log(1),
    options: { tailBytes: 100_000 },
  });
  await until(() => group.canReadNow());
  return group;
}

async function write(group: RaftGroup<number>, first: number, count: number): Promise<number> {
  const indexes = await Promise.all(
    Array.from({ length: count }, (_, i) => {
      const payload = Buffer.alloc(PAYLOAD_BYTES, first + i);
      return new Promise<number>((resolve, reject) => {
        group.propose(0, payload, 0, payload.length, {
          succeed: (_result, index) => resolve(index),
          fail: (error: RaftError) => reject(error),
        });
      });
    }),
  );
  return indexes[0] ?? 0;
}

test("entries that were read stay intact after later writes and reads", async () => {
  const group = await started();
  const first = await write(group, 0, 10);
  const kept = await group.entries(first, 10 * PAYLOAD_BYTES);
  for (let i = 1; i < 20; i++) {
    await write(group, i * 10, 10);
    const read = await group.batches(first + i, 5 * PAYLOAD_BYTES);
    expect(read.batches[0]?.bytes[RECORD_HEADER_BYTES]).toBe(i);
    read.release();
    const old = await group.entries(first + i, PAYLOAD_BYTES);
    expect(old.entries.map(({ payload }) => payload[0])).toEqual([i]);
  }
  expect(kept.entries.length).toBeGreaterThan(3);
  for (const [i, { payload }] of kept.entries.entries()) {
    expect(payload.equals(Buffer.alloc(PAYLOAD_BYTES, i))).toBe(true);
  }
});
