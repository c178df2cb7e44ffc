import { type EntryCursor, MemoryLog, RaftServer } from "@dt/raft";
import { SimRandom } from "@dt/raft/testing";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import { encodeBatchPut } from "../src/command/write/batch-put.ts";
import { encodeDelete } from "../src/command/write/delete.ts";
import { EntryKind } from "../src/command/numbers.ts";
import { encodePut } from "../src/command/write/put.ts";
import { type KvResult, KvStateMachine } from "../src/state-machine.ts";
import { toByteKey } from "../src/store/byte-key.ts";
import { PREFETCH_MIN_NODES } from "../src/store/prefetch.ts";
import { GROUP_ID, startKvCluster } from "./kv-cluster.ts";
import { payload } from "./payload.ts";

const KEYS = 2 * PREFETCH_MIN_NODES;

/** Applies every entry a second time through a cursor without look-ahead. */
class Twice extends KvStateMachine {
  readonly plain = new KvStateMachine();
  readonly plainResults: KvResult[] = [];

  override applyBatch(entries: EntryCursor, results: KvResult[]): void {
    const next = (): boolean => {
      if (!entries.next()) {
        return false;
      }
      const { bizType, buf, start, end, timestampMs, level, term } = entries;
      let left = 1;
      const one = { bizType, buf, start, end, timestampMs, level, term, next: () => left-- > 0 };
      this.plain.applyBatch(one as unknown as EntryCursor, this.plainResults);
      Object.assign(cursor, one, { next });
      return true;
    };
    const cursor = { next, lookAhead: (bounds: Int32Array) => entries.lookAhead(bounds) };
    super.applyBatch(cursor as unknown as EntryCursor, results);
  }
}

/** Mostly puts, with some deletes, batches, invalid keys and malformed entries. */
function draw(random: SimRandom): readonly [number, Buffer] {
  const key = (): string =>
    random.chance(0.02) ? random.pick(["", "/", "d", "a//b", "/d/7"]) : `d/${random.int(0, KEYS)}`;
  if (random.chance(0.02)) {
    return [EntryKind.put, Buffer.alloc(random.int(0, 4), random.pick([0, 1, 47, 255]))];
  }
  if (random.chance(0.01)) {
    return [EntryKind.delete, payload(encodeDelete, { key: key(), isRecursive: false })];
  }
  if (random.chance(0.005)) {
    const puts = Array.from({ length: random.int(0, 200) }, () => ({ key: key(), value: "b" }));
    return [EntryKind.batchPut, payload(encodeBatchPut, puts)];
  }
  return [EntryKind.put, payload(encodePut, { key: key(), value: "v".repeat(random.int(0, 50)) })];
}

test("a large tree reaches the same state with and without prefetching", async () => {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "large", nodeId: 1, members });
  onTestFinished(() => server.close());
  const stateMachine = new Twice();
  const prefetch = vi.spyOn(stateMachine.tree, "prefetch");
  const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  await until(() => group.canReadNow());
  const random = new SimRandom(1);
  const results: KvResult[] = [];
  for (let round = 0; round < 40; round++) {
    const proposed = Array.from({ length: 500 }, () => {
      const [kind, body] = draw(random);
      return new Promise<KvResult>((succeed, fail) => {
        group.propose(kind, body, 0, body.length, { succeed, fail });
      });
    });
    results.push(...(await Promise.all(proposed)));
  }
  expect(prefetch.mock.calls.length).toBeGreaterThan(200);
  expect(results).toEqual(stateMachine.plainResults);
  expect(stateMachine.digest()).toEqual(stateMachine.plain.digest());
});

function filled(value: string): KvStateMachine {
  const stateMachine = new KvStateMachine();
  for (let i = 0; i < KEYS; i++) {
    applyOne(stateMachine, EntryKind.put, payload(encodePut, { key: `d/${i}`, value }));
  }
  return stateMachine;
}

function applyOne(stateMachine: KvStateMachine, kind: number, body: Buffer): KvResult {
  return stateMachine.apply(kind, body, 0, body.length, 0);
}

test.each<[string, (stateMachine: KvStateMachine) => unknown, string]>([
  ["the put is of another key", () => null, "d/2"],
  [
    "its key is deleted",
    (stateMachine) =>
      applyOne(
        stateMachine,
        EntryKind.delete,
        payload(encodeDelete, { key: "d/1", isRecursive: false }),
      ),
    "d/1",
  ],
  ["a snapshot replaces the tree", ({ tree }) => tree.takeOver(filled("other").tree), "d/1"],
])("a prefetched node is not written when %s", (_, meanwhile, key) => {
  const stateMachine = filled("old");
  const buf = payload(encodePut, { key: "d/1", value: "old" });
  let left = 1;
  const lookAhead = (bounds: Int32Array): number => {
    bounds.set([0, buf.length, 0, buf.length]);
    return 2;
  };
  const first = {
    bizType: EntryKind.put,
    buf,
    start: 0,
    end: buf.length,
    timestampMs: 0,
    level: 0,
  };
  // The cursor looks ahead at two puts but yields only the first.
  stateMachine.applyBatch(
    { ...first, lookAhead, next: () => left-- > 0 } as unknown as EntryCursor,
    [],
  );
  meanwhile(stateMachine);
  const revision = applyOne(stateMachine, EntryKind.put, payload(encodePut, { key, value: "new" }));
  expect(stateMachine.tree.find(toByteKey(key))?.modRevision).toBe(revision);
});

test("a batch get on a large tree matches single gets", async () => {
  const cluster = await startKvCluster(1);
  onTestFinished(() => cluster.close());
  const kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  await Promise.all(Array.from({ length: KEYS }, (_, i) => kv.put(`d/${i}`, `v${i}`)));
  const random = new SimRandom(2);
  const keys = Array.from({ length: 300 }, () =>
    random.chance(0.1) ? random.pick(["", "d", "a//b", "/d/7"]) : `d/${random.int(0, 2 * KEYS)}`,
  );
  const separate = keys.map((key) =>
    kv.get(key, { timeoutMs: 20_000 }).then(
      (node) => ({ isOk: true, node }),
      ({ code }) => ({ isOk: false, code }),
    ),
  );
  expect(await kv.batchGet(keys)).toEqual(await Promise.all(separate));
});
