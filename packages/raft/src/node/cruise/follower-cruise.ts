// Hot path: per bundled batch. Bench: dt bench groups. No closures, no promises.
import type { NodeId } from "../../core/message.ts";
import type { ItemCursor } from "../../entry/bundle.ts";
import type { StateMachine } from "../state-machine.ts";
import { Cruise, CRUISE_BYTES, type CruisingMember, MAX_ITEM_BYTES } from "./cruise.ts";
import type { ItemTaker } from "./cruising-groups.ts";

/** The leader ends its cruise first, and says so with a heartbeat. */
const MAX_BYTES = 2 * CRUISE_BYTES;
const MAX_FILL = 0.8;
/** What is committed is applied as often, in heartbeat intervals: many entries at a time cost less. */
const APPLY_INTERVALS = 3;

type Heeded = Pick<StateMachine, "isAwaited" | "lacksSpace">;

/** The leader has to hear something of it that only answers to appends and heartbeats tell. */
export function needsLeader({ isAwaited, lacksSpace }: Heeded): boolean {
  return isAwaited === true || lacksSpace === true;
}

/** Takes what continues the log, and applies what is committed now and then. */
export class FollowerCruise extends Cruise implements ItemTaker {
  readonly #leaderId: NodeId;
  readonly #stateMachine: Heeded;
  #lookMs = 0;
  /** Of `batches`. */
  #appliedCount = 0;
  /** When this is committed, there is something to apply. */
  #dueIndex = Number.MAX_SAFE_INTEGER;

  constructor(member: CruisingMember, stateMachine: Heeded, nowMs: number) {
    super(member, nowMs);
    this.#leaderId = member.core.leaderId;
    this.#stateMachine = stateMachine;
    this.#lookMs = nowMs + APPLY_INTERVALS * member.options.heartbeatMs;
  }

  takeItem(from: NodeId, item: ItemCursor, nowMs: number): boolean {
    const isOfLeader =
      from === this.#leaderId && item.term === this.term && item.incarnation === this.incarnation;
    const isNext = item.firstIndex === this.lastIndex + 1 && item.prevChain === this.lastChain;
    if (!isOfLeader || !isNext || item.end - item.start > MAX_ITEM_BYTES) {
      return false;
    }
    this.commitIndex = Math.max(this.commitIndex, item.commitIndex);
    const isLookDue = nowMs >= this.#lookMs;
    if (isLookDue) {
      this.#lookMs = nowMs + APPLY_INTERVALS * this.member.options.heartbeatMs;
      this.cut();
    }
    this.gather(item.buf, item.start, item.end, item.lastIndex, item.chain);
    this.items++;
    this.activeMs = nowMs;
    if (isLookDue || this.commitIndex >= this.#dueIndex) {
      this.#apply();
    }
    if (this.isOn && this.bytes > MAX_BYTES) {
      this.member.endCruise();
    }
    return true;
  }

  dueMs(nowMs: number, fill: number): number {
    const isOver = fill >= MAX_FILL || needsLeader(this.#stateMachine);
    return isOver ? nowMs : this.activeMs + this.member.options.electionTimeoutMinMs;
  }

  #apply(): void {
    let batch = this.batches[this.#appliedCount];
    while (this.isOn && batch !== undefined && batch.lastIndex <= this.commitIndex) {
      this.apply(batch.bytes, 0, batch.bytes.length, batch);
      batch = this.batches[++this.#appliedCount];
    }
    this.#dueIndex = batch?.lastIndex ?? Number.MAX_SAFE_INTEGER;
  }
}
