import {
  RaftError,
  type Freshness,
  type Proposal,
  type RaftFault,
  type ReadWaiter,
} from "@dt/raft";
import type { GroupHandle } from "../src/server/group-handle.ts";
import { KvStateMachine, type KvResult } from "../src/state-machine.ts";

interface HeldWrite {
  readonly bizType: number;
  readonly payload: Buffer;
  readonly proposal: Proposal<KvResult>;
}

/** A group that the test controls. Writes and reads wait for `commit` and `confirm`, or fail with `rejectAll`. */
export class HeldGroup implements GroupHandle {
  readonly stateMachine: KvStateMachine;
  /** Whether reads can be served immediately. */
  hasLease = true;
  #fault: RaftFault | null = null;
  #writes: HeldWrite[] = [];
  #reads: ReadWaiter[] = [];
  #index = 0;
  #arrived: (() => void)[] = [];

  constructor(stateMachine: KvStateMachine = new KvStateMachine()) {
    this.stateMachine = stateMachine;
  }

  get heldCount(): number {
    return this.#writes.length + this.#reads.length;
  }

  /** Rejects all held and future calls with this fault. */
  rejectAll(fault: RaftFault): void {
    this.#fault = fault;
    for (const { proposal } of this.#writes.splice(0)) {
      proposal.fail(new RaftError(fault));
    }
    for (const waiter of this.#reads.splice(0)) {
      waiter.fail(new RaftError(fault));
    }
  }

  /** Resolves when this many writes and reads are held. */
  async holds(count: number): Promise<void> {
    while (this.heldCount < count) {
      await new Promise<void>((resolve) => {
        this.#arrived.push(resolve);
      });
    }
  }

  /** Applies the held writes and completes them. */
  commit(): void {
    this.commitIn(0, 0);
  }

  /** Like `commit`, with the given feature level and term. */
  commitIn(level: number, term: number): void {
    for (const { bizType, payload, proposal } of this.#writes.splice(0)) {
      const { length } = payload;
      const result = this.stateMachine.apply(bizType, payload, 0, length, 1000, level, term);
      proposal.succeed(result, ++this.#index);
    }
  }

  freshness(): Freshness {
    return { appliedIndex: this.#index, ageMs: this.hasLease ? 0 : Infinity };
  }

  /** Releases the held reads. */
  confirm(): void {
    for (const waiter of this.#reads.splice(0)) {
      waiter.ready();
    }
  }

  propose(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<KvResult>,
  ): void {
    if (this.#fault !== null) {
      proposal.fail(new RaftError(this.#fault));
      return;
    }
    this.#writes.push({ bizType, payload: Buffer.from(payload.subarray(start, end)), proposal });
    this.#notify();
  }

  canReadNow(): boolean {
    return this.hasLease;
  }

  read(waiter: ReadWaiter): void {
    if (this.#fault !== null) {
      waiter.fail(new RaftError(this.#fault));
      return;
    }
    this.#reads.push(waiter);
    this.#notify();
  }

  #notify(): void {
    for (const resolve of this.#arrived.splice(0)) {
      resolve();
    }
  }
}
