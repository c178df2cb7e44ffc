import { MqConnection } from "@dt/mq/internal";
import type { QueueSendOptions, SentJob, TopicQueue } from "@dt/mq";
import type { RaftClient } from "@dt/raft";
import { seededIntegers, until } from "@dt/test-kit";
import { expect } from "vitest";
import { runChecker } from "../e2e/run-checker.ts";
import { Loops, outcomeOf, type Workload } from "./workload.ts";

const PAUSE_MS = 200;
const PRIORITIES = ["low", "normal", "high", "urgent"] as const;
const LIMITS = { concurrency: 6, keyConcurrency: 1, rate: { max: 50, perMs: 200 } };

/**
 * Unique, ordered and removed jobs with priorities and results, in a queue with limits that is paused from time to time.
 * Handlers fail, postpone and report progress. The history checker verifies the outcomes.
 */
export class QueueHandleLoad implements Workload {
  acknowledged = 0;
  readonly #history: Record<string, unknown>[] = [];
  readonly #loops = new Loops();
  readonly #results: Promise<void>[] = [];
  readonly #queue: TopicQueue<string, string, string>;
  readonly #admin: TopicQueue<string>;
  readonly #close: () => Promise<unknown>;
  #count = 0;
  /** The length of the history when a loss was permitted. */
  #lossAt: number | null = null;

  /** `app` may write to the topic, and `root` may administer it. */
  static async start(app: RaftClient, root: RaftClient, topic: string): Promise<QueueHandleLoad> {
    const admin = new MqConnection(root, {}).topic<string>(topic).queue("mail");
    await until("the limits", () =>
      admin.configure(LIMITS).then(
        () => true,
        () => false,
      ),
    );
    return new QueueHandleLoad(new MqConnection(app, {}).topic<string>(topic).queue("mail"), admin);
  }

  private constructor(queue: TopicQueue<string, string, string>, admin: TopicQueue<string>) {
    this.#queue = queue;
    this.#admin = admin;
    const below = seededIntegers();
    this.#loops.add(PAUSE_MS, async () => {
      const key = `key ${below(3)}`;
      await this.#send({ key }, { orderKey: key });
    });
    this.#loops.add(PAUSE_MS, async () => {
      const [id, replaces] = [`id ${below(4)}`, below(2) === 0];
      const unique = replaces ? "replace" : "ignore";
      const options = { id, unique, priority: PRIORITIES[below(4)], delayMs: below(500) } as const;
      await this.#send(options, { id, replaces });
    });
    this.#loops.add(PAUSE_MS, async () => {
      const { value, job } = await this.#send({ delayMs: below(2) * 1000 }, {});
      if (job !== null) {
        const startMs = performance.now();
        const outcome = await queue.remove(job).then(
          (isRemoved) => (isRemoved ? "removed" : "kept"),
          (error: unknown) => (outcomeOf(error) === "failed" ? "kept" : "unknown"),
        );
        this.#record("remove", value, startMs, { outcome });
      }
    });
    this.#loops.add(10 * PAUSE_MS, async () => {
      // Faults can fail any of these. The next round resumes the queue.
      await Promise.allSettled([admin.pause(), queue.list("waiting")]);
      await Promise.allSettled([admin.resume()]);
    });
    // The checker takes the start of a handler for the time of its delivery, which holds while the lease does.
    const worker = queue.worker({ leaseMs: 5000, retryMs: 50, onError: () => {} });
    const running = worker.run(
      ({ value }, job) => {
        const fate = below(8);
        this.#record("run", value, performance.now(), { isDone: fate > 1 });
        void job.progress(fate);
        if (fate === 0) {
          throw new Error("the attempt fails");
        }
        if (fate === 1) {
          job.postpone(50);
        }
        return value;
      },
      { concurrency: 8 },
    );
    this.#close = () => Promise.all([worker.close(), running]);
  }

  allowLoss(): void {
    this.#lossAt = this.#history.length;
  }

  async check(): Promise<void> {
    await this.#loops.stop();
    const empty = { ...LIMITS, waiting: 0, delayed: 0, running: 0, retrying: 0 };
    // A pause with an unknown outcome can take effect late.
    const status = () => this.#admin.resume().then(() => this.#queue.status());
    await expect.poll(status).toMatchObject(empty);
    await Promise.all(this.#results);
    await this.#close();
    if (this.#lossAt === null) {
      expect(await runChecker("queue-histories", this.#history)).toContain(" 0 problems");
      return;
    }
    // The checker permits no loss. Every later job that nothing removes must finish, and no handle may get another job's result.
    const results = this.#history.filter(({ event }) => event === "result");
    expect(results.filter(({ value, result }) => result !== value)).toEqual([]);
    const added = this.#history
      .slice(this.#lossAt)
      .filter(({ orderKey, outcome }) => orderKey !== undefined && outcome === "added");
    const done = new Set(this.#history.filter(({ isDone }) => isDone).map(({ value }) => value));
    expect(added).not.toEqual([]);
    expect(added.filter(({ value }) => !done.has(value))).toEqual([]);
  }

  async #send(
    options: QueueSendOptions,
    facts: object,
  ): Promise<{ value: string; job: SentJob | null }> {
    const value = String(this.#count++);
    const startMs = performance.now();
    const sent = await this.#queue.send(value, { ...options, keepResult: true }).catch(outcomeOf);
    const job = typeof sent === "string" ? null : sent;
    this.#record("add", value, startMs, { ...facts, outcome: job?.outcome ?? sent });
    if (job !== null && job.outcome !== "ignored") {
      const recorded = this.#queue.result(job).then(
        (result) => {
          this.acknowledged++;
          this.#record("result", value, startMs, { result });
        },
        // The job was removed or replaced, or a node with outdated permissions has rejected the call.
        () => {},
      );
      this.#results.push(recorded);
    }
    return { value, job };
  }

  #record(event: string, value: string, startMs: number, fields: object): void {
    this.#history.push({ event, value, startMs, endMs: performance.now(), ...fields });
  }
}
