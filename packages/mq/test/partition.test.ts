import { RaftError, type RaftGroup } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { QUICK } from "@dt/test-kit";
import { afterEach, describe, expect, it, vi } from "vitest";
import { BatchWriter, type ProducerSequence, type RecordInput } from "../src/batch/batch-writer.ts";
import { BatchField, readInt64 } from "../src/batch/layout.ts";
import {
  decodeFetchReply,
  encodeFetch,
  PartOutcome,
  type Fetched,
  type WantedPart,
} from "../src/command/fetch.ts";
import { encodeFind, type SeekTarget } from "../src/command/find.ts";
import { MqCommand } from "../src/command/numbers.ts";
import { decodeOffset, encodeOffset } from "../src/command/offset.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

const GROUP_ID = 7;
const NOW_MS = Date.now();

let cluster: MqCluster;
afterEach(() => cluster.close());

function batchOf(
  records: readonly RecordInput[],
  producer: ProducerSequence | null = null,
): Buffer {
  const writer = new BatchWriter(64);
  records.forEach((record) => writer.add(record, NOW_MS));
  return Buffer.from(writer.seal(producer, null));
}

function values(...texts: string[]): RecordInput[] {
  return texts.map((value) => ({ value }));
}

function produce(batch: Buffer, groupId = GROUP_ID): Promise<number> {
  const { client } = cluster;
  return client.call(
    MqCommand.produce,
    groupId,
    (writer, bytes) => writer.bytes(bytes),
    batch,
    decodeOffset,
  );
}

function fetch(
  parts: readonly WantedPart[],
  waitMs = 0,
  maxBytes = 1 << 20,
  signal?: AbortSignal,
): Promise<Fetched> {
  const [{ groupId } = { groupId: 0 }] = parts;
  const wanted = { maxBytes, waitMs, parts };
  const { client } = cluster;
  return client.call(MqCommand.fetch, groupId, encodeFetch, wanted, decodeFetchReply, { signal });
}

function find(location: SeekTarget): Promise<number> {
  return cluster.client.call(MqCommand.find, GROUP_ID, encodeFind, location, decodeOffset);
}

function trim(offset: number): Promise<number> {
  return cluster.client.call(MqCommand.trim, GROUP_ID, encodeOffset, offset, decodeOffset);
}

async function codeOf(call: Promise<unknown>): Promise<unknown> {
  const error = await call.catch((reason: unknown) => reason);
  return error instanceof RpcError ? error.remoteCode : error;
}

/** The first offset of each batch. */
function offsetsOf(batches: Buffer): number[] {
  const offsets: number[] = [];
  for (let at = 0; at < batches.length; at += 12 + batches.readInt32BE(at + BatchField.length)) {
    offsets.push(readInt64(batches, at));
  }
  return offsets;
}

describe("a partition", () => {
  it("returns the producer's bytes with their offsets", async () => {
    cluster = await startMqCluster(1, [GROUP_ID]);
    const first = batchOf(values("a", "b", "c"));
    expect(await produce(first)).toBe(0);
    expect(await produce(batchOf(values("d")))).toBe(3);
    expect(await produce(batchOf(values("e", "f")))).toBe(4);

    const all = await fetch([{ groupId: GROUP_ID, offset: 0 }]);
    expect(all.parts).toMatchObject([{ outcome: PartOutcome.ok, startOffset: 0, nextOffset: 6 }]);
    const bytes = all.parts[0]?.bytes as Buffer;
    expect(offsetsOf(bytes)).toEqual([0, 3, 4]);
    expect(bytes.subarray(16, first.length)).toEqual(first.subarray(16));
    // The response starts at the batch that contains the message.
    for (const [offset, offsets] of [
      [2, [0, 3, 4]],
      [3, [3, 4]],
      [5, [4]],
      [6, []],
    ] as const) {
      const { parts } = await fetch([{ groupId: GROUP_ID, offset }]);
      expect(offsetsOf(parts[0]?.bytes as Buffer)).toEqual(offsets);
    }
    const { parts } = await fetch([{ groupId: GROUP_ID, offset: 0 }], 0, 1);
    expect(offsetsOf(parts[0]?.bytes as Buffer)).toEqual([0]);
  });

  it("responds to a waiting fetch as soon as any of its partitions has a message", async () => {
    cluster = await startMqCluster(1, [GROUP_ID, 8]);
    const waiting = fetch(
      [
        { groupId: 8, offset: 0 },
        { groupId: GROUP_ID, offset: 0 },
        { groupId: 9, offset: 0 },
      ].slice(0, 2),
      60_000,
    );
    await produce(batchOf(values("x")));
    const { parts } = await waiting;
    expect(parts.map(({ bytes }) => offsetsOf(bytes))).toEqual([[], [0]]);
    const idle = await fetch([{ groupId: 8, offset: 0 }], 20);
    expect(idle.parts).toMatchObject([{ outcome: PartOutcome.ok, nextOffset: 0 }]);
    const elsewhere = await fetch(
      [
        { groupId: 8, offset: 0 },
        { groupId: 9, offset: 0 },
      ],
      60_000,
    );
    expect(elsewhere.parts[1]?.outcome).toBe(PartOutcome.elsewhere);
  });

  it("drops cancelled fetches, so that they do not exhaust a connection", async () => {
    cluster = await startMqCluster(1, [GROUP_ID]);
    const location = [{ groupId: GROUP_ID, offset: 0 }];
    for (let round = 0; round < 2; round++) {
      const gone = new AbortController();
      const calls = Array.from({ length: 20_000 }, () => fetch(location, 60_000, 1, gone.signal));
      const waiting = Promise.allSettled(calls);
      // Once this fetch completes, the earlier ones are waiting on the server.
      await fetch(location, 1);
      gone.abort();
      const reasons = (await waiting).map((each) => each.status);
      expect(new Set(reasons)).toEqual(new Set(["rejected"]));
    }
    expect((await fetch(location)).parts).toMatchObject([{ outcome: PartOutcome.ok }]);
  });

  it("stores a producer's batches once and in order, across leader changes", async () => {
    cluster = await startMqCluster(3, [GROUP_ID], {}, QUICK);
    const sequenceOf = (sequence: number, epoch = 0): ProducerSequence => ({
      id: 77,
      epoch,
      sequence,
    });
    const first = batchOf(values("a", "b"), sequenceOf(0));
    const second = batchOf(values("c"), sequenceOf(2));
    const both = await Promise.all([
      produce(first),
      produce(first),
      produce(second),
      produce(first),
    ]);
    expect(both).toEqual([0, 0, 2, 0]);

    const leader = await cluster.leaderOf(GROUP_ID);
    await leader.close();
    expect(await produce(second)).toBe(2);
    expect(await produce(first)).toBe(0);
    expect(await codeOf(produce(batchOf(values("e"), sequenceOf(4))))).toBe("DT_MQ_SEQUENCE_GAP");
    expect(await produce(batchOf(values("d"), sequenceOf(3)))).toBe(3);
    expect(await codeOf(produce(batchOf(values("x"), { ...sequenceOf(1), id: 78 })))).toBe(
      "DT_MQ_PRODUCER_UNKNOWN",
    );
    expect(await produce(batchOf(values("e"), sequenceOf(0, 1)))).toBe(4);
    expect(await codeOf(produce(batchOf(values("x"), sequenceOf(4, 0))))).toBe(
      "DT_MQ_PRODUCER_FENCED",
    );
    const { parts } = await fetch([{ groupId: GROUP_ID, offset: 0 }]);
    expect(offsetsOf(parts[0]?.bytes as Buffer)).toEqual([0, 2, 3, 4]);
  });

  it("rejects messages while the disk is full, and serves all other requests", async () => {
    cluster = await startMqCluster(1, [GROUP_ID]);
    const first = batchOf(values("a"), { id: 77, epoch: 0, sequence: 0 });
    const second = batchOf(values("b"), { id: 77, epoch: 0, sequence: 1 });
    expect(await produce(first)).toBe(0);
    cluster.fullNodes.add(1);
    expect(await codeOf(produce(second))).toBe("DT_MQ_NO_SPACE");
    expect(await codeOf(produce(batchOf(values("c"))))).toBe("DT_MQ_NO_SPACE");
    // A retry of a stored batch succeeds.
    expect(await produce(first)).toBe(0);
    expect(await trim(1)).toBe(1);
    cluster.fullNodes.clear();
    expect(await produce(second)).toBe(1);
  });

  it("rejects messages only while the disks of both followers are full", async () => {
    cluster = await startMqCluster(3, [GROUP_ID], {}, QUICK);
    await produce(batchOf(values("a")));
    const { nodeId } = await cluster.leaderOf(GROUP_ID);
    const codeOfNext = (): Promise<unknown> => codeOf(produce(batchOf(values("b"))));
    const followerId = (nodeId % 3) + 1;
    const group = (await cluster.leaderOf(GROUP_ID)).group(GROUP_ID)!;
    cluster.fullNodes.add(followerId);
    await expect.poll(() => group.pausedReplicas()).toEqual([followerId]);
    expect(await codeOfNext()).toBe(1);
    cluster.fullNodes.add((followerId % 3) + 1);
    await expect.poll(codeOfNext).toBe("DT_MQ_NO_SPACE");
    expect(await trim(1)).toBe(1);
    cluster.fullNodes.clear();
    await expect.poll(codeOfNext).toEqual(expect.any(Number));
  });

  it("finds messages by time, and respects the start offset", async () => {
    cluster = await startMqCluster(1, [GROUP_ID]);
    const at = (ms: number): RecordInput => ({ value: "x", timestampMs: NOW_MS + ms });
    await produce(batchOf([at(0), at(10), at(20)]));
    await produce(batchOf([at(5)]));
    await produce(batchOf([at(30), at(40)]));
    const times = [-1000, 0, 1, 10, 11, 20, 21, 31, 41].map((ms) =>
      find({ timestampMs: NOW_MS + ms }),
    );
    expect(await Promise.all(times)).toEqual([0, 0, 1, 1, 2, 2, 4, 5, 6]);
    expect(await Promise.all([find("earliest"), find("latest")])).toEqual([0, 6]);

    expect(await trim(2)).toBe(2);
    expect(await trim(1)).toBe(2);
    expect(await codeOf(trim(7))).toBe("DT_MQ_OFFSET_AHEAD");
    expect(await Promise.all([find("earliest"), find({ timestampMs: 0 })])).toEqual([2, 2]);
    const old = await fetch([{ groupId: GROUP_ID, offset: 1 }], 60_000);
    expect(old.parts).toMatchObject([{ outcome: PartOutcome.trimmed, startOffset: 2 }]);
    const ahead = await fetch([{ groupId: GROUP_ID, offset: 7 }], 60_000);
    expect(ahead.parts).toMatchObject([{ outcome: PartOutcome.ahead, nextOffset: 6 }]);
    expect(await trim(6)).toBe(6);
    expect(await produce(batchOf(values("y")))).toBe(6);
    const { parts } = await fetch([{ groupId: GROUP_ID, offset: 6 }]);
    expect(offsetsOf(parts[0]?.bytes as Buffer)).toEqual([6]);
  });

  it("serves a reader whose log position has been compacted", async () => {
    cluster = await startMqCluster(1, [GROUP_ID], {}, { snapshotEveryEntries: 10 });
    await produce(batchOf(values("first")));
    await fetch([{ groupId: GROUP_ID, offset: 0 }]);
    const group = cluster.servers[0]?.groups()[0] as RaftGroup<unknown>;
    const next = group.status().lastIndex + 1;
    const isKept = (): Promise<boolean> =>
      group.entries(next, 1).then(
        (entries) => {
          entries.release();
          return true;
        },
        () => false,
      );
    do {
      expect(await trim(1)).toBe(1);
    } while (await isKept());
    await produce(batchOf(values("second")));
    const [part] = (await fetch([{ groupId: GROUP_ID, offset: 1 }])).parts;
    expect(offsetsOf(part?.bytes ?? Buffer.alloc(0))).toEqual([1]);
  });

  it("rejects invalid batches, each with its own code", async () => {
    cluster = await startMqCluster(1, [GROUP_ID], { maxBatchBytes: 2000 });
    const ahead = batchOf([{ value: "x", timestampMs: Date.now() + 2 * 3_600_000 }]);
    expect(await codeOf(produce(ahead))).toBe("DT_MQ_TIMESTAMP_AHEAD");
    expect(await codeOf(produce(batchOf(values("x".repeat(2000)))))).toBe("DT_MQ_BATCH_TOO_LARGE");
    const damaged = batchOf(values("x"));
    damaged[67] = 1;
    expect(await codeOf(produce(damaged))).toBe("DT_MQ_BATCH_CRC");
    expect(await codeOf(produce(Buffer.alloc(0)))).toBe("DT_MQ_BATCH_MALFORMED");
    const send = (command: number, hex: string): Promise<unknown> =>
      codeOf(
        cluster.client.call(
          command,
          GROUP_ID,
          (writer, body) => writer.bytes(body),
          Buffer.from(hex, "hex"),
          decodeOffset,
        ),
      );
    for (const hex of [
      "",
      "00",
      "0000000100000001",
      "0000000100000001" + "00000007" + "ffffffffffffffff",
    ]) {
      expect(await send(MqCommand.fetch, hex)).toBe("DT_MQ_REQUEST_MALFORMED");
    }
    for (const hex of ["", "02", "03", "0000", "02ffffffffffffffff"]) {
      expect(await send(MqCommand.find, hex)).toBe("DT_MQ_REQUEST_MALFORMED");
    }
    for (const hex of ["", "00", "ffffffffffffffff"]) {
      expect(await send(MqCommand.trim, hex)).toBe("DT_MQ_REQUEST_MALFORMED");
    }
    expect(await find("latest")).toBe(0);
  });
});

it("lets the client retry a fetch whose log entries were dropped during the read", async () => {
  cluster = await startMqCluster(1, [GROUP_ID]);
  await produce(batchOf(values("a")));
  const leader = await cluster.leaderOf(GROUP_ID);
  const group = leader.groups().find(({ groupId }) => groupId === GROUP_ID) as RaftGroup;
  vi.spyOn(group, "entries").mockImplementationOnce(async () => {
    await cluster.client.call(MqCommand.trim, GROUP_ID, encodeOffset, 1, decodeOffset);
    throw new RaftError({ code: "DT_RAFT_COMPACTED", groupId: GROUP_ID, firstIndex: 4 });
  });
  const { parts } = await fetch([{ groupId: GROUP_ID, offset: 0 }]);
  expect(parts).toMatchObject([{ outcome: PartOutcome.trimmed, startOffset: 1 }]);
});
