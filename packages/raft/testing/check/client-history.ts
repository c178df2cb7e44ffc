import type { NodeId } from "../../src/core/message.ts";
import type { EventQueue } from "../sim/runtime/event-queue.ts";
import type { RegisterCommand } from "../sim/register-machine.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import type { SimTrace } from "../sim/runtime/sim-trace.ts";

/**
 * The outcome of a call. "refused": it definitely had no effect and never will. "unknown": a write
 * that may still take effect, or a read without a response.
 */
export type CallOutcome = "pending" | "ok" | "refused" | "unknown";

/** One client request, from invocation to completion. */
export interface ClientCall {
  readonly kind: "write" | "read";
  /** Unique within the run. A write uses it as its value. */
  readonly id: number;
  readonly client: number;
  readonly key: number;
  readonly nodeId: NodeId;
  readonly payloadBytes: number;
  readonly invokedAtMs: number;
  /** The highest index that any client knew to be committed when this call started. */
  readonly floorIndex: number;
  outcome: CallOutcome;
  settledAtMs: number;
  /** Write: the entry's index. Read: the index of the state that was read. */
  index: number;
  /** Read: the id that it returned; 0 = none. */
  value: number;
  /** Called once when the call completes. */
  onSettled: ((call: ClientCall) => void) | null;
}

/**
 * Records all client calls and checks the rules that need no search: an acknowledged write stays at
 * its index, a rejected write is never applied, no write is applied twice, and a read reflects
 * every call that completed before it started.
 */
export class ClientHistory {
  readonly calls: ClientCall[] = [];
  readonly #queue: EventQueue;
  readonly #trace: SimTrace;
  /** Index of the entry of each applied write. */
  readonly #appliedAt = new Map<number, number>();
  readonly #rejected = new Set<number>();
  #floorIndex = 0;

  constructor(queue: EventQueue, trace: SimTrace) {
    this.#queue = queue;
    this.#trace = trace;
  }

  invoke(
    kind: ClientCall["kind"],
    nodeId: NodeId,
    client: number,
    key: number,
    payloadBytes: number,
  ): ClientCall {
    const call: ClientCall = {
      kind,
      id: this.calls.length + 1,
      client,
      key,
      nodeId,
      payloadBytes,
      invokedAtMs: this.#queue.nowMs,
      floorIndex: this.#floorIndex,
      outcome: "pending",
      settledAtMs: Infinity,
      index: 0,
      value: 0,
      onSettled: null,
    };
    this.calls.push(call);
    this.#trace.add(this.#queue.nowMs, `call ${call.id} ${kind} k${key} at n${nodeId}`);
    return call;
  }

  /** The highest index that any client knows to be committed. */
  get floorIndex(): number {
    return this.#floorIndex;
  }

  /** Returns the index at which a write was applied; 0 = not applied. */
  appliedIndexOf(id: number): number {
    return this.#appliedAt.get(id) ?? 0;
  }

  /** Records that a write was committed at `index`, or that a read returned `value` from the state at `index`. */
  succeed(call: ClientCall, index: number, value: number): void {
    call.index = index;
    call.value = value;
    if (call.kind === "write") {
      ensure(
        this.#appliedAt.get(call.id) === index,
        "history",
        () =>
          `write ${call.id} is acknowledged at ${index} but was applied at ` +
          `${String(this.#appliedAt.get(call.id))}`,
      );
    } else {
      ensure(
        index >= call.floorIndex,
        "I11",
        () =>
          `read ${call.id} at node ${call.nodeId} saw the state at ${index}, but a client had seen ` +
          `index ${call.floorIndex} before the read started`,
      );
    }
    this.#floorIndex = Math.max(this.#floorIndex, index);
    this.#settle(call, "ok");
  }

  refuse(call: ClientCall): void {
    ensure(
      !this.#appliedAt.has(call.id),
      "history",
      () => `write ${call.id} was rejected but applied at ${String(this.#appliedAt.get(call.id))}`,
    );
    if (call.kind === "write") {
      this.#rejected.add(call.id);
    }
    this.#settle(call, "refused");
  }

  /** Records that the outcome of the call is unknown. */
  lose(call: ClientCall): void {
    this.#settle(call, "unknown");
  }

  /** Records that a node applied the write. Called for every node. */
  noteApplied(command: RegisterCommand, index: number): void {
    const earlier = this.#appliedAt.get(command.id);
    ensure(
      earlier === undefined || earlier === index,
      "I12",
      () => `write ${command.id} is applied at ${index} and at ${String(earlier)}`,
    );
    ensure(
      !this.#rejected.has(command.id),
      "history",
      () => `write ${command.id} was rejected but applied at ${index}`,
    );
    this.#appliedAt.set(command.id, index);
  }

  #settle(call: ClientCall, outcome: CallOutcome): void {
    ensure(call.outcome === "pending", "history", () => `call ${call.id} completed twice`);
    call.outcome = outcome;
    call.settledAtMs = this.#queue.nowMs;
    this.#trace.add(this.#queue.nowMs, `call ${call.id} ${outcome} ${call.index} ${call.value}`);
    call.onSettled?.(call);
  }
}
