// Hot path: per write. Bench: apps/bench raft. No closures but for the opening of a session, no promises.
// The global one is a getter, which would run for each write.
import { Buffer } from "node:buffer";
import { InputKind } from "../../core/input.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { EntryType } from "../../entry/record.ts";
import {
  encodeSessionOpening,
  SESSION_OPENING_BYTES,
  SESSION_PREFIX_BYTES,
  writeSessionPrefix,
  type SessionCallId,
} from "../../entry/session-prefix.ts";
import { RaftError } from "../../errors.ts";
import type { ApplyStage } from "./apply-stage.ts";
import { type DiskHandover, DiskDecision } from "../disk/disk-handover.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { GroupAvailability } from "../group-availability.ts";
import type { ProposalQueue } from "./proposal-queue.ts";
import { CallProposal, handleCall, presentCall, SessionCall } from "../sessions/session-call.ts";
import type { SessionStage } from "../sessions/session-stage.ts";
import type { Proposal, SessionWaiter } from "../state-machine.ts";
import type { RaftTransport } from "../transport.ts";
import type { TurnSignal } from "../scheduler/turn-signal.ts";

/** Up to this size, a write is not compared with the limits of the other members. */
const SMALL_PAYLOAD_BYTES = 4096;

export interface ProposalParts<R> {
  readonly groupId: number;
  readonly core: RaftCore;
  readonly options: ResolvedGroupOptions;
  readonly queue: ProposalQueue<R>;
  readonly disk: DiskHandover;
  readonly applies: ApplyStage<R>;
  /** Null when the state machine keeps no results. */
  readonly sessions: SessionStage<R> | null;
  readonly availability: GroupAvailability;
  readonly signal: TurnSignal;
  readonly transport: Pick<RaftTransport, "maxPayloadBytes">;
  readonly drawSecret: () => bigint;
}

/** Takes the writes of a group or refuses them, and gives them to the core once a turn. */
export class ProposalStage<R> {
  readonly #parts: ProposalParts<R>;
  readonly #queue: ProposalQueue<R>;
  /** A call of a session was ever handed in: proposals may be of one. */
  #hasCalls = false;
  #decision: DiskDecision = DiskDecision.takes;
  /** Writes wait for a successor to be known until then, see `loseLeadership`; 0 = they do not. */
  #heldUntilMs = 0;
  /** This node led at the last `step`. */
  #wasLeading = false;

  constructor(parts: ProposalParts<R>) {
    this.#parts = parts;
    this.#queue = parts.queue;
  }

  /** Writes that wait. */
  get count(): number {
    return this.#queue.count;
  }

  /** Writes are taken, and none waits for more than the other members. */
  get isFlowing(): boolean {
    const isTaking = this.#decision === DiskDecision.takes && this.#heldUntilMs === 0;
    return isTaking && (!this.#wasLeading || this.#queue.pendingCount === 0);
  }

  /** They wait for a successor, for a time. */
  get isHeld(): boolean {
    return this.#heldUntilMs !== 0;
  }

  /** As `RaftGroup.propose`. */
  propose(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<R>,
  ): void {
    const { kinds, level } = this.#parts.applies;
    const rejection =
      wrongEntry(bizType, payload, start, end) ??
      this.#reject(end - start) ??
      this.#rejectTerm(proposal.onlyInTerm) ??
      kinds.reject(bizType, level, 0);
    if (rejection !== null) {
      proposal.fail(rejection);
      return;
    }
    const call = this.#hasCalls ? presentCall(this) : null;
    if (call === null) {
      this.#queue.add(bizType, payload, start, end, proposal);
    } else if (call.hasEntry) {
      // It would be taken for a repetition of the first and answered with that one's result, and never be applied.
      proposal.fail(this.#outOfSequence(call.id));
      return;
    } else {
      call.hasEntry = true;
      const waiter = new CallProposal(call, proposal);
      this.#addToSession(call.id, bizType, payload.subarray(start, end), waiter);
    }
    this.#parts.signal.give();
  }

  /** As `RaftGroup.openSession`. */
  openSession(owner: bigint, opening: SessionWaiter): void {
    const { sessions, drawSecret, signal } = this.#parts;
    const rejection = sessions === null ? this.#noSessions() : this.#reject(SESSION_OPENING_BYTES);
    if (rejection !== null) {
      opening.fail(rejection);
      return;
    }
    const secret = drawSecret();
    const entry = encodeSessionOpening({ secret, owner });
    const proposal: Proposal<R> = {
      succeed: (_result, index) => opening.succeed({ session: index, secret }),
      fail: (error) => opening.fail(error),
    };
    this.#queue.add(0, entry, 0, entry.length, proposal, EntryType.session);
    signal.give();
  }

  /** As `RaftGroup.inSession`. */
  inSession(
    call: SessionCallId,
    handIn: () => void,
    refused: Pick<Proposal<R>, "fail">,
    isAnswered: () => boolean,
  ): void {
    const { core, sessions, applies, groupId } = this.#parts;
    if (sessions === null) {
      refused.fail(this.#noSessions());
      return;
    }
    if (core.role === Role.leader && sessions.isForgotten(call, applies.appliedIndex)) {
      const { session } = call;
      refused.fail(new RaftError({ code: "DT_RAFT_SESSION_EXPIRED", groupId, session }));
      return;
    }
    this.#hasCalls = true;
    handleCall(new SessionCall(call, this, isAnswered), handIn);
  }

  /** Gives what waits to the core, as batches. */
  step(isLeading: boolean, nowMs: number, wallMs: number): void {
    if (!isLeading && !this.#wasLeading) {
      return;
    }
    this.#wasLeading = isLeading;
    const { core, disk, availability } = this.#parts;
    if (isLeading && this.#queue.isPendingBarredFrom(core.term)) {
      // They have waited through a transfer, and this node leads again.
      const hint = { code: "DT_RAFT_NOT_LEADER", leader: availability.leader() } as const;
      this.#queue.failPending(new RaftError(hint));
    }
    const decision = disk.decide(this.#queue.sealedBytes, nowMs, wallMs);
    if (decision !== this.#decision) {
      this.#decision = decision;
      this.#onDecision();
    }
    const isHeld = core.transferTo !== 0 || decision !== DiskDecision.takes;
    if (this.#queue.pendingCount === 0 || !isLeading || isHeld) {
      return;
    }
    const stampMs = core.stampMs(nowMs, wallMs);
    const batches = this.#queue.seal(core.lastIndex + 1, core.term, stampMs, core.lastChain);
    for (const batch of batches) {
      core.step({ kind: InputKind.propose, batch }, nowMs, wallMs);
    }
  }

  /** Writes that waited for a transfer wait on until the successor is known, so that they can be told where it is. */
  loseLeadership(wasTransferring: boolean, nowMs: number): void {
    const { core, options, availability } = this.#parts;
    const lost = new RaftError({ code: "DT_RAFT_LEADERSHIP_LOST", term: core.term });
    if (wasTransferring) {
      this.#heldUntilMs = nowMs + options.electionTimeoutMinMs;
      this.#queue.failSealed(lost);
    } else {
      const hint = { code: "DT_RAFT_NOT_LEADER", leader: availability.leader() } as const;
      this.#queue.failAll(new RaftError(hint), lost);
    }
  }

  /** Lets those go that wait for a successor, when it is known or was waited for long enough. */
  releaseHeld(nowMs: number): void {
    if (this.#heldUntilMs === 0) {
      return;
    }
    const { core, availability } = this.#parts;
    if (core.role === Role.leader) {
      this.#heldUntilMs = 0;
    } else if (core.leaderId !== 0 || nowMs >= this.#heldUntilMs) {
      this.#heldUntilMs = 0;
      this.#queue.failAll(availability.notLeader, availability.notLeader);
    }
  }

  /** Nothing is taken any more. */
  stop(error: RaftError): void {
    const taken =
      error.code === "DT_RAFT_GROUP_STOPPED"
        ? new RaftError({ code: error.code, groupId: this.#parts.groupId, taken: true })
        : error;
    this.#queue.failAll(error, taken);
  }

  #reject(payloadBytes: number): RaftError | null {
    const { core, options, availability, transport } = this.#parts;
    const { maxEntryBytes, maxPendingProposals, maxPendingBytes } = options;
    const pending = this.#queue.count;
    const pendingBytes = this.#queue.byteLength;
    if (availability.rejection !== null) {
      return availability.rejection;
    }
    if (core.role !== Role.leader && this.#heldUntilMs === 0) {
      return availability.notLeader;
    }
    // An entry that a member cannot receive would block all later entries on their way to it.
    const maxPayloadBytes =
      payloadBytes > SMALL_PAYLOAD_BYTES
        ? Math.min(
            maxEntryBytes,
            transport.maxPayloadBytes?.(core.configuration.members) ?? Infinity,
          )
        : maxEntryBytes;
    if (payloadBytes > maxPayloadBytes) {
      return new RaftError({ code: "DT_RAFT_ENTRY_TOO_LARGE", payloadBytes, maxPayloadBytes });
    }
    if (pending >= maxPendingProposals || pendingBytes + payloadBytes > maxPendingBytes) {
      return new RaftError({ code: "DT_RAFT_PROPOSALS_FULL", pending, pendingBytes });
    }
    return this.#diskRejection(null);
  }

  #rejectTerm(onlyInTerm: number | undefined): RaftError | null {
    const { core, availability } = this.#parts;
    return onlyInTerm === undefined || (core.role === Role.leader && core.term === onlyInTerm)
      ? null
      : availability.notLeader;
  }

  /** A disk that takes nothing ends the waits when nobody takes over. */
  #onDecision(): void {
    const { disk } = this.#parts;
    const rejection = this.#diskRejection(disk.cause);
    if (this.#decision === DiskDecision.full && rejection !== null) {
      const options = { cause: disk.cause };
      this.#queue.failAll(
        rejection,
        new RaftError({ code: "DT_RAFT_NO_SPACE", taken: true }, options),
      );
    } else if (rejection !== null) {
      // Entries that have left for the others may be committed there.
      this.#queue.failPending(rejection);
    }
  }

  /** What new writes get while the disk takes none; null when they are taken, perhaps to wait. */
  #diskRejection(cause: Error | null): RaftError | null {
    if (this.#decision === DiskDecision.full) {
      const options = cause === null ? {} : { cause };
      return new RaftError({ code: "DT_RAFT_NO_SPACE", taken: false }, options);
    }
    if (this.#decision === DiskDecision.behind) {
      const pendingBytes = this.#parts.disk.unsyncedBytes;
      return new RaftError({
        code: "DT_RAFT_PROPOSALS_FULL",
        pending: this.#queue.count,
        pendingBytes,
      });
    }
    return null;
  }

  #noSessions(): RaftError {
    return new RaftError({ code: "DT_RAFT_NO_SESSIONS", groupId: this.#parts.groupId });
  }

  #outOfSequence({ session, sequence }: SessionCallId): RaftError {
    const { groupId } = this.#parts;
    return new RaftError({ code: "DT_RAFT_SESSION_SEQUENCE", groupId, session, sequence });
  }

  #addToSession(
    call: SessionCallId,
    bizType: number,
    payload: Buffer,
    proposal: Proposal<R>,
  ): void {
    const entry = Buffer.allocUnsafe(SESSION_PREFIX_BYTES + payload.length);
    writeSessionPrefix(entry, 0, call);
    payload.copy(entry, SESSION_PREFIX_BYTES);
    this.#queue.add(bizType, entry, 0, entry.length, proposal, EntryType.session);
  }
}

/** What a record could not hold: it would be taken for another kind of entry, or have bytes in it that nobody gave. */
function wrongEntry(
  bizType: number,
  payload: Buffer,
  start: number,
  end: number,
): RaftError | null {
  const isKind = (bizType & 0xffff) === bizType;
  const isRange = start >>> 0 === start && end >>> 0 === end && start <= end;
  if (isKind && isRange && payload instanceof Buffer && end <= payload.length) {
    return null;
  }
  const problems = isKind ? [] : [`bizType: ${bizType} is not within 0..65535`];
  if (!(payload instanceof Buffer)) {
    problems.push("payload: it is no Buffer");
  } else if (!isRange || end > payload.length) {
    problems.push(`payload: it has ${payload.length} bytes, and none from ${start} to ${end}`);
  }
  return new RaftError({ code: "DT_RAFT_OPTIONS", problems });
}
