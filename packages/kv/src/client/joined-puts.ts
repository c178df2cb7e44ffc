// Hot path: per put of a busy client.
import { RpcError, Status } from "@dt/rpc";
import { encodeBatchPut } from "../command/batch-put.ts";
import type { JoinedOutcome } from "../command/joined-puts.ts";
import { KvCommand } from "../command/numbers.ts";
import { encodePut } from "../command/put.ts";
import type { PutRequest } from "../command/put.ts";
import { KvError } from "../errors.ts";
import { refusalCode } from "../refusal.ts";
import { refusalReason } from "../refusal-reason.ts";
import type { GroupCalls } from "./group-calls.ts";
import { rejection } from "./joined-calls.ts";
import type { JoinedKind } from "./joined-calls.ts";

/** A group that has not said yes is asked again, after pauses that double: it may have been starting, or upgraded since. */
const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 60_000;

/**
 * Puts are joined only where the group has said that it takes them. So no request is refused for being joined, and none has to be
 * sent again behind later writes.
 */
export class JoinedPuts implements JoinedKind<PutRequest, JoinedOutcome, number> {
  readonly #calls: GroupCalls;
  #isTaken = false;
  /** Of performance.now(). */
  #askMs = 0;
  #pauseMs = FIRST_PAUSE_MS;

  constructor(calls: GroupCalls) {
    this.#calls = calls;
  }

  mayJoin(): boolean {
    if (!this.#isTaken && performance.now() >= this.#askMs) {
      void this.#ask();
    }
    return this.#isTaken;
  }

  onGathering(send: () => void): void {
    this.#calls.beforeNextCall(send);
  }

  one(put: PutRequest, timeoutMs: number | undefined): Promise<number> {
    const calls = this.#calls;
    const own = timeoutMs === undefined ? undefined : { timeoutMs };
    return calls.call(
      null,
      KvCommand.put,
      encodePut,
      put,
      calls.answers.write,
      calls.kinds.write,
      own,
    );
  }

  many(puts: readonly PutRequest[]): Promise<readonly JoinedOutcome[]> {
    const { answers, kinds } = this.#calls;
    return this.#calls
      .call(
        null,
        KvCommand.joinedPuts,
        encodeBatchPut,
        puts,
        answers.joined,
        kinds.write,
        undefined,
      )
      .then((outcomes) => {
        if (outcomes.length !== puts.length) {
          throw new KvError({ code: "DT_KV_BAD_REPLY" });
        }
        return outcomes;
      });
  }

  /** Only where the group has changed its mind: its entries were made smaller, or its new leader is set up otherwise. */
  mayRepeat(error: Error): boolean {
    const isRevoked =
      error instanceof RpcError &&
      !error.mayHaveExecuted &&
      (error.code === "DT_RPC_TOO_LARGE" ||
        error.status === Status.tooLarge ||
        error.status === Status.notSupported);
    this.#isTaken &&= !isRevoked;
    return isRevoked;
  }

  resultOf(outcome: JoinedOutcome, { key }: PutRequest): number | Promise<never> {
    if (typeof outcome === "number") {
      return outcome;
    }
    const reason = outcome.reason === "" ? refusalReason(outcome.refusal) : outcome.reason;
    return rejection(new KvError({ code: refusalCode(outcome.refusal), reason, key }));
  }

  /** Whatever else than a yes comes of it is a no: the puts themselves tell their callers what is wrong. */
  async #ask(): Promise<void> {
    this.#askMs = Infinity;
    const [answer] = await Promise.allSettled([this.many([])]);
    this.#isTaken = answer.status === "fulfilled";
    this.#askMs = performance.now() + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
  }
}
