import type { EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType, recordLength, recordType, storedBytes } from "../../entry/record.ts";
import {
  readSessionOpening,
  readSessionPrefix,
  SessionEntryKind,
  sessionEntryKind,
  type SessionCallId,
  type SessionKey,
} from "../../entry/session-prefix.ts";
import { RaftError } from "../../errors.ts";
import type { ProposalQueue } from "../pipeline/proposal-queue.ts";
import type { WaiterGuard } from "../pipeline/waiter-guard.ts";
import type { KeptResults, Proposal } from "../state-machine.ts";
import type { SessionClock } from "./session-clock.ts";
import { Admission, type SessionTable } from "./session-table.ts";

/** A SESSION entry of the batch that is being applied. */
interface Admitted {
  /** Null for an entry that opens a session. */
  readonly call: SessionCallId | null;
  readonly admission: Admission | "opened";
  /** The stored result of a retried call. */
  readonly kept: Buffer | null;
}

/**
 * Deduplicates session calls between the log and the state machine. Each call is applied once, and
 * retries get the first result.
 */
export class SessionStage<R> {
  readonly #table: SessionTable;
  readonly #codec: KeptResults<R>;
  readonly #groupId: number;
  /** The SESSION entries of the current batch, in order. */
  #admitted: Admitted[] = [];

  constructor(table: SessionTable, codec: KeptResults<R>, groupId: number) {
    this.#table = table;
    this.#codec = codec;
    this.#groupId = groupId;
  }

  /**
   * Whether the session is definitely unknown at `appliedIndex`. A higher session id may still be
   * opened by a later entry.
   */
  isForgotten(key: SessionKey, appliedIndex: number): boolean {
    return key.session <= appliedIndex && !this.#table.holds(key);
  }

  /** Whether the call was applied and its result is still stored. */
  hasResult(call: SessionCallId): boolean {
    return this.#table.holds(call) && this.#table.resultOf(call) !== null;
  }

  get clock(): SessionClock {
    return this.#table.clock;
  }

  /** The group enters feature level `level` at an entry with this timestamp. */
  onLevel(level: number, timestampMs: number): void {
    if (level >= 1) {
      this.#table.clock.countSteps(timestampMs);
    }
  }

  /**
   * Whether to apply the entry with payload buf[start, end). The state machine's payload follows the session prefix.
   * Throws for another version's format, because skipping the entry would lose an acknowledged write.
   */
  admits(buf: Buffer, start: number, end: number, index: number, timestampMs: number): boolean {
    if (sessionEntryKind(buf, start, end) === SessionEntryKind.opening) {
      this.#table.open(readSessionOpening(buf, start), index, timestampMs);
      this.#admitted.push({ call: null, admission: "opened", kept: null });
      return false;
    }
    const call = readSessionPrefix(buf, start, end);
    if (call === null) {
      throw new Error(`entry ${index} is a session call in the format of another version`);
    }
    const admission = this.#table.admit(call, timestampMs);
    const kept = admission === Admission.repeated ? this.#table.resultOf(call) : null;
    this.#admitted.push({ call, admission, kept });
    return admission === Admission.apply;
  }

  /** Stores the result of the most recently admitted call. */
  keep(result: R): void {
    const call = this.#admitted.at(-1)?.call ?? null;
    const { declinedResult } = this.#codec;
    if (call !== null && (declinedResult === undefined || result !== declinedResult)) {
      this.#table.remember(call, this.#codec.encodeResult(result));
    }
  }

  /** Completes the proposals of an applied batch, in entry order. */
  settle(batch: EntryBatch, results: readonly R[], proposals: ProposalQueue<R>): void {
    const { bytes, term } = batch;
    let next = 0;
    let session = 0;
    let index = batch.firstIndex;
    for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
      const type = recordType(bytes, at);
      if (type === EntryType.normal) {
        // Consume the result even if no proposal is waiting for it.
        const result = results[next++] as R;
        proposals.complete(index, term, result);
      } else if (type === EntryType.session) {
        const admitted = this.#admitted[session++] as Admitted;
        const isApplied = admitted.admission === Admission.apply;
        const result = isApplied ? (results[next++] as R) : undefined;
        const proposal = proposals.take(index, term);
        if (proposal !== null) {
          this.#complete(admitted, result, index, proposal, proposals.waiters);
        }
      }
      index++;
    }
    this.#admitted = [];
  }

  /** Discards the state of a partially applied batch. */
  abandon(): void {
    this.#admitted = [];
  }

  #complete(
    { call, admission, kept }: Admitted,
    result: R | undefined,
    index: number,
    proposal: Proposal<R>,
    waiters: WaiterGuard,
  ): void {
    const groupId = this.#groupId;
    const session = call?.session ?? 0;
    switch (admission) {
      case Admission.apply:
        waiters.succeed(proposal, result as R, index);
        return;
      case "opened":
        waiters.succeed(proposal, undefined as R, index);
        return;
      case Admission.repeated:
        waiters.succeed(proposal, this.#codec.decodeResult(kept as Buffer), index);
        return;
      case Admission.expired:
        waiters.fail(
          proposal,
          new RaftError({ code: "DT_RAFT_SESSION_EXPIRED", groupId, session }),
        );
        return;
      case Admission.answered:
      case Admission.beyondWindow: {
        const sequence = call?.sequence ?? 0;
        waiters.fail(
          proposal,
          new RaftError({ code: "DT_RAFT_SESSION_SEQUENCE", groupId, session, sequence }),
        );
        return;
      }
    }
  }
}
