import { FIRST_INCARNATION } from "../../core/log/log-state.ts";
import { DiskSpace, MessageKind, type Message } from "../../core/message.ts";
import { fields, viewOf } from "./fields.ts";
import { HEADER_BYTES } from "./message-header.ts";

/**
 * The size of the trailing fields, at most 255 bytes. They follow the message body. The first byte of the term holds
 * their size.
 *
 * ```
 * vote replies:           0  8  wall clock
 * append, append reply:   0  8  clock         8  8  run of the clock's process
 *   reply only:          16  8  duration of the lease promised to the leader
 * heartbeat:              0  8  clock         8  8  run       16  8  1 = no lease depends on the receiver
 * heartbeat reply:        0  8  wall clock    8  8  disk space    16  8  disk write latency
 *                        24  8  clock        32  8  run       40  8  highest feature level that the sender accepts
 *                        48  8  duration of the lease promised to the leader
 * snapshot chunk:         0  8  feature level
 * all, after these:       8  group incarnation
 * append reply:          32  8  1 = a reader on the sender is waiting for commits
 * vote replies:          16  8  highest feature level that the sender supports
 * append:                24  8  term of the entry at the commit index
 * heartbeat:             32  8  term of the entry at the commit index    40  8  first retained index
 * heartbeat reply:       64  8  spare disk space    72  8  latency of a slow state machine
 * ```
 *
 * To add a field, make it optional in core/message.ts, write it last in `writeTail`, add its size
 * here, and read it with `tailNumber`, which returns 0 (unknown) if the sender lacks the field. Never move
 * or remove a field: a decoder reads the fields that it knows and ignores the rest.
 */
export const TAIL_BYTES: Record<MessageKind, number> = {
  [MessageKind.preVote]: 8,
  [MessageKind.preVoteReply]: 24,
  [MessageKind.vote]: 8,
  [MessageKind.voteReply]: 24,
  [MessageKind.append]: 32,
  [MessageKind.appendReply]: 40,
  [MessageKind.heartbeat]: 48,
  [MessageKind.heartbeatReply]: 80,
  [MessageKind.snapshotChunk]: 16,
  [MessageKind.snapshotReply]: 8,
  [MessageKind.timeoutNow]: 8,
  [MessageKind.readIndex]: 8,
  [MessageKind.readIndexReply]: 8,
};

/** The offset of the group incarnation in the trailing fields. */
const INCARNATION_AT: Record<MessageKind, number> = {
  [MessageKind.preVote]: 0,
  [MessageKind.preVoteReply]: 8,
  [MessageKind.vote]: 0,
  [MessageKind.voteReply]: 8,
  [MessageKind.append]: 16,
  [MessageKind.appendReply]: 24,
  [MessageKind.heartbeat]: 24,
  [MessageKind.heartbeatReply]: 56,
  [MessageKind.snapshotChunk]: 8,
  [MessageKind.snapshotReply]: 0,
  [MessageKind.timeoutNow]: 0,
  [MessageKind.readIndex]: 0,
  [MessageKind.readIndexReply]: 0,
};

/** Returns the group incarnation of a message of a known kind, or the first incarnation if the sender omits it. */
export function incarnationOf(kind: MessageKind, buf: Buffer, start: number, end: number): number {
  const view = viewOf(buf);
  const tailBytes = end - start < HEADER_BYTES ? 0 : view.getUint8(start + 8);
  const tailAt = Math.max(start, end - tailBytes);
  return tailNumber(view, tailAt, end, INCARNATION_AT[kind]) || FIRST_INCARNATION;
}

/** Adds the trailing fields to `fields`. */
export function writeTail(message: Message, incarnation: number): void {
  switch (message.kind) {
    case MessageKind.preVoteReply:
    case MessageKind.voteReply:
      fields.double(message.wallMs ?? 0);
      fields.double(incarnation);
      fields.double(message.level ?? 0);
      return;
    case MessageKind.append:
      fields.double(message.clockMs ?? 0);
      fields.double(message.clockRun ?? 0);
      fields.double(incarnation);
      fields.double(message.commitTerm ?? 0);
      return;
    case MessageKind.appendReply:
      fields.double(message.clockMs ?? 0);
      fields.double(message.clockRun ?? 0);
      fields.double(message.promiseMs ?? 0);
      fields.double(incarnation);
      fields.double(message.isCommitAwaited === true ? 1 : 0);
      return;
    case MessageKind.heartbeat:
      fields.double(message.clockMs ?? 0);
      fields.double(message.clockRun ?? 0);
      fields.double(message.isLeaseless === true ? 1 : 0);
      fields.double(incarnation);
      fields.double(message.commitTerm ?? 0);
      fields.double(message.retainedIndex ?? 0);
      return;
    case MessageKind.heartbeatReply:
      fields.double(message.wallMs ?? 0);
      fields.double(message.diskSpace ?? DiskSpace.unknown);
      fields.double(message.diskWriteMs ?? 0);
      fields.double(message.clockMs ?? 0);
      fields.double(message.clockRun ?? 0);
      fields.double(message.level ?? 0);
      fields.double(message.promiseMs ?? 0);
      fields.double(incarnation);
      fields.double(message.spareBytes ?? 0);
      fields.double(message.applyMs ?? 0);
      return;
    case MessageKind.snapshotChunk:
      fields.double(message.level ?? 0);
      fields.double(incarnation);
      return;
    default:
      fields.double(incarnation);
  }
}

/** Reads the trailing number at offset `at`. Returns 0 if the field is absent or not finite. */
export function tailNumber(view: DataView, tailAt: number, end: number, at: number): number {
  const value = tailAt + at + 8 <= end ? view.getFloat64(tailAt + at) : 0;
  // V8 stores an integer in a field directly, but allocates a double of the same value.
  const integer = value | 0;
  return integer === value || !Number.isFinite(value) ? integer : value;
}
