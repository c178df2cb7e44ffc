import { type Input, InputKind } from "../../src/core/input.ts";
import { Role } from "../../src/core/output.ts";
import type { RaftCore } from "../../src/core/raft-core.ts";
import { BatchBuilder } from "../../src/entry/batch-builder.ts";
import type { EntryBatch } from "../../src/entry/entry-batch.ts";
import { EntryType } from "../../src/entry/record.ts";
import type { ClientCall, ClientHistory } from "../check/client-history.ts";
import type { ApplyLoop } from "./apply-loop.ts";
import type { PendingCalls } from "./pending-calls.ts";
import { encodeCommand } from "./register-machine.ts";
import type { SimMachine } from "./sim-machine.ts";
import type { SimRandom } from "./runtime/sim-random.ts";

/** A batch and its calls, one per entry. */
export interface SealedWrites {
  readonly batch: EntryBatch;
  readonly calls: readonly ClientCall[];
}

interface CallHost {
  readonly core: RaftCore;
  readonly pendingCalls: PendingCalls;
  readonly applier: ApplyLoop;
  step(input: Input): void;
}

/** Turns client calls into proposals and reads of the core, as a host does. */
export class CallHandler {
  readonly #process: CallHost;
  readonly #node: SimMachine;
  readonly #history: ClientHistory;
  readonly #random: SimRandom;

  constructor(process: CallHost, node: SimMachine, history: ClientHistory, random: SimRandom) {
    this.#process = process;
    this.#node = node;
    this.#history = history;
    this.#random = random;
  }

  /** Handles calls of one kind that arrived together. */
  accept(calls: readonly ClientCall[]): void {
    if (calls[0]?.kind === "read") {
      this.#read(calls);
    } else {
      this.#write(calls);
    }
  }

  /** Seals the writes as entries that continue the current log. */
  seal(calls: readonly ClientCall[]): SealedWrites[] {
    const builder = new BatchBuilder(4096);
    for (const call of calls) {
      const payload = encodeCommand(call, call.payloadBytes);
      builder.add(EntryType.normal, 1, payload, 0, payload.length);
    }
    const { lastIndex, term, lastChain } = this.#process.core;
    const wallMs = this.#node.clock.wallMs();
    let done = 0;
    return builder.seal(lastIndex + 1, term, wallMs, lastChain).map((batch) => {
      const from = done;
      done += batch.lastIndex - batch.firstIndex + 1;
      return { batch, calls: calls.slice(from, done) };
    });
  }

  /** Proposes sealed writes unchanged. */
  offer(sealed: readonly SealedWrites[]): void {
    for (const { batch, calls } of sealed) {
      this.#process.pendingCalls.addWrites(batch, calls);
      this.#process.step({ kind: InputKind.propose, batch });
    }
  }

  #write(calls: readonly ClientCall[]): void {
    const leads = this.#process.core.role === Role.leader;
    if (leads || this.#random.chance(this.#node.host.blindRate)) {
      this.offer(this.seal(calls));
      return;
    }
    for (const call of calls) {
      this.#history.refuse(call);
    }
  }

  #read(calls: readonly ClientCall[]): void {
    const { core, pendingCalls, applier } = this.#process;
    const { machine } = applier;
    const { host, clock, counts } = this.#node;
    const hasLease = core.isReadable && clock.nowMs() < core.leaseUntilMs();
    if (host.useLease && hasLease && machine.appliedIndex >= core.commitIndex) {
      counts.leaseReads += calls.length;
      pendingCalls.serveNow(calls, machine);
      return;
    }
    const rounds = host.shareReads ? [calls] : calls.map((call) => [call]);
    for (const round of rounds) {
      const token = pendingCalls.addRead(round);
      this.#process.step({ kind: InputKind.read, token, mayAskLeader: host.askLeader });
    }
  }
}
