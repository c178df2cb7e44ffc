import { setTimeout as sleep } from "node:timers/promises";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import type { SimRandom } from "@dt/raft/testing";
import type { Interval } from "../checks/losses.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { current } from "../runtime/context.ts";
import { Host } from "../runtime/host.ts";
import { SimProcess } from "../runtime/sim-process.ts";
import { Violation } from "../runtime/world.ts";

/** Every value starts with this, so that a fault can find it on disk. */
export const MARK = "value-";

/** Something that an application does again and again. */
export interface Activity {
  readonly name: string;
  /** The subjects whose groups must be available for it. */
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
  /** Called with the subject of each successful call. */
  onServed: (subject: string | undefined) => void = () => {};
  readonly #loops = new Set<Promise<void>>();
  #isStopped = false;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  get nowMs(): number {
    return this.cluster.world.nowMs;
  }

  /** Starts a process on a host of its own. */
  spawn(name: string): SimProcess {
    return new SimProcess(new Host(this.cluster.world, name));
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
    const run = async (): Promise<void> => {
      while (!this.#isStopped) {
        await step();
        await sleep(2 * Math.random() * meanPauseMs);
      }
    };
    const loop = run().then(() => void this.#loops.delete(loop));
    this.#loops.add(loop);
  }

  /** Makes a call, and records its times and its outcome. */
  async call<T>(activity: Activity | null, work: () => Promise<T>): Promise<Call<T>> {
    const startMs = this.nowMs;
    try {
      const result = await work();
      if (activity !== null) {
        activity.servedMs = Math.max(activity.servedMs, startMs);
        this.onServed(activity.needs[0]);
      }
      return { startMs, endMs: this.nowMs, outcome: "ok", result };
    } catch (error) {
      this.onError(error);
      const outcome =
        (error as { mayHaveExecuted?: boolean }).mayHaveExecuted === false ? "failed" : "unknown";
      return { startMs, endMs: this.nowMs, outcome };
    }
  }

  /** Calls may fail during faults, but only with one of dt's codes. */
  readonly onError = (error: unknown): void => {
    current().onOutput(messageOf(error));
    if (!errorCodeOf(error).startsWith("DT_")) {
      this.cluster.world.fail(
        "uncoded",
        error instanceof Error ? (error.stack ?? "") : String(error),
      );
    }
  };

  /** Runs a reader's loop. Only a permitted loss may interrupt it, with the code that the manual names. */
  async follow(subject: string, lossCode: string, loop: () => Promise<void>): Promise<void> {
    try {
      await loop();
    } catch (error) {
      if (errorCodeOf(error) === lossCode && this.cluster.losses.covers(subject)) {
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
    this.#isStopped = true;
    const { world } = this.cluster;
    world.fail(
      "liveness",
      ...(await world.waitFor(120_000, () =>
        this.#loops.size > 0 ? ["a call never returned"] : [],
      )),
    );
  }
}
