import { crc32 } from "@dt/codec";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType, recordLength, recordType, storedBytes } from "../../entry/record.ts";
import {
  CHECKED_RETRIES_LEVEL,
  readCallId,
  SESSION_PREFIX_BYTES,
  readSessionOpening,
  SessionEntryKind,
  sessionEntryKind,
  type SessionCallId,
  type SessionKey,
} from "../../entry/session-prefix.ts";
import { RaftError } from "../../errors.ts";
import type { ProposalQueue } from "../pipeline/proposal-queue.ts";
import type { WaiterGuard } from "../pipeline/waiter-guard.ts";
import type { KeptResults, Proposal } from "../state-machine.ts";
import { RunningCalls } from "./running-calls.ts";
import { CallProposal } from "./session-call.ts";
import type { SessionClock } from "./session-clock.ts";
import { Admission, type SessionTable } from "./session-table.ts";

/** A SESSION entry of the batch that is being applied. */
interface Admitted {
  /** Null for an entry that opens a session, and for a mark. */
  readonly call: SessionCallId | null;
  readonly admission: Admission | "opened";
  /** The stored result of a retried call. */
  readonly kept: Buffer | null;
  /** Of the entry's payload and bizType. Null if retries are not checked. */
  readonly checksum: number | null;
  /** The entry differs from the one that gave `kept`. */
  readonly isChanged: boolean;
}

const WITHOUT_CALL: Admitted = {
  call: null,
  admission: "opened",
  kept: null,
  checksum: null,
  isChanged: false,
};

/**
 * Deduplicates session calls between the log and the state machine. Each call is applied once, and
 * retries get the first result.
 */
export class SessionStage<R> {
  readonly #table: SessionTable;
  readonly #codec: KeptResults<R>;
  readonly #groupId: number;
  /** Null if the handlers need no supervision. */
  readonly running: RunningCalls | null;
  readonly #checksRetries: boolean;
  /** The SESSION entries of the current batch, in order. */
  #admitted: Admitted[] = [];

  constructor(table: SessionTable, codec: KeptResults<R>, groupId: number) {
    this.#table = table;
    this.#codec = codec;
    this.#groupId = groupId;
    this.running = codec.ownsHandlers === true ? null : new RunningCalls(table);
    this.#checksRetries = codec.ownsHandlers !== true && codec.allowChangedRetries !== true;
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

  /** Whether the client no longer waits for the call. */
  isAnswered(call: SessionCallId): boolean {
    return this.#table.isAnswered(call);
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
  admits(
    buf: Buffer,
    start: number,
    end: number,
    index: number,
    timestampMs: number,
    bizType: number,
    level: number,
  ): boolean {
    const kind = sessionEntryKind(buf, start, end);
    if (kind === SessionEntryKind.opening) {
      this.#table.open(readSessionOpening(buf, start), index, timestampMs);
      this.#admitted.push(WITHOUT_CALL);
      return false;
    }
    const call = kind === SessionEntryKind.unknown ? null : readCallId(buf, start);
    if (call === null) {
      throw new Error(`entry ${index} is a session call in the format of another version`);
    }
    if (kind === SessionEntryKind.mark) {
      this.#table.mark(call, timestampMs);
      this.#admitted.push(WITHOUT_CALL);
      return false;
    }
    const admission = this.#table.admit(call, timestampMs, kind === SessionEntryKind.markedCall);
    const kept = admission === Admission.repeated ? this.#table.resultOf(call) : null;
    const checksum =
      this.#checksRetries && level >= CHECKED_RETRIES_LEVEL
        ? (crc32(buf, start + SESSION_PREFIX_BYTES, end) ^ bizType) >>> 0
        : null;
    const isChanged =
      kept !== null && checksum !== null && checksum !== (this.#table.checksumOf(call) ?? checksum);
    this.#admitted.push({ call, admission, kept, checksum, isChanged });
    return admission === Admission.apply;
  }

  /** Stores the result of the most recently admitted call. */
  keep(result: R): void {
    const { call, checksum } = this.#admitted.at(-1) ?? WITHOUT_CALL;
    const { declinedResult } = this.#codec;
    if (call !== null && (declinedResult === undefined || result !== declinedResult)) {
      this.#table.remember(call, this.#codec.encodeResult(result), checksum);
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
    { call, admission, kept, isChanged }: Admitted,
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
        if (isChanged && !(proposal instanceof CallProposal && proposal.mayDiffer)) {
          waiters.fail(proposal, new RaftError({ code: "DT_RAFT_RETRY_CHANGED" }));
        } else {
          waiters.succeed(proposal, this.#codec.decodeResult(kept as Buffer), index);
        }
        return;
      case Admission.marked:
        waiters.fail(proposal, new RaftError({ code: "DT_RAFT_RETRY_UNSAFE" }));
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
