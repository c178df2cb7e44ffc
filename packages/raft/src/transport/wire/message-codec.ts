// Hot path: per append message (a batch of entries), not per entry. Bench: apps/bench raft.
import { readUint64, type ByteWriter } from "@dt/codec";
import { readDouble } from "@dt/codec/internal";
import { FIRST_INCARNATION } from "../../core/log/log-state.ts";
import { MessageKind, type Append, type DiskSpace, type Message } from "../../core/message.ts";
import { NOT_CONFIRMED } from "../../core/read/remote-reads.ts";
import { BatchMemory, isReusable, takeOnce } from "../../entry/batch-memory.ts";
import { scanRecords, type RecordFault } from "../../entry/entry-batch.ts";
import { HEADER_BYTES, hasSafeTerm, hasSafeUint64, readTerm } from "./message-header.ts";
import { TAIL_BYTES, tailNumber, writeDouble, writeTail } from "./message-tail.ts";
import {
  CHUNK_UINT64_AT,
  decodeChunk,
  decodeSnapshotReply,
  encodeChunk,
  encodeSnapshotReply,
  MIN_CHUNK_BYTES,
  MIN_REPLY_BYTES,
  REPLY_UINT64_AT,
  snapshotBytes,
} from "./snapshot-codec.ts";

/**
 * The bodies of Raft messages: a common 16-byte header, then the fields of the kind. All integers are
 * big-endian. Clock readings are IEEE doubles, because they are only echoed to their sender.
 *
 * ```
 *   0  4  from    4  4  to    8  8  term
 *  vote, pre-vote:        16  8  last index    24  8  last term    32  1  named successor
 *  their replies:         16  1  granted       17  8  removed at index
 *  append:                16  8  prev index    24  8  prev term    32  4  prev chain    36  8  commit index
 *                         44  8  sent at       52  8  read token   60 ..  records
 *  append reply:          16  1  accepted      17  8  index        25  8  hint index    33  8  hint term
 *                         41  8  sent at       49  8  read token
 *  heartbeat:             16  8  commit index  24  8  sent at      32  8  read token   40  8  leader's commit index
 *  heartbeat reply:       16  8  sent at       24  8  read token
 *  snapshot chunk, reply: see snapshot-codec.ts
 *  timeout now:           header only
 *  read index:            16  4  run           20  8  token
 *  read index reply:      16  1  confirmed     17  4  run          21  8  token        29  8  index
 * ```
 *
 * Trailing fields may follow; see message-tail.ts.
 */
const APPEND_HEADER_BYTES = 60;

/** The fixed size of each body. Appends and snapshot messages also have a variable part. */
const BODY_BYTES: Record<MessageKind, number> = {
  [MessageKind.preVote]: 33,
  [MessageKind.preVoteReply]: 25,
  [MessageKind.vote]: 33,
  [MessageKind.voteReply]: 25,
  [MessageKind.append]: APPEND_HEADER_BYTES,
  [MessageKind.appendReply]: 57,
  [MessageKind.heartbeat]: 48,
  [MessageKind.heartbeatReply]: 32,
  [MessageKind.snapshotChunk]: MIN_CHUNK_BYTES,
  [MessageKind.snapshotReply]: MIN_REPLY_BYTES,
  [MessageKind.timeoutNow]: HEADER_BYTES,
  [MessageKind.readIndex]: 28,
  [MessageKind.readIndexReply]: 37,
};

/** Why a body was rejected. A rejected message never reaches the core. */
type MessageFault =
  | { readonly reason: "length"; readonly bytes: number }
  | { readonly reason: "kind"; readonly kind: number }
  | { readonly reason: "range" }
  /** A snapshot chunk with a wrong checksum or length, or a response with an unknown status. */
  | { readonly reason: "snapshot" }
  | { readonly reason: "records"; readonly record: RecordFault };

export type DecodedMessage =
  | { readonly message: Message; readonly fault: null }
  | { readonly message: null; readonly fault: MessageFault };

/** Writes a message body in the format that all versions read. The kind is sent as the frame's command. */
export function encodeMessageBody(writer: ByteWriter, message: Message): void {
  encodeBody(writer, message, 0);
}

/** Writes a message body with trailing fields, for a peer that announces `has:tails`. */
export function encodeWithTail(
  writer: ByteWriter,
  message: Message,
  incarnation: number = FIRST_INCARNATION,
): void {
  const tailBytes = TAIL_BYTES[message.kind];
  encodeBody(writer, message, tailBytes);
  writer.ensure(tailBytes);
  writeTail(writer, message);
  writeDouble(writer, incarnation);
  if (message.kind === MessageKind.appendReply) {
    writeDouble(writer, message.isCommitAwaited === true ? 1 : 0);
  } else if (message.kind === MessageKind.append || message.kind === MessageKind.heartbeat) {
    writeDouble(writer, message.commitTerm ?? 0);
  } else if (message.kind === MessageKind.preVoteReply || message.kind === MessageKind.voteReply) {
    writeDouble(writer, message.level ?? 0);
  } else if (message.kind === MessageKind.heartbeatReply) {
    writeDouble(writer, message.spareBytes ?? 0);
    writeDouble(writer, message.applyMs ?? 0);
  }
}

function encodeBody(writer: ByteWriter, message: Message, tailBytes: number): void {
  writer.ensure(BODY_BYTES[message.kind]);
  writer.u32(message.from);
  writer.u32(message.to);
  writer.u64(message.term);
  writer.buf[writer.pos - 8] = tailBytes;
  switch (message.kind) {
    case MessageKind.preVote:
    case MessageKind.vote:
      writer.u64(message.lastIndex);
      writer.u64(message.lastTerm);
      writer.u8(message.isSuccessor ? 1 : 0);
      return;
    case MessageKind.preVoteReply:
    case MessageKind.voteReply:
      writer.u8(message.granted ? 1 : 0);
      writer.u64(message.removedAtIndex);
      return;
    case MessageKind.append:
      encodeAppend(writer, message);
      return;
    case MessageKind.appendReply:
      writer.u8(message.accepted ? 1 : 0);
      writer.u64(message.index);
      writer.u64(message.hintIndex);
      writer.u64(message.hintTerm);
      writeDouble(writer, message.sentAtMs);
      writer.u64(message.readToken);
      return;
    case MessageKind.heartbeat:
      writer.u64(message.commitIndex);
      writeDouble(writer, message.sentAtMs);
      writer.u64(message.readToken);
      writer.u64(message.leaderCommitIndex);
      return;
    case MessageKind.heartbeatReply:
      writeDouble(writer, message.sentAtMs);
      writer.u64(message.readToken);
      return;
    case MessageKind.snapshotChunk:
      encodeChunk(writer, message);
      return;
    case MessageKind.snapshotReply:
      encodeSnapshotReply(writer, message);
      return;
    case MessageKind.timeoutNow:
      return;
    case MessageKind.readIndex:
      writer.u32(message.run);
      writer.u64(message.token);
      return;
    case MessageKind.readIndexReply:
      writer.u8(message.index === NOT_CONFIRMED ? 0 : 1);
      writer.u32(message.run);
      writer.u64(message.token);
      writer.u64(Math.max(message.index, 0));
      return;
  }
}

function encodeAppend(writer: ByteWriter, message: Append): void {
  writer.u64(message.prevIndex);
  writer.u64(message.prevTerm);
  writer.u32(message.batches[0]?.prevChain ?? 0);
  writer.u64(message.commitIndex);
  writeDouble(writer, message.sentAtMs);
  writer.u64(message.readToken);
  for (const batch of message.batches) {
    writer.bytes(batch.bytes);
  }
}

/** Body bytes of a message without trailing fields, for limits and accounting. */
export function messageBytes(message: Message): number {
  if (message.kind === MessageKind.snapshotChunk || message.kind === MessageKind.snapshotReply) {
    return snapshotBytes(message);
  }
  let bytes = BODY_BYTES[message.kind];
  if (message.kind === MessageKind.append) {
    for (const batch of message.batches) {
      bytes += batch.bytes.length;
    }
  }
  return bytes;
}

/**
 * Decodes a body. An append's records are copied out of `buf` once, because the disk, the state machine and other
 * followers use them later. With `isReused`, the last user must release their memory. Never throws.
 */
export function decodeMessageBody(
  kind: number,
  buf: Buffer,
  start: number,
  end: number,
  isReused = false,
): DecodedMessage {
  if (!isMessageKind(kind)) {
    return { message: null, fault: { reason: "kind", kind } };
  }
  const tailBytes = end - start < HEADER_BYTES ? 0 : buf.readUInt8(start + 8);
  const tailAt = end - tailBytes;
  const bytes = tailAt - start;
  const want = BODY_BYTES[kind];
  if (isOpenEnded(kind) ? bytes < want : bytes !== want) {
    return { message: null, fault: { reason: "length", bytes } };
  }
  if (!uint64sAreSafe(kind, buf, start)) {
    return { message: null, fault: { reason: "range" } };
  }
  if (kind === MessageKind.append) {
    return decodeAppend(buf, start, tailAt, end, isReused);
  }
  if (kind === MessageKind.snapshotChunk || kind === MessageKind.snapshotReply) {
    const message =
      kind === MessageKind.snapshotChunk
        ? decodeChunk(buf, start, tailAt, tailNumber(buf, tailAt, end, 0))
        : decodeSnapshotReply(buf, start, tailAt);
    return message === null
      ? { message: null, fault: { reason: "snapshot" } }
      : { message, fault: null };
  }
  return { message: decodeFixed(kind, buf, start, tailAt, end), fault: null };
}

/** Whether a variable part follows the fixed bytes. */
function isOpenEnded(kind: MessageKind): boolean {
  return (
    kind === MessageKind.append ||
    kind === MessageKind.snapshotChunk ||
    kind === MessageKind.snapshotReply
  );
}

function isMessageKind(kind: number): kind is MessageKind {
  return kind in BODY_BYTES;
}

/** Offsets of the 64-bit integers in each body, excluding the term. */
const UINT64_AT: Record<MessageKind, readonly number[]> = {
  [MessageKind.preVote]: [16, 24],
  [MessageKind.preVoteReply]: [17],
  [MessageKind.vote]: [16, 24],
  [MessageKind.voteReply]: [17],
  [MessageKind.append]: [16, 24, 36, 52],
  [MessageKind.appendReply]: [17, 25, 33, 49],
  [MessageKind.heartbeat]: [16, 32, 40],
  [MessageKind.heartbeatReply]: [24],
  [MessageKind.snapshotChunk]: CHUNK_UINT64_AT,
  [MessageKind.snapshotReply]: REPLY_UINT64_AT,
  [MessageKind.timeoutNow]: [],
  [MessageKind.readIndex]: [20],
  [MessageKind.readIndexReply]: [21, 29],
};

function uint64sAreSafe(kind: MessageKind, buf: Buffer, start: number): boolean {
  for (const at of UINT64_AT[kind]) {
    if (!hasSafeUint64(buf, start + at)) {
      return false;
    }
  }
  return hasSafeTerm(buf, start);
}

function decodeAppend(
  buf: Buffer,
  start: number,
  tailAt: number,
  end: number,
  isReused: boolean,
): DecodedMessage {
  const prevIndex = readUint64(buf, start + 16);
  const prevTerm = readUint64(buf, start + 24);
  const bytes = tailAt - start - APPEND_HEADER_BYTES;
  const memory = isReused && isReusable(bytes) ? BatchMemory.take(bytes) : undefined;
  const records = memory?.buf ?? (isReused ? takeOnce(bytes) : Buffer.allocUnsafeSlow(bytes));
  buf.copy(records, 0, start + APPEND_HEADER_BYTES, tailAt);
  const prevChain = buf.readUInt32BE(start + 32);
  const run = scanRecords(records, 0, bytes, prevIndex, prevTerm, prevChain, memory);
  if (run.fault !== null) {
    return { message: null, fault: { reason: "records", record: run.fault } };
  }
  const message: Append = {
    kind: MessageKind.append,
    from: buf.readUInt32BE(start),
    to: buf.readUInt32BE(start + 4),
    term: readTerm(buf, start),
    prevIndex,
    prevTerm,
    batches: run.batches,
    commitIndex: readUint64(buf, start + 36),
    sentAtMs: readDouble(buf, start + 44),
    readToken: readUint64(buf, start + 52),
    clockMs: tailNumber(buf, tailAt, end, 0),
    clockRun: tailNumber(buf, tailAt, end, 8),
    commitTerm: tailNumber(buf, tailAt, end, 24),
  };
  return { message, fault: null };
}

type FixedKind = Exclude<
  MessageKind,
  typeof MessageKind.append | typeof MessageKind.snapshotChunk | typeof MessageKind.snapshotReply
>;

function decodeFixed(
  kind: FixedKind,
  buf: Buffer,
  start: number,
  tailAt: number,
  end: number,
): Extract<Message, { kind: FixedKind }> {
  const from = buf.readUInt32BE(start);
  const to = buf.readUInt32BE(start + 4);
  const term = readTerm(buf, start);
  const at = start + HEADER_BYTES;
  switch (kind) {
    case MessageKind.preVote:
    case MessageKind.vote:
      return {
        kind,
        from,
        to,
        term,
        lastIndex: readUint64(buf, at),
        lastTerm: readUint64(buf, at + 8),
        isSuccessor: buf.readUInt8(at + 16) === 1,
      };
    case MessageKind.preVoteReply:
    case MessageKind.voteReply:
      return {
        kind,
        from,
        to,
        term,
        granted: buf.readUInt8(at) === 1,
        removedAtIndex: readUint64(buf, at + 1),
        wallMs: tailNumber(buf, tailAt, end, 0),
        level: tailNumber(buf, tailAt, end, 16),
      };
    case MessageKind.appendReply:
      return {
        kind,
        from,
        to,
        term,
        accepted: buf.readUInt8(at) === 1,
        index: readUint64(buf, at + 1),
        hintIndex: readUint64(buf, at + 9),
        hintTerm: readUint64(buf, at + 17),
        sentAtMs: readDouble(buf, at + 25),
        readToken: readUint64(buf, at + 33),
        clockMs: tailNumber(buf, tailAt, end, 0),
        clockRun: tailNumber(buf, tailAt, end, 8),
        promiseMs: tailNumber(buf, tailAt, end, 16),
        isCommitAwaited: tailNumber(buf, tailAt, end, 32) === 1,
      };
    case MessageKind.heartbeat:
      return {
        kind,
        from,
        to,
        term,
        commitIndex: readUint64(buf, at),
        sentAtMs: readDouble(buf, at + 8),
        readToken: readUint64(buf, at + 16),
        leaderCommitIndex: readUint64(buf, at + 24),
        clockMs: tailNumber(buf, tailAt, end, 0),
        clockRun: tailNumber(buf, tailAt, end, 8),
        isLeaseless: tailNumber(buf, tailAt, end, 16) === 1,
        commitTerm: tailNumber(buf, tailAt, end, 32),
      };
    case MessageKind.timeoutNow:
      return { kind, from, to, term };
    case MessageKind.readIndex:
      return { kind, from, to, term, run: buf.readUInt32BE(at), token: readUint64(buf, at + 4) };
    case MessageKind.readIndexReply:
      return {
        kind,
        from,
        to,
        term,
        run: buf.readUInt32BE(at + 1),
        token: readUint64(buf, at + 5),
        index: buf.readUInt8(at) === 1 ? readUint64(buf, at + 13) : NOT_CONFIRMED,
      };
    case MessageKind.heartbeatReply:
      return {
        kind,
        from,
        to,
        term,
        sentAtMs: readDouble(buf, at),
        readToken: readUint64(buf, at + 8),
        wallMs: tailNumber(buf, tailAt, end, 0),
        diskSpace: tailNumber(buf, tailAt, end, 8) as DiskSpace,
        diskWriteMs: tailNumber(buf, tailAt, end, 16),
        clockMs: tailNumber(buf, tailAt, end, 24),
        clockRun: tailNumber(buf, tailAt, end, 32),
        level: tailNumber(buf, tailAt, end, 40),
        promiseMs: tailNumber(buf, tailAt, end, 48),
        spareBytes: tailNumber(buf, tailAt, end, 64),
        applyMs: tailNumber(buf, tailAt, end, 72),
      };
  }
}
