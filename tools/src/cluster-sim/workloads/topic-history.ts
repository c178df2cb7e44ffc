import { connect } from "@dt/mq";
import { checkQueueHistory } from "../../queue-histories/check-queue-history.ts";
import type {
  GiveEvent,
  MoveEvent,
  QueueEvent,
  ReadEvent,
} from "../../queue-histories/queue-event.ts";
import { COORDINATOR } from "../cluster/groups.ts";
import type { Application, Call } from "./application.ts";

const READ_MS = 60_000;
const FINAL_READER = "a new consumer";

interface Position {
  readonly partition: number;
  readonly offset: number;
}

/** What the producers and readers of a topic have observed. Every reader must get every stored message. */
export class TopicHistory {
  readonly #app: Application;
  readonly #topic: string;
  readonly #sends = new Map<string, Call<Position> & { producer: string }>();
  readonly #steps: (ReadEvent | GiveEvent | MoveEvent | (MoveEvent & { value: string }))[] = [];
  /** By reader and partition, the first unread offset. The story shows when a reader passes it. */
  readonly #positions = new Map<string, number>();
  /** By consumer or group, the values that it has read. */
  readonly #readers = new Map<string, Set<string>>();

  /** By consumer and partition, how often it has moved back to a message that it had read. */
  readonly #repeats = new Map<string, number>();

  /** By consumer and partition, the offset after its last read. Null unless `isKafka`. */
  readonly #continuations: Map<string, number> | null;

  /** By consumer and partition, the first offset since its last assignment, until `#permitEarlierFetch` has used it. */
  readonly #firstReads = new Map<string, number | null>();

  /** With `isKafka`, a member may read at its old position in a new history until it rejoins. Its group must still read every message. */
  constructor(app: Application, topic: string, isKafka: boolean = false) {
    this.#continuations = isKafka ? new Map() : null;
    this.#app = app;
    this.#topic = topic;
  }

  onSent(producer: string, value: string, call: Call<Position>): void {
    // A failed send may still arrive after later ones.
    this.#sends.set(value.trim(), { ...call, producer: call.outcome === "ok" ? producer : value });
  }

  onAssigned(consumer: string, partition: number): void {
    this.#app.cluster.world.log(`${consumer} is assigned partition ${partition} of ${this.#topic}`);
    this.#steps.push({ event: "give", consumer, partition: String(partition) });
    this.#firstReads.set(`${consumer}/${partition}`, null);
  }

  onRead(consumer: string, { partition, offset }: Position, text: string, group?: string): void {
    const [reader, value] = [group ?? consumer, text.trim()];
    const { losses, world } = this.#app.cluster;
    if (group !== undefined && (losses.covers(this.#topic) || losses.covers(COORDINATOR))) {
      const step = { consumer, partition: String(partition) };
      // A new history can move a group back without an assignment.
      this.#steps.push(
        this.#continuations?.get(`${consumer}/${partition}`) === offset
          ? { ...step, event: "move", group }
          : { ...step, event: "give" },
      );
    }
    if (group === undefined && losses.covers(this.#topic)) {
      this.#permitRepeat(consumer, partition, offset, value);
    }
    if (this.#continuations !== null) {
      this.#permitEarlierFetch(consumer, partition, offset);
    }
    this.#continuations?.set(`${consumer}/${partition}`, offset + 1);
    const expected = this.#positions.get(`${reader}/${partition}`) ?? 0;
    this.#positions.set(`${reader}/${partition}`, Math.max(expected, offset + 1));
    if (offset > expected) {
      world.tell(
        `${consumer} reads offset ${offset} of partition ${partition} instead of ${expected}`,
      );
    }
    this.#steps.push({
      event: "read",
      consumer,
      partition: String(partition),
      offset,
      value,
      ...(group !== undefined && { group }),
    });
    this.#readers.set(reader, (this.#readers.get(reader) ?? new Set<string>()).add(value));
  }

  async check(): Promise<string[]> {
    const { world, losses } = this.#app.cluster;
    const unreadable = await this.#readAll();
    if (unreadable.length > 0) {
      return unreadable;
    }
    const stored = this.#readers.get(FINAL_READER) ?? new Set();
    const skipped = await world.waitFor(READ_MS, () =>
      [...this.#readers].flatMap(([reader, values]) => {
        const missed = [...stored].filter((value) => !values.has(value));
        return missed.length === 0
          ? []
          : `${reader} skipped ${missed.length} messages of ${this.#topic}, from ${missed[0]}`;
      }),
    );
    const discarded = new Set(
      [...this.#sends].flatMap(([value, call]) =>
        !stored.has(value) && losses.covers(this.#topic, call) ? value : [],
      ),
    );
    const sends = Array.from(this.#sends, ([value, { producer, outcome, result }]): QueueEvent => ({
      event: "send",
      producer,
      value,
      key: null,
      outcome,
      ...(result && { partition: String(result.partition), offset: result.offset }),
    }));
    return [
      ...skipped,
      ...checkQueueHistory(
        [...sends, ...this.#steps].filter(
          (each) => !("value" in each && discarded.has(each.value)),
        ),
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

  /** A consumer repeats the messages whose commit the survivor did not know of, at most once per recovery. */
  #permitRepeat(consumer: string, partition: number, offset: number, value: string): void {
    const key = `${consumer}/${partition}`;
    const { losses, world } = this.#app.cluster;
    const repeats = this.#repeats.get(key) ?? 0;
    const last = this.#steps.findLast(
      (step) =>
        step.event === "read" && step.consumer === consumer && step.partition === String(partition),
    );
    const isBack = last?.event === "read" && offset <= last.offset;
    if (isBack && this.#readers.get(consumer)?.has(value) && repeats < losses.count(this.#topic)) {
      world.tell(
        `${consumer} moves back ${last.offset + 1 - offset} messages in partition ${partition}`,
      );
      this.#repeats.set(key, repeats + 1);
      // The value removes this step too if a later recovery discards the message.
      this.#steps.push({ event: "move", consumer, partition: String(partition), offset, value });
    }
  }

  async #readAll(): Promise<string[]> {
    const { cluster, onError } = this.#app;
    let left = Infinity;
    void cluster.program(async () => {
      const mq = await connect(cluster.endpoints, cluster.login("app"));
      left = (await mq.describe(this.#topic)).reduce((sum, { nextOffset }) => sum + nextOffset, 0);
      for await (const message of mq.consumer(this.#topic, { from: "earliest", onError })) {
        this.onRead(FINAL_READER, message, message.text());
        left--;
      }
    });
    return cluster.world.waitFor(READ_MS, () =>
      left > 0 ? [`${FINAL_READER} cannot read ${left} messages of ${this.#topic}`] : [],
    );
  }
}
