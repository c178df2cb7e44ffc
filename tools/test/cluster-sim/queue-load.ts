import { MqClient, type GroupConsumer, type ReceivedMessage } from "@dt/mq";
import type { RaftClient } from "@dt/raft";
import { Application } from "../../src/cluster-sim/workloads/application.ts";
import { TopicHistory } from "../../src/cluster-sim/workloads/mq/topic-history.ts";
import { inProcess, TIMEOUT_MS, until, type ScriptedCluster } from "./scripted-cluster.ts";

/** Acknowledged messages between two faults. */
const STEP = 20;
/** The mean pause between the sends of a producer. */
const PAUSE_MS = 200;
const MEMBERS = 3;
const GROUP = "billing";

/** Producers, a consumer and a consumer group in the process of a `scripted` scenario. */
export class QueueLoad {
  readonly #app: Application;
  readonly #history: TopicHistory;
  readonly #mq: MqClient;
  readonly #topic: string;
  readonly #members: GroupConsumer[] = [];
  #acknowledged = 0;

  constructor(cluster: ScriptedCluster, raft: RaftClient, topic: string) {
    const app = new Application(cluster);
    this.#app = app;
    this.#history = new TopicHistory(app, topic);
    this.#mq = new MqClient(raft);
    this.#topic = topic;
    void this.#read("first", this.#mq.consumer(topic, { from: "earliest" }));
    this.#join();
    for (const name of ["p", "q"]) {
      const producer = this.#mq.producer({ timeoutMs: TIMEOUT_MS });
      app.repeat(PAUSE_MS, async () => {
        const value = `${name}-${cluster.world.nextId()}`;
        const call = await app.call(null, () => producer.send(topic, { value }));
        this.#history.onSent(name, value, call);
        this.#acknowledged += Number(call.outcome === "ok");
      });
    }
  }

  /** Waits until more messages have been acknowledged. Then a member joins or leaves the group. */
  async advance(): Promise<void> {
    const wanted = this.#acknowledged + STEP;
    await until("further messages", () => this.#acknowledged >= wanted);
    if (this.#members.length < MEMBERS) {
      this.#join();
    } else {
      await this.#members.shift()?.close();
    }
  }

  /** Stops the producers, and resolves with the problems of the history. */
  check(): Promise<string[]> {
    return inProcess(this.#app.stop().then(() => this.#history.check()));
  }

  #join(): void {
    const name = `member ${this.#app.cluster.world.nextId()}`;
    const member = this.#mq.group(GROUP, this.#topic, {
      onAssigned: (assigned) =>
        assigned.forEach(({ partition }) => this.#history.onAssigned(name, partition)),
    });
    this.#members.push(member);
    void this.#read(name, member, GROUP);
  }

  async #read(name: string, reader: AsyncIterable<ReceivedMessage>, group?: string): Promise<void> {
    for await (const message of reader) {
      this.#history.onRead(name, message, message.text(), group);
    }
  }
}
