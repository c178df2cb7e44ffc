import * as fc from "fast-check";
import { expect, it } from "vitest";
import { NO_JOB_HEADERS } from "../src/batch/job-headers.ts";
import { decodePartition, encodePartition } from "../src/partition/partition-snapshot.ts";
import { PartitionState } from "../src/partition/partition-state.ts";
import { decodeWorkChange, encodeWorkChange, type OpenJob } from "../src/partition/work-change.ts";
import { firstUnfinished } from "../src/partition/work-queues.ts";
import { DueJobs } from "../src/server/work/dispatch/due-jobs.ts";
import { WorkPlan } from "../src/server/work/plan/work-plan.ts";

const LEASE_MS = 100;
const MAX_DELAY_MS = 60_000;

/** The reference model's state of one message. */
interface ModelMessage {
  /** The due time in the message's header. */
  readonly deliverMs: number;
  tries: number;
  isLeased: boolean;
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
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant("pass" as const),
      ms: fc.oneof(fc.nat(150), fc.nat(MAX_DELAY_MS / 2)),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant("send" as const),
      delays: fc.array(
        fc.oneof(
          fc.constant(0),
          fc.integer({ min: 1, max: MAX_DELAY_MS }),
          fc.constant(MAX_DELAY_MS),
        ),
      ),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("cancel" as const), pick: fc.nat(1000) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("trim" as const), count: fc.nat(2) }) },
  /** A new leader that starts from a snapshot. */
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("lead" as const) }) },
);

it("delivers due, unfinished jobs to one worker at a time, whatever workers and leaders do", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: "max" }), (steps) => {
      let state = new PartitionState();
      let due = new DueJobs<OpenJob>();
      let dueRanges = new DueJobs();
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
        dueRanges.changed(plan.ranges.dueMs);
      };
      const planOf = (): WorkPlan =>
        new WorkPlan(state.queues.all.get("mail"), state.startOffset, nowMs, state.marks);
      const headersOf = (offset: number) => ({
        ...NO_JOB_HEADERS,
        dueMs: messages[offset]?.deliverMs ?? 0,
      });
      /** Finds a job in the order of the dispatcher. */
      const nextJob = (plan: WorkPlan): number | null => {
        plan.join([]);
        for (;;) {
          const offset = due.first(plan.open, plan.find, nowMs) ?? plan.firstPromoted();
          if (offset !== null) {
            return offset;
          }
          const id = dueRanges.first(plan.ranges.stored, plan.ranges.find, nowMs);
          if (id !== null) {
            plan.promote(
              id,
              plan.ranges.offsetsOf(id).map((at) => headersOf(at).dueMs),
            );
          } else if (plan.nextOffset === state.nextOffset) {
            return null;
          } else if (plan.admit(plan.nextOffset++, headersOf(plan.nextOffset - 1))) {
            return plan.nextOffset - 1;
          }
        }
      };

      for (const each of steps) {
        switch (each.kind) {
          case "send":
            state.nextOffset += each.delays.length;
            for (const ms of each.delays) {
              const dueMs = ms === 0 ? 0 : nowMs + ms;
              messages.push({ deliverMs: dueMs, tries: 0, dueMs, isLeased: false, isDone: false });
            }
            break;
          case "cancel": {
            const offset = each.pick % Math.max(1, messages.length);
            const message = messages[offset];
            if (message !== undefined) {
              const isWaiting = !message.isDone && !(message.isLeased && message.dueMs > nowMs);
              const plan = planOf();
              expect(plan.cancel([{ offset, headers: headersOf(offset) }])).toBe(Number(isWaiting));
              store(plan);
              message.isDone ||= isWaiting;
            }
            break;
          }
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
            dueRanges = new DueJobs();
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
              message.isLeased = false;
              message.dueMs = nowMs + (each.pauseMs ?? 0);
            }
            break;
          }
          case "take": {
            const plan = planOf();
            for (let left = each.count; left > 0; left--) {
              const offset = nextJob(plan);
              if (offset === null) {
                break;
              }
              const job = plan.give(offset, LEASE_MS);
              const message = messages[offset] as ModelMessage;
              expect(message.isDone).toBe(false);
              expect(message.dueMs).toBeLessThanOrEqual(nowMs);
              expect(job.tries).toBe(++message.tries);
              message.dueMs = nowMs + LEASE_MS;
              message.isLeased = true;
              given.push(job);
            }
            store(plan);
          }
        }
      }
      const open = messages.flatMap(({ isDone }, offset) => (isDone ? [] : [offset]));
      const queue = state.queues.all.get("mail");
      if (queue !== undefined) {
        const summaries = state.queueSummaries();
        expect(summaries.map((each) => each.left + each.open)).toEqual([open.length]);
        expect(firstUnfinished(queue)).toBeLessThanOrEqual(open[0] ?? Infinity);
      }
      // Eventually every unfinished job is delivered.
      nowMs += 2 * MAX_DELAY_MS;
      const plan = planOf();
      const left: number[] = [];
      for (let offset; (offset = nextJob(plan)) !== null;) {
        left.push(plan.give(offset, LEASE_MS).offset);
      }
      expect(left.toSorted((a, b) => a - b)).toEqual(open);
    }),
    { numRuns: 500 },
  );
});
