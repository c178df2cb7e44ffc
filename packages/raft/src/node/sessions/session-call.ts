import { AsyncLocalStorage } from "node:async_hooks";
import type { SessionCallId } from "../../entry/session-prefix.ts";
import type { RaftError } from "../../errors.ts";
import type { Proposal } from "../state-machine.ts";

/** A call of a session that is being handled: its first entry is the call's, and it has no second one. */
export class SessionCall {
  readonly id: SessionCallId;
  /** The stage that it was handed in at: proposals to another group, or node, are not of this call. */
  readonly stage: object;
  readonly #isAnswered: () => boolean;
  hasEntry = false;
  isApplied = false;

  constructor(id: SessionCallId, stage: object, isAnswered: () => boolean) {
    this.id = id;
    this.stage = stage;
    this.#isAnswered = isAnswered;
  }

  /** What its handler still proposes is of no session. */
  get isOver(): boolean {
    return this.isApplied || this.#isAnswered();
  }
}

/** Waits for the entry of a call. One that fails may be proposed again: as the same call it is applied once. */
export class CallProposal<R> implements Proposal<R> {
  readonly #call: SessionCall;
  readonly #proposal: Proposal<R>;
  readonly onlyInTerm: number | undefined;

  constructor(call: SessionCall, proposal: Proposal<R>) {
    this.onlyInTerm = proposal.onlyInTerm;
    this.#call = call;
    this.#proposal = proposal;
  }

  /** What an async one returns goes on to who calls. */
  succeed(result: R, index: number): unknown {
    this.#call.isApplied = true;
    return this.#proposal.succeed(result, index);
  }

  fail(error: RaftError): unknown {
    this.#call.hasEntry = false;
    return this.#proposal.fail(error);
  }
}

/** Goes with a handler through everything that it awaits. */
const present = new AsyncLocalStorage<SessionCall | undefined>();

/** Runs the handler of a call, which is the present one for whatever comes of it, however late. */
export function handleCall(call: SessionCall, handler: () => void): void {
  present.run(call, handler);
}

/** The call whose handler is running, as far as it was handed in at this stage; null for none. */
export function presentCall(stage: object): SessionCall | null {
  const call = present.getStore();
  return call === undefined || call.stage !== stage || call.isOver ? null : call;
}

/** Runs work that serves everybody, whichever handler has set it off. */
export function outsideCalls<T>(work: (subject: T) => void, subject: T): void {
  if (present.getStore() === undefined) {
    work(subject);
  } else {
    present.run(undefined, work, subject);
  }
}
