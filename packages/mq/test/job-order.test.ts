import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { PRIORITIES, UNIQUE_POLICIES } from "../src/batch/job-headers.ts";
import type { GivenJob } from "../src/command/work.ts";
import { decodePartition, encodePartition } from "../src/partition/partition-snapshot.ts";
import { PartitionState } from "../src/partition/partition-state.ts";
import { HOUR_MS, pass, startQueue } from "./queue-kit.ts";

vi.setConfig({ testTimeout: 300_000 });

const CONCURRENCY = 5;
const FOREVER = { pauseMs: 5000 * HOUR_MS, kind: "renewal" } as const;

interface ModelJob {
  readonly offset: number;
  readonly key: string;
  readonly id: string | undefined;
  readonly rank: number;
  state: "new" | "postponed" | "failed";
  dueMs: number;
  isNext: boolean;
  isCanceled: boolean;
  lease: GivenJob | null;
}

/** The documented order, computed from all unfinished jobs for each delivery. */
class ReferenceScheduler {
  jobs: ModelJob[] = [];
  readonly #keyConcurrency: number | null;

  constructor(keyConcurrency: number | null) {
    this.#keyConcurrency = keyConcurrency;
  }

  get running(): ModelJob[] {
    return this.jobs.filter(({ lease }) => lease !== null);
  }

  end(job: ModelJob | undefined): void {
    this.jobs = this.jobs.filter((other) => other !== job);
  }

  /** The jobs that may start next: one, or with a limit per key the first of each key, because keys take turns. */
  next(): number[] {
    const runnable = this.jobs
      .filter((job) => this.#mayStart(job))
      .toSorted((a, b) => rankOf(b) - rankOf(a) || a.dueMs - b.dueMs || a.offset - b.offset);
    const [first] = runnable;
    if (first === undefined || this.#keyConcurrency === null || first.state === "failed") {
      return first === undefined ? [] : [first.offset];
    }
    const peers = runnable.filter((job) => rankOf(job) === rankOf(first));
    return Array.from(
      Map.groupBy(peers, ({ key, state }) => `${key} ${state}`).values(),
      ([job]) => job!.offset,
    );
  }

  #mayStart(job: ModelJob): boolean {
    if (job.lease !== null || job.dueMs > Date.now() || this.running.length >= CONCURRENCY) {
      return false;
    }
    const started = this.jobs.filter(({ state, lease }) => state !== "new" || lease !== null);
    const hasSlot =
      started.filter(({ key }) => key === job.key).length < (this.#keyConcurrency ?? Infinity);
    return (
      job.state !== "new" ||
      (hasSlot && !started.some(({ id }) => id !== undefined && id === job.id))
    );
  }
}

function rankOf({ state, isNext, rank }: ModelJob): number {
  if (state === "failed") {
    return PRIORITIES.length + 1;
  }
  return isNext ? PRIORITIES.length : rank;
}

const STEP = fc.record({
  kind: fc.constantFrom(
    ...([
      "send",
      "send",
      "send",
      "send",
      "take",
      "take",
      "take",
      "settle",
      "settle",
      "settle",
      "settle",
    ] as const),
    ...(["cancel", "runNow", "pass", "pass", "failover"] as const),
  ),
  pick: fc.noBias(fc.nat(10_000)),
  key: fc.constantFrom("a", "b", "c"),
  unique: fc.option(fc.constantFrom(...UNIQUE_POLICIES), { nil: undefined, freq: 2 }),
  priority: fc.constantFrom(...PRIORITIES),
  delayMs: fc.constantFrom(0, 0, 0, 25, 5000, 60_000, HOUR_MS),
});

it.each([
  { name: "a plain queue", isIndexed: false, keyConcurrency: null },
  { name: "a queue with priorities and unique ids", isIndexed: true, keyConcurrency: null },
  { name: "a queue with a limit per key", isIndexed: true, keyConcurrency: 2 },
])(
  "$name delivers like the reference scheduler, across failovers",
  async ({ isIndexed, keyConcurrency }) => {
    const { queue, take, settle, moveLeader, states } = await startQueue(3);
    await queue.configure({ concurrency: CONCURRENCY, keyConcurrency, keepFinishedMs: HOUR_MS });
    const model = new ReferenceScheduler(keyConcurrency);
    let deliveries = 0;

    for (const { kind, pick, key, priority, delayMs, ...step } of await fc.sample(STEP, {
      numRuns: 1200,
    })) {
      pass(10);
      const job = model.jobs[pick % model.jobs.length];
      const ref = { partition: 0, offset: job?.offset ?? 0 };
      const running = model.running[pick % model.running.length];
      if (kind === "send" && model.jobs.length < 30) {
        const unique = isIndexed ? step.unique : undefined;
        const id = unique && key;
        const sent = await queue.send("", {
          key,
          delayMs,
          ...(isIndexed && { priority }),
          ...(id && { id, unique }),
        });
        const last = model.jobs.findLast((other) => id !== undefined && other.id === id);
        const original = last?.isCanceled === true ? undefined : last;
        if (
          original !== undefined &&
          (unique === "ignore" || (unique === "replace" && original.lease !== null))
        ) {
          expect(sent).toMatchObject({ outcome: "ignored", offset: original.offset });
          continue;
        }
        const replaced = original?.lease === null ? original : undefined;
        expect(sent.outcome).toBe(replaced === undefined ? "added" : "replaced");
        model.end(replaced);
        const rank = isIndexed ? PRIORITIES.indexOf(priority) : 0;
        const state = {
          state: "new",
          dueMs: Date.now() + delayMs,
          isNext: false,
          isCanceled: false,
          lease: null,
        } as const;
        model.jobs.push({ offset: sent.offset, key, id, rank, ...state });
      } else if (kind === "take") {
        const count = 1 + (pick % 3);
        const given = await take(count);
        for (const lease of given) {
          expect(model.next()).toContain(lease.offset);
          Object.assign(
            model.jobs.find(({ offset }) => offset === lease.offset)!,
            { lease, isNext: false },
          );
        }
        expect(given.length < count ? model.next() : []).toEqual([]);
        await settle(given, FOREVER);
        deliveries += given.length;
      } else if (kind === "settle" && running !== undefined) {
        const state =
          ([null, null, "postponed", "failed"] as const)[Math.floor(pick / 60) % 4] ?? null;
        const outcome =
          state === null ? {} : { pauseMs: delayMs, kind: state === "failed" ? undefined : state };
        expect(await settle([running.lease!], outcome)).toEqual([]);
        Object.assign(running, { state, lease: null, dueMs: Date.now() + delayMs });
        const hasSuccessor = model.jobs.some(
          ({ id, offset }) => id !== undefined && id === running.id && offset > running.offset,
        );
        model.end(state === null || running.isCanceled || hasSuccessor ? running : undefined);
      } else if (kind === "cancel" && job !== undefined) {
        expect(await queue.cancel(ref)).toBe(true);
        job.isCanceled = true;
        model.end(job.lease === null ? job : undefined);
      } else if (kind === "runNow" && job !== undefined) {
        // An unread job would make a plain queue indexed.
        if (isIndexed || job.offset < states()[0]!.queues.all.get("mail")!.nextOffset) {
          expect(await queue.runNow(ref)).toBe(job.lease === null);
          job.isNext = job.lease === null;
          job.dueMs = job.state === "failed" ? Math.min(job.dueMs, Date.now()) : Date.now();
        }
      } else if (kind === "pass") {
        pass(delayMs);
      } else if (kind === "failover" && pick % 3 === 0) {
        await moveLeader();
        const snapshot = encodePartition(states()[0]!);
        const copy = new PartitionState();
        decodePartition(snapshot, copy);
        expect(encodePartition(copy)).toEqual(snapshot);
      }
    }
    expect(deliveries).toBeGreaterThan(100);
    expect(states()[0]?.queues.all.get("mail")?.control?.settings.isIndexed).toBe(isIndexed);
    const snapshots = () =>
      new Set(states().map((state) => encodePartition(state).toString("hex")));
    await expect.poll(() => snapshots().size).toBe(1);
  },
);

it("starts a due urgent job before 40,000 low ones that were due earlier", async () => {
  const { queue, finish } = await startQueue();
  const low = { value: "", priority: "low", delayMs: HOUR_MS } as const;
  await queue.sendBatch(Array.from({ length: 40_000 }, () => low));
  const { offset } = await queue.send("", { priority: "urgent", delayMs: HOUR_MS + 1000 });
  expect(await finish()).toEqual([]);
  pass(2 * HOUR_MS);
  expect(await finish(3)).toEqual([offset, 0, 1]);
});

it("keeps the order of jobs without a delay when the clock goes back", async () => {
  const { queue, finish, moveLeader } = await startQueue(3);
  for (const ms of [0, -HOUR_MS, 1000, -1000]) {
    pass(ms);
    await queue.send("", { priority: "high" });
  }
  expect(await finish(2)).toEqual([0, 1]);
  await moveLeader();
  expect(await finish(2)).toEqual([2, 3]);
});
