import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "vitest";
import { EntryKind, TXN_LEVEL } from "../command/numbers.ts";
import { KvStateMachine } from "../state-machine.ts";
import { toByteKey } from "../store/byte-key.ts";
import { DEFAULT_LIMITS } from "../store/history/history-limits.ts";
import { isUnchangedBeforeFloor } from "../store/history/unchanged-keys.ts";
import { moveRevisions, surveyTree } from "./revisions.ts";

/** Sets 7 revisions and leaves the other limits unchanged. */
const LIMITS = Buffer.from("0100000000000000070000", "hex");

function machineWith(keys: readonly string[]): KvStateMachine {
  const machine = new KvStateMachine();
  for (const key of keys) {
    const bytes = Buffer.from(key);
    const length = Buffer.alloc(2);
    length.writeUInt16BE(bytes.length);
    const body = Buffer.concat([length, bytes, Buffer.from(`value of ${key}`)]);
    assert.ok((machine.apply(EntryKind.put, body, 0, body.length, 1000) as number) > 0);
  }
  return machine;
}

/** Yields the snapshot in chunks with arbitrary boundaries. */
async function* snapshotOf(machine: KvStateMachine, pieceBytes: number): AsyncGenerator<Buffer> {
  const source = machine.takeSnapshot();
  for (let bytes = source.next(100); bytes !== null; bytes = source.next(100)) {
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      yield Buffer.from(bytes.subarray(at, at + pieceBytes));
    }
  }
  source.close();
}

test("a moved tree has the same values, with all revisions shifted", async () => {
  const machine = machineWith(["a/b", "a/c", "d", "a/b"]);
  for (const pieceBytes of [1, 7, 1000]) {
    const moved = new KvStateMachine();
    await moved.restoreSnapshot(moveRevisions(snapshotOf(machine, pieceBytes), 1_000_000));
    assert.equal(moved.tree.revision, machine.tree.revision + 1_000_000);
    for (const key of ["a", "a/b", "a/c", "d"]) {
      const before = machine.tree.find(key as never);
      const after = moved.tree.find(key as never);
      assert.ok(before !== null && after !== null);
      assert.equal(after.modRevision, before.modRevision + 1_000_000);
    }
    const { lowestRevision, nodes } = await surveyTree(snapshotOf(moved, pieceBytes));
    assert.deepEqual({ lowestRevision, nodes }, { lowestRevision: 1_000_001, nodes: 4 });
  }
});

async function partsOf(chunks: AsyncIterable<Buffer>): Promise<Buffer[]> {
  const parts: Buffer[] = [];
  for await (const chunk of chunks) {
    parts.push(chunk);
  }
  return parts;
}

test("both functions reject a truncated snapshot", async () => {
  async function* cut(): AsyncGenerator<Buffer> {
    const parts = await partsOf(snapshotOf(machineWith(["a", "b"]), 1000));
    yield Buffer.concat(parts).subarray(0, -3);
  }
  await assert.rejects(surveyTree(cut()), { code: "DT_KV_BAD_SNAPSHOT" });
  await assert.rejects(partsOf(moveRevisions(cut(), 1)), { code: "DT_KV_BAD_SNAPSHOT" });
});

test("a moved tree keeps its history limits", async () => {
  const machine = machineWith(["a", "b"]);
  machine.apply(EntryKind.keep, LIMITS, 0, LIMITS.length, 1000, TXN_LEVEL);
  async function* snapshot(): AsyncGenerator<Buffer> {
    const source = machine.takeSnapshot(TXN_LEVEL);
    for (let bytes = source.next(100); bytes !== null; bytes = source.next(100)) {
      yield Buffer.from(bytes);
    }
    source.close();
  }
  const survey = await surveyTree(snapshot(), TXN_LEVEL);
  assert.deepEqual([survey.nodes, survey.revision, survey.lowestRevision], [2, 2, 1]);
  const moved = new KvStateMachine();
  await moved.restoreSnapshot(moveRevisions(snapshot(), 1000, TXN_LEVEL), TXN_LEVEL);
  assert.deepEqual(moved.tree.history.limits, { ...DEFAULT_LIMITS, revisions: 7 });
  assert.equal(moved.tree.revision, 1002);
});

test("the golden snapshot of feature level 5 keeps the revision and the lease of a new history", async () => {
  const golden =
    "44544b560001000000000000001e8480060000000000100000000000000001000000000000000109000000000028000000000000000100000000000000010000000000000007000000000000ea60000000000000ea6000000000000000000044544b560001000000000000001e8480000000000000000000";
  const machine = new KvStateMachine();
  await machine.restoreSnapshot(Readable.from([Buffer.from(golden, "hex")]), 5);
  assert.equal(machine.tree.revision, 2_000_000);
  assert.deepEqual(
    Array.from(machine.tree.leases.all(), ({ ttlMs, isRenewable }) => [ttlMs, isRenewable]),
    [[60_000, false]],
  );
});

test("the golden snapshot of feature level 7 lists the deletes before a flat store's history", async () => {
  // Revision 2 created `quiet`, 3 created `gone`, and 4 deleted it. The history has only revision 6.
  const golden =
    "44544b5600010000000000000000000608000000000028000000000000000600000000000000060000000000000001000000000000000000000000001000000a000000000010000000000000000200000000000000020b000400000010676f6e650000000000000004000000000000000401000400000029627573790000000000000005000000000000000600000000000000020000000000000004000000000000000576010005000000297175696574000000000000000200000000000000020000000000000001000000000000000100000000000000017603000000000018000000000000000600000000000000060000000000000001040004000000396275737900000000000000050000000000000005000000000000000100000000000000040000000000000004760000000000000000000000000000000500000000000000000244544b56000100000000000000000000000000000000000000";
  const machine = KvStateMachine.flat();
  await machine.restoreSnapshot(Readable.from([Buffer.from(golden, "hex")]), 7);
  const resumes = (key: string, from: number): boolean =>
    isUnchangedBeforeFloor(machine.tree, toByteKey(key), false, from);
  assert.deepEqual(
    [resumes("quiet", 3), resumes("gone", 4), resumes("gone", 5)],
    [true, false, true],
  );

  const snapshot = machine.takeSnapshot(7);
  let written = "";
  for (let chunk; (chunk = snapshot.next(1 << 16)) !== null;) {
    written += Buffer.from(chunk).toString("hex");
  }
  snapshot.close();
  assert.equal(written, golden);
});

test.for([
  { isFlat: true, levels: [5], revision: 1_798_761_600_000_000 },
  { isFlat: true, levels: [6], revision: 3_153_600_000_000 },
  { isFlat: true, levels: [5, 6], revision: 1_798_761_660_000_000 },
  { isFlat: false, levels: [6], revision: 1_798_761_600_000_000 },
])("new histories replay to the golden revision: %j", ({ isFlat, levels, revision }) => {
  const machine = isFlat ? KvStateMachine.flat() : new KvStateMachine();
  for (const [minute, level] of levels.entries()) {
    const timestampMs = Date.UTC(2027, 0, 1, 0, minute);
    machine.startHistory({ index: 1, term: 2 ** 24, timestampMs, level, isLate: false });
  }
  assert.equal(machine.tree.revision, revision);
});
