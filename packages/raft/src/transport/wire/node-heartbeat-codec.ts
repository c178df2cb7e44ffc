import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import type { NodeHeartbeat, QuiescenceNotice } from "../../node/quiesce/node-heartbeat.ts";
import { viewOf } from "./fields.ts";
import { hasSafeUint64 } from "./message-header.ts";

/**
 * The body of NODE_HEARTBEAT_COMMAND. All integers are big-endian. Clock readings are IEEE doubles,
 * because they are only echoed to their sender.
 *
 * ```
 *   0  4  run         4  8  number    12  1  has missed
 *  13  8  sent at    21  8  echoed    29  8  clock      37  8  covered
 *  45 ..  notices:    0  4  group      4  8  incarnation   12  8  term   20  8  index
 * ```
 */
const HEAD_BYTES = 45;
const NOTICE_BYTES = 28;

export function encodeNodeHeartbeat(writer: ByteWriter, heartbeat: NodeHeartbeat): void {
  writer.ensure(HEAD_BYTES + heartbeat.notices.length * NOTICE_BYTES);
  writer.u32(heartbeat.run);
  writer.u64(heartbeat.number);
  writer.u8(heartbeat.hasMissed ? 1 : 0);
  for (const ms of [
    heartbeat.sentAtMs,
    heartbeat.echoedMs,
    heartbeat.clockMs,
    heartbeat.coveredMs,
  ]) {
    writer.buf.writeDoubleBE(ms, writer.pos);
    writer.pos += 8;
  }
  for (const { groupId, incarnation, term, index } of heartbeat.notices) {
    writer.u32(groupId);
    writer.u64(incarnation);
    writer.u64(term);
    writer.u64(index);
  }
}

/** Returns null for a malformed body. */
export function decodeNodeHeartbeat(buf: Buffer, start: number, end: number): NodeHeartbeat | null {
  const noticeBytes = end - start - HEAD_BYTES;
  if (
    noticeBytes < 0 ||
    noticeBytes % NOTICE_BYTES !== 0 ||
    !hasSafeUint64(viewOf(buf), start + 4)
  ) {
    return null;
  }
  const times = [13, 21, 29, 37].map((at) => buf.readDoubleBE(start + at));
  const notices: QuiescenceNotice[] = [];
  for (let at = start + HEAD_BYTES; at < end; at += NOTICE_BYTES) {
    if (![4, 12, 20].every((offset) => hasSafeUint64(viewOf(buf), at + offset))) {
      return null;
    }
    notices.push({
      groupId: buf.readUInt32BE(at),
      incarnation: readUint64(buf, at + 4),
      term: readUint64(buf, at + 12),
      index: readUint64(buf, at + 20),
    });
  }
  const run = buf.readUInt32BE(start);
  if (run === 0 || !times.every(Number.isFinite)) {
    return null;
  }
  const [sentAtMs = -1, echoedMs = -1, clockMs = 0, coveredMs = 0] = times;
  return {
    run,
    number: readUint64(buf, start + 4),
    hasMissed: buf.readUInt8(start + 12) === 1,
    sentAtMs,
    echoedMs,
    clockMs,
    coveredMs,
    notices,
  };
}
