// Hot path: per message. Bench: apps/bench mq.
import type { AssignedPartition } from "./assigned-partition.ts";
import type { ReceivedMessage } from "./received-message.ts";

/** A lane reads no further while this many messages wait for earlier ones with the same key. */
const MAX_WAITING = 1000;
/** The limit of the fetch responses that only waiting messages keep in memory. */
const MAX_WAITING_RUNS = 16;

/** A message that is running, or that waits for an earlier one with the same key. */
export interface Task {
  readonly message: ReceivedMessage;
  readonly key: string | null;
  /** Counts the unfinished messages that were fetched with this one. */
  readonly run: { left: number };
  /** The next message with the same key. */
  next: Task | null;
}

/** The messages of one partition that a concurrent run holds. It orders them by key and advances `doneOffset`. */
export class PartitionLane {
  readonly part: AssignedPartition;
  /** The number of running handlers. */
  running = 0;
  /** No message can start until a handler ends or more messages arrive. */
  isBlocked = false;
  /** The partition cannot be read further. The messages before that point are still handled. */
  failure: { readonly error: unknown } | null = null;
  readonly #take: (part: AssignedPartition) => readonly ReceivedMessage[];
  readonly #era: number;
  #isOver = false;
  #messages: readonly ReceivedMessage[] = [];
  #next = 0;
  #run = { left: 0 };
  #runCount = 0;
  /** In offset order. */
  readonly #unfinished = new Set<Task>();
  readonly #lastByKey = new Map<string, Task>();
  /** The tasks whose predecessor has finished. */
  readonly #unblocked: Task[] = [];

  constructor(
    part: AssignedPartition,
    take: (part: AssignedPartition) => readonly ReceivedMessage[],
  ) {
    this.part = part;
    this.#take = take;
    this.#era = part.era;
    this.#refill();
  }

  /** True after a revocation or a seek. It stays true, so that the remaining messages are redelivered in order. */
  get isOver(): boolean {
    this.#isOver ||= this.part.isRevoked || this.part.era !== this.#era;
    return this.#isOver;
  }

  /** Returns the oldest message that may run now, or null. */
  start(): Task | null {
    let task = this.isOver ? null : (this.#unblocked.shift() ?? null);
    while (task === null && this.#hasNext()) {
      task = this.#admit(this.#messages[this.#next++] as ReceivedMessage);
    }
    this.isBlocked = task === null;
    return task;
  }

  /** Records that the handler of `task` has succeeded. */
  finish(task: Task): void {
    this.#unfinished.delete(task);
    if (task.next !== null) {
      this.#unblocked.push(task.next);
    } else if (task.key !== null) {
      this.#lastByKey.delete(task.key);
    }
    if (--task.run.left === 0) {
      this.#runCount--;
    }
    this.isBlocked = false;
    this.#advance();
  }

  #advance(): void {
    const { part } = this;
    if (part.era === this.#era) {
      const oldest = this.#unfinished.values().next().value?.message ?? this.#messages[this.#next];
      part.doneOffset = oldest?.offset ?? part.offset;
    }
  }

  #hasNext(): boolean {
    // A lane without handlers ends with its messages, so that the other partitions get their turn.
    while (this.#next === this.#messages.length && this.running > 0 && this.#canRefill()) {
      this.#refill();
    }
    return this.#next < this.#messages.length && this.#hasRoom();
  }

  #hasRoom(): boolean {
    return !this.isOver && this.#unfinished.size - this.running < MAX_WAITING;
  }

  #canRefill(): boolean {
    return (
      this.part.isReady &&
      !this.part.isPaused &&
      this.failure === null &&
      this.#hasRoom() &&
      this.#runCount - this.running < MAX_WAITING_RUNS
    );
  }

  #refill(): void {
    try {
      this.#messages = this.#take(this.part);
    } catch (error) {
      this.failure = { error };
      return;
    }
    this.#next = 0;
    this.#run = { left: this.#messages.length };
    this.#runCount += Math.sign(this.#messages.length);
    this.#advance();
  }

  /** Returns null if the message must wait for its key. */
  #admit(message: ReceivedMessage): Task | null {
    const key = message.key?.toString("latin1") ?? null;
    const task: Task = { message, key, run: this.#run, next: null };
    this.#unfinished.add(task);
    if (key === null) {
      return task;
    }
    const before = this.#lastByKey.get(key);
    this.#lastByKey.set(key, task);
    if (before === undefined) {
      return task;
    }
    before.next = task;
    return null;
  }
}
