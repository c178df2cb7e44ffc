import { singleEntry } from "../../entry/batch-builder.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType } from "../../entry/record.ts";
import { stored, Torn } from "./explored-disk.test.kit.ts";
import { describeMessage, isReply } from "./explored-message.test.kit.ts";
import { nameOf } from "./explored-name.test.kit.ts";
import {
  describeState,
  FIRST_STATE,
  type SentCall,
  stateAfter,
} from "./explored-record.test.kit.ts";
import { type ExploredNode, nodeOf, startCore } from "./explored-node.test.kit.ts";
import {
  check,
  checkDurable,
  checkLogMatching,
  type CommittedEntry,
  committedWith,
} from "./explored-promises.test.kit.ts";
import { type Input, InputKind } from "../input.ts";
import type { Message, NodeId } from "../message.ts";
import { Role } from "../output.ts";
import type { WitnessRecord, WitnessState } from "../witness/witness-record.ts";

const NO_PAYLOAD = Buffer.alloc(0);

/** The remaining number of each action. */
export interface Budget {
  /** Nodes that may tick, once for each time they are listed. */
  readonly ticks: readonly NodeId[];
  readonly proposals: number;
  readonly duplicates: number;
  readonly crashes: number;
  /** Lost responses of the witness store. */
  readonly lostResponses?: number;
}

export type Action =
  | { readonly kind: "tick" | "propose" | "persist"; readonly node: ExploredNode }
  | { readonly kind: "crash"; readonly node: ExploredNode; readonly torn: Torn }
  | { readonly kind: "deliver" | "duplicate"; readonly key: number; readonly message: Message }
  /** `serve` executes a call. `lose` loses its response, whether or not the call is executed later. */
  | { readonly kind: "serve" | "lose"; readonly key: number; readonly sent: SentCall };

interface WorldParts {
  readonly nodes: readonly ExploredNode[];
  readonly messages: ReadonlyMap<number, Message>;
  readonly budget: Budget;
  /** Null without a witness. */
  readonly record: WitnessState | null;
  readonly calls: ReadonlyMap<number, SentCall>;
  /** The leader of each term. */
  readonly leaders: ReadonlyMap<number, NodeId>;
  /** Every entry that was ever committed anywhere, from index 1. */
  readonly committed: readonly CommittedEntry[];
}

/**
 * One state of three nodes (or two and a witness), their disks and the messages in flight. Immutable:
 * `after` shares unchanged parts. Messages may be delivered in any order, or never.
 */
export class ExploredWorld {
  readonly #parts: WorldParts;

  private constructor(parts: WorldParts) {
    this.#parts = parts;
  }

  /** Nodes 1, 2, ... with these logs on disk, in these terms. */
  static of(
    setup: readonly { log: EntryBatch[]; term: number; vote?: NodeId }[],
    budget: Budget,
  ): ExploredWorld {
    // Two nodes get a witness as their third voter.
    const starts = setup.length === 2 ? 1 : 0;
    const nodes = setup.map(({ log, term, vote = 0 }, at) => {
      const disk = { hardState: { term, vote, commitIndex: 0 }, log };
      return nodeOf(startCore(at + 1, disk, starts), disk, [], starts);
    });
    const nothing = { messages: new Map(), calls: new Map(), leaders: new Map(), committed: [] };
    const record = starts > 0 ? FIRST_STATE : null;
    return new ExploredWorld({ nodes, budget, record, ...nothing });
  }

  /** Returns a copy with a different witness record. */
  withRecord(record: WitnessRecord): ExploredWorld {
    return this.#with({ record: { record, version: 1 } });
  }

  get leaderCount(): number {
    return this.#parts.leaders.size;
  }

  get committedCount(): number {
    return this.#parts.committed.length;
  }

  actions(): Action[] {
    const { nodes, messages, budget, calls } = this.#parts;
    const actions: Action[] = [];
    for (const [key, sent] of calls) {
      actions.push({ kind: "serve", key, sent });
      if (sent.isAwaited && (budget.lostResponses ?? 0) > 0) {
        actions.push({ kind: "lose", key, sent });
      }
    }
    for (const node of nodes) {
      if (budget.ticks.includes(node.core.id)) {
        actions.push({ kind: "tick", node });
      }
      if (budget.proposals > 0 && node.core.role === Role.leader) {
        actions.push({ kind: "propose", node });
      }
      if (node.pending.length > 0) {
        actions.push({ kind: "persist", node });
      }
      if (budget.crashes > 0) {
        for (const torn of node.pending.length > 0 ? Object.values(Torn) : [Torn.nothing]) {
          actions.push({ kind: "crash", node, torn });
        }
      }
    }
    for (const [key, message] of messages) {
      actions.push({ kind: "deliver", key, message });
      if (budget.duplicates > 0) {
        actions.push({ kind: "duplicate", key, message });
      }
    }
    return actions;
  }

  /** Returns the state after `action`, or null if nothing relevant changed. Throws if a safety property is violated. */
  after(action: Action): ExploredWorld | null {
    const { budget } = this.#parts;
    switch (action.kind) {
      case "tick": {
        const ticks = budget.ticks.toSpliced(budget.ticks.indexOf(action.node.core.id), 1);
        return this.#spend({ ticks }).#step(action.node, { kind: InputKind.tick });
      }
      case "propose":
        return this.#spend({ proposals: budget.proposals - 1 }).#propose(action.node);
      case "persist":
        return this.#persist(action.node);
      case "crash":
        return this.#spend({ crashes: budget.crashes - 1 }).#crash(action.node, action.torn);
      case "deliver":
        return this.#deliver(action.key, action.message, false);
      case "duplicate": {
        const world = this.#spend({ duplicates: budget.duplicates - 1 });
        return world.#deliver(action.key, action.message, true);
      }
      case "serve":
        return this.#serve(action.key, action.sent);
      case "lose":
        return this.#spend({ lostResponses: (budget.lostResponses ?? 0) - 1 }).#lose(
          action.key,
          action.sent,
        );
    }
  }

  /** Equal states have equal digests. */
  digest(): string {
    const { nodes, messages, budget, leaders, committed, record, calls } = this.#parts;
    const parts = nodes.map((node) => node.name);
    parts.push(nameOf(describeState(record)), ...[...calls.keys()].toSorted((a, b) => a - b), -1);
    parts.push(budget.lostResponses ?? 0);
    parts.push(...[...messages.keys()].toSorted((a, b) => a - b), -1, ...budget.ticks, -1);
    parts.push(budget.proposals, budget.duplicates, budget.crashes);
    for (const [term, leader] of leaders) {
      parts.push(term, leader);
    }
    for (const { term, inTerm } of committed) {
      parts.push(-term, -inTerm);
    }
    return parts.join(" ");
  }

  #with(changed: Partial<WorldParts>): ExploredWorld {
    return new ExploredWorld({ ...this.#parts, ...changed });
  }

  #spend(spent: Partial<Budget>): ExploredWorld {
    return this.#with({ budget: { ...this.#parts.budget, ...spent } });
  }

  #withNode(node: ExploredNode): ExploredWorld {
    return this.#with({ nodes: this.#parts.nodes.with(node.core.id - 1, node) });
  }

  #propose(node: ExploredNode): ExploredWorld {
    const { lastIndex, term, lastChain } = node.core;
    const batch = singleEntry(EntryType.normal, NO_PAYLOAD, lastIndex + 1, term, 0, lastChain);
    return this.#step(node, { kind: InputKind.propose, batch });
  }

  #serve(key: number, { from, call, isAwaited }: SentCall): ExploredWorld | null {
    const { nodes, record } = this.#parts;
    const calls = new Map(this.#parts.calls);
    calls.delete(key);
    if (record === null) {
      throw new Error("only a world with a witness has calls");
    }
    const state = stateAfter(record, call);
    const world = this.#with({ calls, record: state });
    const node = nodes.find(({ core }) => core.id === from);
    if (!isAwaited || node === undefined) {
      return world;
    }
    const { witness, number } = call;
    const answer = { witness, number, state, isSwapped: state !== record };
    return world.#step(node, { kind: InputKind.witness, answer });
  }

  #lose(key: number, sent: SentCall): ExploredWorld | null {
    const calls = new Map(this.#parts.calls);
    calls.delete(key);
    if (sent.call.swap !== null) {
      const late = { ...sent, isAwaited: false };
      calls.set(nameOf(describeState(late)), late);
    }
    const node = this.#parts.nodes.find(({ core }) => core.id === sent.from);
    if (node === undefined) {
      return null;
    }
    const { witness, number } = sent.call;
    const answer = { witness, number, state: null, isSwapped: false };
    return this.#with({ calls }).#step(node, { kind: InputKind.witness, answer });
  }

  #persist({ core, disk, pending, starts }: ExploredNode): ExploredWorld {
    const [write, ...rest] = pending;
    if (write === undefined) {
      throw new Error("nothing is pending");
    }
    const node = nodeOf(core, stored(disk, write, Torn.all), rest, starts);
    return this.#withNode(node).#step(node, { kind: InputKind.persisted, io: write.io });
  }

  #crash({ core, disk, pending, starts }: ExploredNode, torn: Torn): ExploredWorld {
    const [write] = pending;
    const left = write === undefined ? disk : stored(disk, write, torn);
    // A group that fails without a process crash is reopened with the same start count.
    const next = starts > 0 && torn !== Torn.all ? starts + 1 : starts;
    const node = nodeOf(startCore(core.id, left, next), left, [], next);
    const calls = new Map<number, SentCall>();
    for (const [key, sent] of this.#parts.calls) {
      if (sent.from !== core.id) {
        calls.set(key, sent);
      } else if (sent.call.swap !== null) {
        const late = { ...sent, isAwaited: false };
        calls.set(nameOf(describeState(late)), late);
      }
    }
    return this.#with({ calls }).#withNode(node).#checked(node);
  }

  #deliver(key: number, message: Message, keep: boolean): ExploredWorld | null {
    const messages = new Map(this.#parts.messages);
    if (!keep) {
      messages.delete(key);
    }
    const before = this.#parts.nodes.find(({ core }) => core.id === message.to);
    if (before === undefined) {
      throw new Error("messages go to nodes of the world");
    }
    const world = this.#with({ messages });
    const after = world.#step(before, { kind: InputKind.message, message });
    const isUnchanged = after.#parts.nodes.includes(before);
    return isUnchanged && after.#parts.messages.size === messages.size ? null : after;
  }

  #step(before: ExploredNode, input: Input): ExploredWorld {
    const core = before.core.clone();
    core.step(input, 0, 0);
    const output = core.take();
    core.assertInvariants();
    const messages = new Map(this.#parts.messages);
    for (const message of output.messages) {
      checkDurable(core, before.disk, message);
      messages.set(nameOf(describeMessage(message)), message);
    }
    for (const [key, message] of messages) {
      if (message.to === core.id && isReply(message) && message.term < core.term) {
        // Responses to requests of an earlier term are ignored.
        messages.delete(key);
      }
    }
    const calls = new Map(this.#parts.calls);
    for (const call of output.witnessCalls) {
      const sent = { from: core.id, call, isAwaited: true };
      calls.set(nameOf(describeState(sent)), sent);
    }
    const { write } = output;
    const pending = write === null ? before.pending : [...before.pending, write];
    const after = nodeOf(core, before.disk, pending, before.starts);
    const node = after.name === before.name ? before : after;
    return this.#with({ messages, calls }).#withNode(node).#checked(node);
  }

  /** Checks the safety properties that involve the node that has just changed. */
  #checked({ core }: ExploredNode): ExploredWorld {
    for (const node of this.#parts.nodes) {
      checkLogMatching(core, node.core);
    }
    const committed = committedWith(core, this.#parts.nodes, this.#parts.committed);
    let { leaders } = this.#parts;
    if (core.role === Role.leader) {
      const known = leaders.get(core.term);
      check(known === undefined || known === core.id, "one leader a term");
      leaders = known === undefined ? new Map(leaders).set(core.term, core.id) : leaders;
    }
    for (const { core: leader } of this.#parts.nodes) {
      if (leader.role === Role.leader) {
        for (const [at, entry] of committed.entries()) {
          const isLater = leader.term > entry.inTerm;
          check(!isLater || leader.termAt(at + 1) === entry.term, "a leader has what is committed");
        }
      }
    }
    return this.#with({ leaders, committed });
  }
}
