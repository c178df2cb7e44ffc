import { MqClient } from "@dt/mq";
import { until } from "@dt/test-kit";
import { expect, onTestFinished } from "vitest";
import { followLoss } from "../e2e/queue-load.ts";
import { APP, type SecuredCluster } from "./secured-cluster.ts";
import type { Workload } from "./workload.ts";

/** A stored schedule that sends every second, and makes up for all that it misses. Each occurrence must be stored once, in order. */
export class ScheduleLoad implements Workload {
  readonly #times: number[] = [];
  readonly #stop: () => Promise<unknown>;
  #lossMs = 0;

  constructor(secured: SecuredCluster, topic: string) {
    const mq = new MqClient(secured.connect(APP));
    const schedules = mq.schedules(topic);
    const consumer = mq.consumer(topic, { from: "earliest", onError: () => {} });
    onTestFinished(() => consumer.close());
    const options = { name: "tick", cron: "* * * * * *", missed: "all" } as const;
    const running = until("the schedule", () =>
      schedules.set("", options).then(
        () => true,
        () => null,
      ),
    ).then(() =>
      followLoss(
        () => this.#lossMs > 0,
        () => consumer.run(({ timestampMs }) => void this.#times.push(timestampMs)),
      ),
    );
    this.#stop = async () => {
      const nowMs = Date.now();
      await until("the missed occurrences", () => (this.#times.at(-1) ?? 0) >= nowMs);
      consumer.close();
      await Promise.all([running, schedules.remove(options.name)]);
    };
  }

  get acknowledged(): number {
    return this.#times.length;
  }

  allowLoss(): void {
    this.#lossMs = Date.now();
  }

  async check(): Promise<void> {
    await this.#stop();
    const times = this.#times.filter((timeMs) => timeMs >= this.#lossMs);
    const firstMs = Math.max(this.#times[0] ?? 0, Math.ceil(this.#lossMs / 1000) * 1000);
    expect(times).toEqual(times.map((_, at) => firstMs + 1000 * at));
  }
}
