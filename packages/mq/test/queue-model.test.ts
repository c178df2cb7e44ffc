import * as fc from "fast-check";
import { expect, it } from "vitest";
import { PRIORITIES } from "../src/batch/job-headers.ts";
import type { GivenJob } from "../src/command/work.ts";
import { decodePartition, encodePartition } from "../src/partition/partition-snapshot.ts";
import { PartitionState } from "../src/partition/partition-state.ts";
import { HOUR_MS, pass, startQueue } from "./queue-kit.ts";

const CONCURRENCY = 6;
const KEY_CONCURRENCY = 2;

/** An unfinished job. */
interface ModelJob {
  readonly offset: number;
  readonly key: string;
  readonly id: string | undefined;
  readonly rank: number;
  readonly isDelayed: boolean;
  hasStarted: boolean;
  dueMs: number;
  lease: GivenJob | null;
}

const step = fc.record({
  kind: fc.constantFrom(
    ...(["send", "send", "send", "take", "take", "settle", "settle", "settle"] as const),
    ...(["remove", "pass", "check"] as const),
  ),
  pick: fc.nat(1000),
  key: fc.constantFrom("a", "b", "c", "d"),
  id: fc.option(fc.constantFrom("u", "v", "w"), { nil: undefined, freq: 2 }),
  priority: fc.constantFrom(...PRIORITIES),
  delayMs: fc.constantFrom(0, 0, 0, 0, 5000, HOUR_MS),
});

it(
  "keeps unique ids, priorities, limits and the order of keys, whatever clients and leaders do",
  { timeout: 300_000 },
  async () => {
    const { queue, take, settle, moveLeader, states } = await startQueue(3);
    await queue.configure({ concurrency: CONCURRENCY, keyConcurrency: KEY_CONCURRENCY });
    let jobs: ModelJob[] = [];
    const running = () => jobs.filter(({ lease }) => lease !== null);
    const mayStart = (job: ModelJob): boolean =>
      job.lease === null &&
      job.dueMs <= Date.now() &&
      running().length < CONCURRENCY &&
      (job.hasStarted ||
        jobs.filter(({ key, hasStarted }) => key === job.key && hasStarted).length <
          KEY_CONCURRENCY);
    const without = (job: ModelJob | undefined) => jobs.filter((other) => other !== job);

    for (const { kind, pick, key, id, priority, delayMs } of await fc.sample(step, {
      numRuns: 2500,
    })) {
      if (kind === "send" && jobs.length < 40) {
        const unique = pick % 2 === 0 ? "ignore" : "replace";
        const sent = await queue.send("", { key, priority, delayMs, ...(id && { id, unique }) });
        const original = jobs.find((job) => id !== undefined && job.id === id);
        if (original !== undefined && (unique === "ignore" || original.lease !== null)) {
          expect(sent).toMatchObject({ outcome: "ignored", offset: original.offset });
          continue;
        }
        expect(sent.outcome).toBe(original === undefined ? "added" : "replaced");
        const rank = PRIORITIES.indexOf(priority);
        const state = { isDelayed: delayMs > 0, hasStarted: false, dueMs: Date.now() + delayMs };
        jobs = [
          ...without(original),
          { offset: sent.offset, key, id, rank, ...state, lease: null },
        ];
      } else if (kind === "take") {
        const count = 1 + (pick % 4);
        const given = await take(count);
        for (const lease of given) {
          const job = jobs.find(({ offset }) => offset === lease.offset) ?? expect.unreachable();
          expect(mayStart(job)).toBe(true);
          const isBefore = (other: ModelJob): boolean =>
            other.rank > job.rank ||
            (other.rank === job.rank &&
              other.key === job.key &&
              other.offset < job.offset &&
              !job.isDelayed);
          const passed = jobs.filter(
            (other) => mayStart(other) && !other.isDelayed && isBefore(other),
          );
          expect(job.hasStarted ? [] : passed.filter(({ hasStarted }) => !hasStarted)).toEqual([]);
          Object.assign(job, { lease, hasStarted: true });
        }
        // Due times are scanned at intervals, so only the other jobs must start at once.
        const idle = jobs.filter((job) => mayStart(job) && !job.isDelayed && !job.hasStarted);
        expect(given.length < count ? idle : []).toEqual([]);
      } else if (kind === "settle" && running().length > 0) {
        const job = running()[pick % running().length]!;
        const pauseMs = pick % 3 === 0 ? delayMs : null;
        const paused = pick % 2 === 0 ? { error: key } : ({ kind: "postponed" } as const);
        const outcome = pauseMs === null ? {} : paused;
        expect(await settle([job.lease!], { pauseMs, ...outcome })).toEqual([]);
        Object.assign(job, { lease: null, dueMs: Date.now() + (pauseMs ?? 0) });
        jobs = pauseMs === null ? without(job) : jobs;
      } else if (kind === "remove" && jobs.length > 0) {
        const job = jobs[pick % jobs.length]!;
        expect(await queue.remove({ partition: 0, offset: job.offset })).toBe(job.lease === null);
        jobs = job.lease === null ? without(job) : jobs;
      } else if (kind === "pass") {
        const leases = running().map(({ lease }) => lease!);
        pass(delayMs + 10);
        await settle(leases, { pauseMs: 1000 * HOUR_MS, kind: "renewal" });
      } else if (kind === "check") {
        if (pick % 4 === 0) {
          await moveLeader();
        }
        const waiting = jobs.filter(({ lease, dueMs }) => lease === null && dueMs <= Date.now());
        const listed = (await queue.list("waiting")).jobs;
        expect(listed.map(({ offset }) => offset)).toEqual(waiting.map(({ offset }) => offset));
        const snapshot = encodePartition(states()[pick % 3]!);
        const copy = new PartitionState();
        decodePartition(snapshot, copy);
        expect(encodePartition(copy)).toEqual(snapshot);
      }
    }
    const snapshots = () =>
      new Set(states().map((state) => encodePartition(state).toString("hex")));
    await expect.poll(() => snapshots().size).toBe(1);
  },
);
