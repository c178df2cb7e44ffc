import fc from "fast-check";
import { expect, it } from "vitest";
import { decodePartition, encodePartition } from "../src/partition/partition-snapshot.ts";
import { PartitionState } from "../src/partition/partition-state.ts";
import { decodeWorkChange, encodeWorkChange } from "../src/partition/work-change.ts";
import { DueJobs } from "../src/server/work/due-jobs.ts";
import { WorkPlan } from "../src/server/work/work-plan.ts";

const LEASE_MS = 100;

/** The reference model's state of one message. */
interface ModelMessage {
  tries: number;
  dueMs: number;
  isDone: boolean;
}

const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("take" as const), count: fc.nat(5) }) },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant("settle" as const),
      /** Selects one of the messages that were ever delivered. */
      pick: fc.nat(1000),
      pauseMs: fc.option(fc.nat(300)),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("pass" as const), ms: fc.nat(150) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("send" as const), count: fc.nat(6) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("trim" as const), count: fc.nat(2) }) },
  /** A new leader that starts from a snapshot. */
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("lead" as const) }) },
);

it("delivers due, unfinished jobs to one worker at a time, whatever workers and leaders do", () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
      let state = new PartitionState();
      let due = new DueJobs();
      let nowMs = 1_000_000;
      const messages: ModelMessage[] = [];
      const given: { readonly offset: number; readonly tries: number }[] = [];

      const store = (plan: WorkPlan): void => {
        const change = plan.change("mail");
        if (change !== null) {
          const entry = encodeWorkChange(change);
          const read = decodeWorkChange(entry, 0, entry.length);
          expect(state.queues.change(read, state.startOffset)).toBe(true);
          expect(state.queues.change(read, state.startOffset)).toBe(false);
        }
        due.changed(plan.dueMs);
      };
      const planOf = (): WorkPlan =>
        new WorkPlan(state.queues.all.get("mail"), [], state.startOffset, nowMs);

      for (const each of steps) {
        switch (each.kind) {
          case "send":
            state.nextOffset += each.count;
            for (let left = each.count; left > 0; left--) {
              messages.push({ tries: 0, dueMs: 0, isDone: false });
            }
            break;
          case "trim":
            state.startOffset = Math.min(state.startOffset + each.count, state.nextOffset);
            state.queues.trim(state.startOffset);
            messages.slice(0, state.startOffset).forEach((message) => (message.isDone = true));
            break;
          case "pass":
            nowMs += each.ms;
            break;
          case "lead": {
            const next = new PartitionState();
            decodePartition(encodePartition(state), next);
            expect(encodePartition(next)).toEqual(encodePartition(state));
            state = next;
            due = new DueJobs();
            break;
          }
          case "settle": {
            const job = given[each.pick % Math.max(1, given.length)];
            if (job === undefined) {
              break;
            }
            const message = messages[job.offset] as ModelMessage;
            const isOwn = !message.isDone && message.tries === job.tries;
            const plan = planOf();
            const isTaken = plan.settle({ ...job, pauseMs: each.pauseMs });
            expect(isTaken).toBe(isOwn || (message.isDone && each.pauseMs === null));
            store(plan);
            if (isOwn) {
              message.isDone = each.pauseMs === null;
              message.dueMs = nowMs + (each.pauseMs ?? 0);
            }
            break;
          }
          case "take": {
            const plan = planOf();
            for (let left = each.count; left > 0; left--) {
              const again = due.first(plan.open, plan.find, nowMs);
              if (again === null && plan.nextOffset === state.nextOffset) {
                break;
              }
              const offset = again ?? plan.nextOffset++;
              const job = plan.give(offset, LEASE_MS);
              const message = messages[offset] as ModelMessage;
              expect(message.isDone).toBe(false);
              expect(message.dueMs).toBeLessThanOrEqual(nowMs);
              expect(job.tries).toBe(++message.tries);
              message.dueMs = nowMs + LEASE_MS;
              given.push(job);
            }
            store(plan);
          }
        }
      }
      // Eventually every unfinished job is redelivered.
      nowMs += 10_000;
      const plan = planOf();
      const left = new Set<number>();
      for (;;) {
        const offset = due.first(plan.open, plan.find, nowMs);
        if (offset === null) {
          break;
        }
        plan.give(offset, LEASE_MS);
        left.add(offset);
      }
      for (let offset = plan.nextOffset; offset < state.nextOffset; offset++) {
        left.add(offset);
      }
      const open = messages.flatMap(({ isDone }, offset) => (isDone ? [] : [offset]));
      expect([...left].toSorted((a, b) => a - b)).toEqual(open);
    }),
    { numRuns: 500 },
  );
});
