import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { EventQueue, SimRandom, type SimEvent } from "@dt/raft/testing";
import { realImmediate, switchTo } from "./context-switch.ts";
import { Network } from "./network.ts";

/** A violated check. */
export interface Failure {
  readonly check: string;
  readonly detail: string;
}

/** Ends a run that cannot continue. */
export class Violation extends Error {
  readonly check: string;

  constructor(check: string, detail: string) {
    super(detail);
    this.check = check;
  }
}

const EVENTS_PER_TURN = 256;
const POLL_MS = 200;
const LONGEST_RUN_MS = 3_600_000;

/** The virtual time, the randomness and the results of one run. */
export class World {
  readonly queue: EventQueue = new EventQueue();
  readonly network: Network;
  readonly failures: Failure[] = [];
  /** The faults, commands and failures. With `isVerbose`, also the output of all processes. */
  readonly story: string[] = [];
  /** How often the run has reached each path. See `search/paths.ts`. */
  readonly reached: Record<string, number> = {};
  /** A checksum of all network traffic and its times. */
  digest = 0;
  readonly seed: number;
  readonly #isVerbose: boolean;
  readonly #time = new Float64Array(1);
  #isOver = false;
  #lastId = 0;

  constructor(seed: number, isVerbose: boolean) {
    this.seed = seed;
    this.#isVerbose = isVerbose;
    this.network = new Network(this.random("network"));
  }

  get nowMs(): number {
    return this.queue.nowMs;
  }

  /** Each purpose has its own sequence, so that a change to one does not shift the others. */
  random(purpose: string): SimRandom {
    return new SimRandom(hash("sha256", `${this.seed}/${purpose}`, "buffer").readUInt32LE());
  }

  nextId(): number {
    return ++this.#lastId;
  }

  /** Schedules an event outside all processes. */
  after(ms: number, action: () => void): SimEvent {
    return this.queue.after(ms, action);
  }

  /** Continues outside all processes. Code in a process uses Node's timers instead. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.after(ms, resolve));
  }

  /** Polls until `find` returns no problem. Resolves with the problems that remain after `limitMs`. */
  async waitFor(limitMs: number, find: () => string[]): Promise<string[]> {
    const endMs = this.nowMs + limitMs;
    while (find().length > 0 && this.nowMs < endMs) {
      await this.sleep(POLL_MS);
    }
    return find();
  }

  record(bytes: Buffer): void {
    this.#time[0] = this.nowMs;
    this.digest = crc32(bytes, crc32(this.#time, this.digest));
  }

  reach(path: string): void {
    this.reached[path] = (this.reached[path] ?? 0) + 1;
  }

  tell(text: string): void {
    this.story.push(`${(this.nowMs / 1000).toFixed(3).padStart(8)} ${text}`);
  }

  tellOnce(text: string): void {
    if (!this.story.some((line) => line.endsWith(text))) {
      this.tell(text);
    }
  }

  log(text: string): void {
    if (this.#isVerbose) {
      this.tell(`    ${text.trimEnd()}`);
    }
  }

  /** Records the first few problems as one failure, if there are any. The run continues. */
  fail(check: string, ...problems: string[]): void {
    const detail =
      problems.slice(0, 4).join("; ") +
      (problems.length > 4 ? `; and ${problems.length - 4} more` : "");
    if (problems.length > 0 && !this.failures.some((each) => each.detail === detail)) {
      this.failures.push({ check, detail });
      this.tell(`FAILED ${check}: ${detail}`);
    }
  }

  /** Records an error and ends the run. */
  abort(error: unknown): void {
    if (error instanceof Violation) {
      this.fail(error.check, error.message);
    } else {
      this.fail(
        "exception",
        error instanceof Error ? (error.stack ?? error.message) : String(error),
      );
    }
    this.#isOver = true;
  }

  /** Runs events until `script` ends. Never rejects. */
  async play(script: () => Promise<void>): Promise<void> {
    this.after(LONGEST_RUN_MS, () => this.abort(new Violation("stuck", "the run did not end")));
    void script().then(
      () => (this.#isOver = true),
      (error: unknown) => this.abort(error),
    );
    const step = (): void => {
      switchTo(null);
      try {
        if (!this.#isOver) {
          this.queue.runNext();
        }
      } catch (error) {
        this.abort(error);
      }
    };
    while (!this.#isOver) {
      // Node empties its tick and promise queues after each immediate, so an event ends within its process.
      for (let count = 0; count < EVENTS_PER_TURN; count++) {
        realImmediate(step);
      }
      await new Promise((resolve) => realImmediate(resolve));
    }
    switchTo(null);
  }
}
