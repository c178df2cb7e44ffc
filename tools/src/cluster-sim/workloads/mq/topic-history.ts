import { connect, type Delivery, type ReceivedMessage } from "@dt/mq";
import type { SimRandom } from "@dt/raft/testing";
import { checkQueueHistory } from "../../../queue-histories/check-queue-history.ts";
import type {
  GiveEvent,
  MoveEvent,
  QueueEvent,
  ReadEvent,
  SendEvent,
} from "../../../queue-histories/queue-event.ts";
import { COORDINATOR } from "../../cluster/groups.ts";
import { sample } from "../../cluster/sample.ts";
import type { Application, Call } from "../application.ts";

const READ_MS = 60_000;
const FINAL_READER = "a new consumer";

interface TopicTraits {
  /** A member may read at its old position in a new history until it rejoins. Its group must still read every message. */
  readonly isKafka?: boolean;
  readonly isCompacted?: boolean;
  /** Default: the text of the value. */
  readonly idOf?: (message: ReceivedMessage) => string;
}

type Send = Pick<SendEvent, "producer" | "key" | "tombstone"> & { readonly call: Call<Delivery> };
type Step =
  | (ReadEvent & { timeMs: number })
  | GiveEvent
  | MoveEvent
  | (MoveEvent & { value: string });

function positionOf({
  partition,
  offset,
}: {
  partition: string | number;
  offset?: number;
}): string {
  return `${partition}/${offset}`;
}

/** What the producers and readers of a topic have observed. Every reader must get every stored message. */
export class TopicHistory {
  readonly topic: string;
  readonly #app: Application;
  readonly #traits: TopicTraits;
  readonly #idOf: (message: ReceivedMessage) => string;
  /** By value, in call order. */
  readonly #sends = new Map<string, Send>();
  readonly #steps: Step[] = [];
  /** By consumer or group, the values that it has processed. */
  readonly #readers = new Map<string, Set<string>>();
  /** By consumer and partition, how often it has moved back to a message that it had read. */
  readonly #repeats = new Map<string, number>();
  /** By consumer and partition, the offset after its last read. */
  readonly #continuations = new Map<string, number>();
  /** By consumer and partition, the first offset since its last assignment, until `#permitEarlierFetch` has used it. */
  readonly #firstReads = new Map<string, number | null>();

  constructor(app: Application, topic: string, traits: TopicTraits = {}) {
    this.#app = app;
    this.topic = topic;
    this.#traits = traits;
    this.#idOf = traits.idOf ?? ((message) => message.text());
  }

  /** Starts a consumer without a group. After a crash, it starts again at the oldest message. */
  async startConsumer(
    random: SimRandom,
    partitions: number,
    inspect: (message: ReceivedMessage) => void = () => {},
  ): Promise<void> {
    const app = this.#app;
    const name = `${this.topic}-consumer`;
    const activities = Array.from({ length: partitions }, (_, at) =>
      app.activity(`${name} in partition ${at}`, this.topic),
    );
    let id = name;
    await app.client(name, async ({ process }) => {
      const mq = await connect(app.cluster.endpoints, app.options(random));
      const consumer = mq.consumer(this.topic, { from: "earliest", onError: app.onError });
      this.#readers.delete(id);
      id = `${name}/${process.pid}`;
      void app.follow(this.topic, "DT_MQ_OFFSET_AHEAD", async () => {
        for await (const message of consumer) {
          inspect(message);
          this.onRead(id, message, this.#idOf(message));
          Object.assign(activities[message.partition] ?? {}, { servedMs: app.nowMs });
        }
      });
    });
  }

  /** Call it when the send begins. */
  onSent(
    producer: string,
    value: string,
    call: Call<Delivery>,
    facts: Omit<Send, "producer" | "call"> = { key: null },
  ): void {
    this.#sends.set(value.trim(), { producer, call, ...facts });
  }

  onAssigned(consumer: string, partition: number): void {
    this.#app.cluster.world.log(`${consumer} is assigned partition ${partition} of ${this.topic}`);
    this.#steps.push({ event: "give", consumer, partition: String(partition) });
    this.#firstReads.set(`${consumer}/${partition}`, null);
  }

  /** For a reader that processes a message at once. */
  onRead(consumer: string, position: Delivery, text: string, group?: string): void {
    this.onDelivered(consumer, position, text, group);
    this.onProcessed(group ?? consumer, text);
  }

  onProcessed(reader: string, text: string): void {
    this.#readers.set(reader, (this.#readers.get(reader) ?? new Set<string>()).add(text.trim()));
  }

  onDelivered(
    consumer: string,
    { partition, offset }: Delivery,
    text: string,
    group?: string,
  ): void {
    const app = this.#app;
    const { isKafka = false } = this.#traits;
    const [key, value] = [`${consumer}/${partition}`, text.trim()];
    const step = { consumer, partition: String(partition) };
    const next = this.#continuations.get(key);
    if (group !== undefined && (app.mayMeetLoss(this.topic) || app.mayMeetLoss(COORDINATOR))) {
      // A new history can move a group back without an assignment.
      this.#steps.push(
        isKafka && next === offset ? { ...step, event: "move", group } : { ...step, event: "give" },
      );
    } else if (group === undefined && app.mayMeetLoss(this.topic) && offset < (next ?? 0)) {
      this.#permitRepeat(consumer, partition, offset, value);
    }
    if (isKafka) {
      this.#permitEarlierFetch(consumer, partition, offset);
    }
    if (next !== undefined && next !== offset) {
      app.cluster.world.log(
        `${consumer} reads offset ${offset} of partition ${partition} instead of ${next}`,
      );
    }
    this.#continuations.set(key, offset + 1);
    this.#steps.push({
      event: "read",
      ...step,
      offset,
      value,
      timeMs: app.nowMs,
      ...(group !== undefined && { group }),
    });
  }

  async check(): Promise<string[]> {
    const { world, losses } = this.#app.cluster;
    const unreadable = await this.#readAll();
    if (unreadable.length > 0) {
      return unreadable;
    }
    const stored = this.#readers.get(FINAL_READER) ?? new Set();
    const final = new Map(
      this.#reads().flatMap((read) =>
        read.consumer === FINAL_READER ? [[positionOf(read), read.value]] : [],
      ),
    );
    const firstReadMs = new Map(
      this.#reads()
        .toReversed()
        .map(({ value, timeMs }) => [value, timeMs]),
    );
    const mayBeLost = (value: string): boolean => {
      const { call } = this.#sends.get(value) ?? {};
      // A send that has timed out can still be stored later, but not after its first read.
      const storedMs = call?.outcome === "unknown" ? (firstReadMs.get(value) ?? 0) : 0;
      return (
        call !== undefined &&
        losses.covers(this.topic, { ...call, endMs: Math.max(call.endMs, storedMs) })
      );
    };
    // A recovery can also keep the survivor's copy of a retried message, at another offset.
    const isLost = (value: string, position: string): boolean =>
      final.get(position) !== value && mayBeLost(value);
    // Compaction may remove any earlier message of a key before a reader gets to it.
    const due = new Map([...stored].map((value) => [this.#sends.get(value)?.key ?? value, value]));
    const skipped = await world.waitFor(READ_MS, () =>
      [...this.#readers].flatMap(([reader, values]) => {
        const missed = [...due.values()].filter((value) => !values.has(value));
        return missed.length === 0
          ? []
          : `${reader} skipped ${missed.length} messages of ${this.topic}, from ${missed[0]}`;
      }),
    );
    const sends = Array.from(this.#sends, ([value, { call, producer, ...facts }]): QueueEvent => {
      const position = call.result && !isLost(value, positionOf(call.result)) && call.result;
      return {
        ...facts,
        event: "send",
        // A failed send may still arrive after later ones.
        producer: position ? producer : value,
        value,
        outcome: position === false ? "unknown" : call.outcome,
        ...(position && { partition: String(position.partition), offset: position.offset }),
      };
    });
    /** By consumer and partition, the offset after a read of a lost history. */
    const afterLost = new Map<string, number>();
    const goesBack = ({ consumer, partition, offset }: ReadEvent, at: number): boolean =>
      this.#steps.some(
        (later, index) =>
          index > at &&
          later.event === "read" &&
          later.consumer === consumer &&
          later.partition === partition &&
          later.offset <= offset,
      );
    const kept = this.#steps.filter((step, at) => {
      if (step.event !== "read") {
        return !("value" in step && isLost(step.value, positionOf(step)));
      }
      // A later message of that history can have the same offset in the new one. The reader repeats it.
      const key = `${step.consumer}/${step.partition}`;
      const isLater =
        afterLost.get(key) === step.offset && mayBeLost(step.value) && goesBack(step, at);
      const isOfLost = isLater || isLost(step.value, positionOf(step));
      afterLost.set(key, isOfLost ? step.offset + 1 : -1);
      return !isOfLost;
    });
    const events = [...sends, ...kept];
    return [
      ...skipped,
      ...checkQueueHistory(
        this.#traits.isCompacted === true
          ? [{ event: "compact", partition: "0" }, ...events]
          : events,
      ),
    ];
  }

  /** kafkajs also delivers a fetch that it has sent before it rejoined, so it can read from its first offset twice. */
  #permitEarlierFetch(consumer: string, partition: number, offset: number): void {
    const key = `${consumer}/${partition}`;
    const first = this.#firstReads.get(key);
    if (first === null) {
      this.#firstReads.set(key, offset);
    } else if (first === offset) {
      this.#firstReads.delete(key);
      this.#steps.push({ event: "give", consumer, partition: String(partition) });
    }
  }

  /**
   * A consumer repeats the messages whose commit the survivor did not know of, at most once per recovery. The backup of a stopped cluster
   * can have such messages too, but a restore repeats only what was read after the backup.
   */
  #permitRepeat(consumer: string, partition: number, offset: number, value: string): void {
    const key = `${consumer}/${partition}`;
    const repeats = this.#repeats.get(key) ?? 0;
    const read = this.#reads().find((each) => each.consumer === consumer && each.value === value);
    if (read !== undefined && repeats < this.#app.cluster.losses.count(this.topic, read.timeMs)) {
      this.#repeats.set(key, repeats + 1);
      // The value removes this step too if a later recovery discards the message.
      this.#steps.push({ event: "move", consumer, partition: String(partition), offset, value });
    }
  }

  #reads(): Extract<Step, ReadEvent>[] {
    return this.#steps.filter((step) => step.event === "read");
  }

  /** Reads each partition to its end, and then from a few offsets and times. */
  async #readAll(): Promise<string[]> {
    const { cluster, onError } = this.#app;
    let problems = [`${FINAL_READER} cannot read ${this.topic}`];
    void cluster.program(async () => {
      const mq = await connect(cluster.endpoints, cluster.login("app"));
      const wrong: string[] = [];
      for (const [partition, { nextOffset }] of (await mq.describe(this.topic)).entries()) {
        const open = (from: "earliest" | { offset: number } | { timestampMs: number }) =>
          mq.consumer(this.topic, { from, partitions: [partition], onError });
        const all: ReceivedMessage[] = [];
        for await (const message of nextOffset > 0 ? open("earliest") : []) {
          this.onRead(FINAL_READER, message, this.#idOf(message));
          if (all.push(message) > 0 && message.offset >= nextOffset - 1) {
            break;
          }
        }
        if (all.length < nextOffset) {
          cluster.world.reach("compacted topic");
        }
        for (const [at, { offset, timestampMs }] of sample(
          cluster.world.random("seeks"),
          all,
          this.#traits.isCompacted === true ? 0 : 6,
        ).entries()) {
          const from = at % 2 === 0 ? { offset } : { timestampMs };
          const expected =
            at % 2 === 0 ? offset : all.find((each) => each.timestampMs >= timestampMs)?.offset;
          for await (const message of open(from)) {
            wrong.push(
              ...(message.offset === expected
                ? []
                : [
                    `a consumer from ${JSON.stringify(from)} starts at ${message.offset} instead of ${expected}`,
                  ]),
            );
            break;
          }
        }
      }
      problems = wrong;
    });
    return cluster.world.waitFor(READ_MS, () => problems);
  }
}
