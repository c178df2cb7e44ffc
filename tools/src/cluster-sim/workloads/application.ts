import { setTimeout as sleep } from "node:timers/promises";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import type { SimRandom } from "@dt/raft/testing";
import type { Interval } from "../checks/losses.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { current } from "../runtime/context.ts";
import type { SimProcess } from "../runtime/sim-process.ts";
import { Violation } from "../runtime/world.ts";
import { Client } from "./client.ts";

/** How long a reader may take to process the messages that it has fetched. */
const LATE_READER_MS = 10_000;
/** Every value starts with this, so that a fault can find it on disk. */
export const MARK = "value-";
/** After a clock was wrong, the timestamps of a log take this long to return to the true time. */
const CLOCK_RECOVERY_MS = 180_000;

/** Something that an application does again and again. */
export interface Activity {
  readonly name: string;
  /** The subjects whose groups must be available for it. The first has its data. */
  readonly needs: readonly string[];
  /** When its latest successful call started. */
  servedMs: number;
}

export type Call<T> = Interval &
  (
    | { readonly outcome: "ok"; readonly result: T }
    | { readonly outcome: "failed" | "unknown"; readonly result?: undefined }
  );

/** Starts clients. Its result checks what they have observed, after `Application.stop`. */
export type Workload = (app: Application, random: SimRandom) => Promise<() => Promise<string[]>>;

/** The client processes of a run. They keep their connections through all faults and procedures. */
export class Application {
  readonly cluster: Cluster;
  readonly activities: Activity[] = [];
  readonly clients: Client[] = [];
  /** Each makes a new client of one node, and records calls that only a leader may serve. */
  readonly leaderReads: ((endpoint: string) => Promise<unknown>)[] = [];
  isStopped = false;
  readonly #loops = new Map<Promise<void>, SimProcess>();
  /** By loop, what ends its pause. */
  readonly #resumes = new Map<unknown, () => void>();
  /** Called with the subject of each successful call. */
  #onServed: (subject: string) => void = () => {};

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  get nowMs(): number {
    return this.cluster.world.nowMs;
  }

  /** Starts a client program, and waits until `main` has set it up. `main` runs again after each crash. */
  client(name: string, main: (client: Client) => Promise<void>): Promise<void> {
    const client = new Client(this.cluster.world, name, main, this.onError);
    this.clients.push(client);
    return client.start();
  }

  /** Resolves right after a successful call, with its subject, or after two seconds. */
  untilServed(subject?: string): Promise<string | void> {
    const { world } = this.cluster;
    this.hurry();
    return Promise.race([
      new Promise<string>((resolve) => {
        this.#onServed = (served) =>
          void (served === (subject ?? served) && world.after(0, () => resolve(served)));
      }),
      world.sleep(2000),
    ]);
  }

  /** Whether a client may now meet the effects of a permitted loss. */
  mayMeetLoss(subject: string): boolean {
    return this.cluster.losses.affects(subject, { startMs: this.nowMs, endMs: this.nowMs });
  }

  /** Whether delays and ages by the log's timestamps have been exact since `startMs`. */
  hasExactTime(startMs: number): boolean {
    return !this.cluster.faults.had("clock", startMs - CLOCK_RECOVERY_MS);
  }

  /** The options of a client of the user `app`. */
  options(random: SimRandom): { user?: string; password?: string; zone?: string } {
    const { cluster } = this;
    const hasZone = cluster.layout.zones > 0 && random.chance(0.5);
    return {
      ...cluster.login("app"),
      ...(hasZone && { zone: cluster.zoneOf(random.pick(cluster.machines)) }),
    };
  }

  activity(name: string, ...needs: string[]): Activity {
    const activity = { name, needs, servedMs: -1 };
    this.activities.push(activity);
    return activity;
  }

  /** A unique value. Spaces make some values larger than a packet. */
  newValue(random: SimRandom): string {
    return `${MARK}${this.cluster.world.nextId()}`.padEnd(random.pick([0, 0, 200, 3000]));
  }

  /** Repeats a step in the current process until `stop`. */
  repeat(meanPauseMs: number, step: () => Promise<unknown>): void {
    const process = current();
    const run = async (): Promise<void> => {
      while (!this.isStopped) {
        await step();
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, 2 * Math.random() * meanPauseMs);
          this.#resumes.set(run, () =>
            process.after(50 * process.random.fraction(), () => resolve(clearTimeout(timer))),
          );
        });
      }
    };
    const loop = run().then(() => void this.#loops.delete(loop));
    this.#loops.set(loop, process);
  }

  /** Ends the pauses of all loops. Calls then gather around the faults, and the time between them stays short. */
  hurry(): void {
    this.#resumes.forEach((resume) => resume());
    this.#resumes.clear();
  }

  /** Starts several calls without waiting, in one turn or a moment apart. */
  async burst<T>(random: SimRandom, start: () => Promise<T>): Promise<T[]> {
    const calls = [start()];
    for (let count = random.pick([0, 0, 1, 2, 4, 7]); count > 0; count--) {
      if (random.chance(0.3)) {
        await sleep(random.int(1, 4));
      }
      calls.push(start());
    }
    return Promise.all(calls);
  }

  /** Makes a call, and records its times and its outcome. `onStart` gets that record early, so that a crash leaves it as unknown. */
  async call<T>(
    activity: Activity | null,
    work: () => Promise<T>,
    onStart: (call: Call<T>) => void = () => {},
  ): Promise<Call<T>> {
    const call: Call<T> = { startMs: this.nowMs, endMs: Infinity, outcome: "unknown" };
    onStart(call);
    try {
      Object.assign(call, { result: await work(), outcome: "ok" });
      if (activity !== null) {
        activity.servedMs = Math.max(activity.servedMs, call.startMs);
        this.#onServed(activity.needs[0] ?? "");
      }
    } catch (error) {
      this.onError(error);
      if ((error as { mayHaveExecuted?: boolean }).mayHaveExecuted === false) {
        Object.assign(call, { outcome: "failed" });
      }
    }
    return Object.assign(call, { endMs: this.nowMs });
  }

  /** Calls may fail during faults, but only with one of dt's codes. */
  readonly onError = (error: unknown): void => {
    current().onOutput(messageOf(error));
    // A signal aborts with a DOMException.
    if (!errorCodeOf(error).startsWith("DT_") && !(error instanceof DOMException)) {
      this.cluster.world.fail(
        "uncoded",
        error instanceof Error ? (error.stack ?? "") : String(error),
      );
    }
  };

  /** Runs a reader's loop. Only a permitted loss may interrupt it, with the code that the manual names. */
  async follow(subject: string, lossCode: string, loop: () => Promise<void>): Promise<void> {
    const beganMs = this.nowMs;
    try {
      await loop();
    } catch (error) {
      // A loop reports the error only after the messages that it has fetched, and once.
      const recently = {
        startMs: Math.max(beganMs, this.nowMs - LATE_READER_MS),
        endMs: this.nowMs,
      };
      if (errorCodeOf(error) === lossCode && this.cluster.losses.affects(subject, recently)) {
        await sleep(100);
        return this.follow(subject, lossCode, loop);
      }
      this.cluster.world.abort(
        new Violation("reader", `${current().host.name} ended with ${messageOf(error)}`),
      );
    }
  }

  /** Ends the loops. Readers continue. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.hurry();
    const { world } = this.cluster;
    world.fail(
      "liveness",
      ...(await world.waitFor(120_000, () =>
        [...this.#loops.values()].flatMap(({ isAlive, host }) =>
          isAlive ? `a call of ${host.name} never returned` : [],
        ),
      )),
    );
  }
}
