import * as fc from "fast-check";
import { expect, test } from "vitest";
import { PartitionState } from "../../partition/partition-state.ts";
import { PendingBatch, SequenceTracker } from "./sequence-tracker.ts";

const WAITER = { succeed: () => {}, fail: () => {}, reject: () => {} };
const STEP = fc.tuple(fc.constantFrom("send", "commit", "restart"), fc.nat(2));

test("interleaved producers get each batch appended once and in order", async () => {
  await fc.assert(
    fc.property(fc.array(STEP, { maxLength: 60, size: "max" }), (steps) => {
      const state = new PartitionState();
      const tracker = new SequenceTracker(state, () => null);
      const producers = new Map<number, { epoch: number; next: number }>();
      const inFlight: { id: number; epoch: number; batch: PendingBatch }[] = [];
      const byActivity = new Set<number>();
      for (const [step, id] of steps) {
        const { epoch = 0, next = 0 } = producers.get(id) ?? {};
        if (step === "restart") {
          producers.set(id, { epoch: epoch + 1, next: 0 });
        } else if (step === "send") {
          const batch = tracker.admit(WAITER, id, epoch, next, 1) as PendingBatch;
          expect(batch).toBeInstanceOf(PendingBatch);
          inFlight.push({ id, epoch, batch });
          producers.set(id, { epoch, next: next + 1 });
        }
        for (const done of inFlight.splice(0, step === "commit" ? id + 1 : 0)) {
          const stored = { sequence: done.batch.sequence, count: 1, offset: 0 };
          state.producers.stored(done.id, done.epoch, stored, 0);
          done.batch.succeed(0);
          byActivity.delete(done.id);
          byActivity.add(done.id);
        }
        for (const [each, now] of [...producers].filter(([, known]) => known.next > 0)) {
          expect([
            tracker.admit(WAITER, each, now.epoch, now.next - 1, 1),
            tracker.admit(WAITER, each, now.epoch, now.next + 1, 1),
            tracker.admit(WAITER, each, now.epoch - 1, now.next, 1),
          ]).toEqual([null, "DT_MQ_SEQUENCE_GAP", "DT_MQ_PRODUCER_FENCED"]);
        }
        expect([...state.producers.all.keys()]).toEqual([...byActivity]);
      }
    }),
  );
});
