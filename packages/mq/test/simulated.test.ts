import { simulateStateMachine } from "@dt/raft/testing";
import { expect, it } from "vitest";
import { BatchWriter } from "../src/batch/batch-writer.ts";
import { EntryKind } from "../src/command/numbers.ts";
import { encodePartition } from "../src/partition/partition-snapshot.ts";
import { encodeWorkChange } from "../src/partition/work-change.ts";
import { PartitionState } from "../src/partition/partition-state.ts";

it("a partition has the same state on every replica, through crashes and snapshots", async () => {
  let restores = 0;
  for (let seed = 1; seed <= 2; seed++) {
    const writer = new BatchWriter(1 << 16);
    const report = await simulateStateMachine(seed, {
      create: () => new PartitionState(),
      command: (random) => {
        if (random.int(0, 9) === 0) {
          const payload = Buffer.alloc(8);
          payload.writeUInt32BE(random.int(0, 500), 4);
          return { bizType: EntryKind.trim, payload };
        }
        if (random.int(0, 3) === 0) {
          const jobs = new Map([[random.int(0, 99), { tries: 1, dueMs: random.int(0, 9) }]]);
          const ids = new Map([[`id ${random.int(0, 99)}`, random.int(0, 9_999_999)]]);
          const version = random.int(0, 3);
          const change = { queue: "q", tags: ["a"], version, nextOffset: 1, jobs, ids };
          return { bizType: EntryKind.work, payload: encodeWorkChange(change) };
        }
        writer.reset();
        for (let count = random.int(1, 5); count > 0; count--) {
          const value = Buffer.alloc(random.int(0, 5000));
          writer.add({ value, timestampMs: random.int(0, 1000) }, 0);
        }
        const id = random.int(1, 3);
        const sequenceOf = { id, epoch: random.int(0, 1), sequence: random.int(0, 9) };
        return { bizType: EntryKind.batch, payload: Buffer.from(writer.seal(sequenceOf, null)) };
      },
      state: (partition) => encodePartition(partition).toString("hex"),
    });
    restores += report.restores;
  }
  expect(restores).toBeGreaterThan(0);
});
