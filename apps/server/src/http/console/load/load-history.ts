// Hot path while the console is on: `onAnswer`, per request. No closures, no promises.
import { KvCommand } from "@dt/kv";
import { MqCommand } from "@dt/mq";
import type { RaftServer } from "@dt/raft";
import type { IncomingRequest, Interceptor, Status } from "@dt/rpc";
import { LatencyHistogram } from "@dt/rpc/internal";
import { PartitionState } from "@dt/mq/internal";

type Groups = ReturnType<RaftServer["groups"]>;

/** Counts the messages of the partitions that this node leads. */
export class MessageCount {
  readonly #groups: () => Groups;
  /** Each replica's previous end offset. Includes followers, which may become leaders. */
  #ends = new Map<number, number>();

  constructor(groups: () => Groups) {
    this.#groups = groups;
  }

  /** Returns the count since the previous call. */
  take(): number {
    const before = this.#ends;
    this.#ends = new Map();
    let count = 0;
    for (const group of this.#groups()) {
      const { groupId, nodeId, stateMachine } = group;
      if (stateMachine instanceof PartitionState) {
        const { nextOffset } = stateMachine;
        this.#ends.set(groupId, nextOffset);
        if (group.leader()?.nodeId === nodeId) {
          count += nextOffset - (before.get(groupId) ?? nextOffset);
        }
      }
    }
    return count;
  }
}

/** The length of a slot, and the number of slots in an hour. */
export const SLOT_SECONDS = 5;
export const KEPT_SLOTS = 720;
const SESSION_CALL = 67;

export const LOAD_KINDS = ["reads", "writes", "produced"] as const;
export type LoadKind = (typeof LOAD_KINDS)[number];

/** Request counts of each kind, by the buckets of `LatencyHistogram`. */
export interface LoadSlot extends Readonly<Record<LoadKind, readonly number[]>> {
  /** In units of SLOT_SECONDS since the epoch, so that slots align across nodes. */
  readonly slot: number;
  /** One request may carry many messages. */
  readonly messages: number;
}

const {
  batchGet,
  batchPut,
  cas,
  delete: remove,
  get,
  joinedPuts,
  list,
  mkdir,
  put,
  range,
  txn,
} = KvCommand;
const COMMANDS: Readonly<Record<LoadKind, readonly number[]>> = {
  reads: [get, list, batchGet, range],
  writes: [put, remove, cas, batchPut, joinedPuts, mkdir, txn, SESSION_CALL],
  produced: [MqCommand.produce],
};
const KINDS: ReadonlyMap<number, LoadKind> = new Map(
  LOAD_KINDS.flatMap((kind) =>
    COMMANDS[kind].map((command): [number, LoadKind] => [command, kind]),
  ),
);

/** Records this node's load for the last hour, so that a page opened after an incident can show it. */
export class LoadHistory implements Interceptor {
  readonly #slots: LoadSlot[] = [];
  readonly #timer: NodeJS.Timeout;
  /** Returns the number of messages appended since the previous call. */
  countMessages: () => number = () => 0;
  #slot = currentSlot();
  #work = newWork();

  constructor() {
    this.#timer = setInterval(() => this.#turn(), 1000);
    this.#timer.unref();
  }

  onAnswer(
    { command }: IncomingRequest,
    _status: Status,
    _code: string | null,
    durationMs: number,
  ): void {
    const kind = KINDS.get(command);
    if (kind !== undefined) {
      this.#work[kind].record(durationMs / 1000);
    }
  }

  /**
   * Returns the completed, non-empty slots after `slot`. Returns all of them if the clock was set
   * back to before `slot`.
   */
  after(slot: number): LoadSlot[] {
    return this.#slots.filter((each) => each.slot > slot || slot > this.#slot);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #turn(): void {
    const slot = currentSlot();
    if (slot === this.#slot) {
      return;
    }
    const work = this.#work;
    const messages = this.countMessages();
    if (messages > 0 || LOAD_KINDS.some((kind) => work[kind].count > 0)) {
      const [reads, written, produced] = LOAD_KINDS.map((kind) => countsOf(work[kind]));
      this.#slots.push({
        slot: this.#slot,
        reads: reads ?? [],
        writes: written ?? [],
        produced: produced ?? [],
        messages,
      });
      this.#work = newWork();
    }
    this.#slot = slot;
    // After the clock was set back, drop the slots that are in the future.
    while ((this.#slots.at(-1)?.slot ?? 0) > slot) {
      this.#slots.pop();
    }
    while ((this.#slots[0]?.slot ?? slot) < slot - KEPT_SLOTS) {
      this.#slots.shift();
    }
  }
}

export function currentSlot(): number {
  return Math.floor(Date.now() / 1000 / SLOT_SECONDS);
}

function newWork(): Record<LoadKind, LatencyHistogram> {
  return {
    reads: new LatencyHistogram(),
    writes: new LatencyHistogram(),
    produced: new LatencyHistogram(),
  };
}

/** Returns non-cumulative bucket counts, or an empty array for an empty histogram. */
function countsOf(histogram: LatencyHistogram): number[] {
  const sums = histogram.count === 0 ? [] : histogram.cumulative();
  return sums.map((sum, at) => sum - (sums[at - 1] ?? 0));
}
