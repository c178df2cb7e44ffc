import { withoutStack } from "../errors.ts";
import {
  COMMAND_AT,
  Command,
  FLAGS_AT,
  FLAG_GROUP,
  MIN_FRAME_BYTES,
  REQUEST_BYTE,
  RESPONSE_BYTE,
  SEQ_AT,
  WORD_AT,
  readInt32,
  readUint16,
  readUint32,
} from "../wire/frame.ts";
import { expandFrame, type BadBody } from "./compressed-body.ts";
import type { Counters } from "../counters.ts";
import type { OutgoingCalls } from "../outgoing/outgoing-calls.ts";
import type { ReceiverEvents } from "../connection/receiver-events.ts";
import type { RequestDispatcher } from "../incoming/request-dispatcher.ts";

/** Decompresses the frames of one connection, and rejects invalid ones. */
export class CompressedFrames {
  readonly #maxFrameBytes: number;
  readonly #calls: OutgoingCalls;
  readonly #dispatcher: RequestDispatcher;
  readonly #counters: Counters;
  readonly #events: ReceiverEvents;

  constructor(
    maxFrameBytes: number,
    calls: OutgoingCalls,
    dispatcher: RequestDispatcher,
    counters: Counters,
    events: ReceiverEvents,
  ) {
    this.#maxFrameBytes = maxFrameBytes;
    this.#calls = calls;
    this.#dispatcher = dispatcher;
    this.#counters = counters;
    this.#events = events;
  }

  /**
   * Decompresses the frame in buf[start, end) into a new buffer, without a length field. Returns
   * null after rejecting an invalid body.
   */
  expand(buf: Buffer, start: number, bodyStart: number, end: number): Buffer | null {
    this.#counters.compressedFramesIn++;
    const plain = expandFrame(buf, start, bodyStart, end, this.#maxFrameBytes);
    if (Buffer.isBuffer(plain)) {
      return plain;
    }
    this.#counters.badCompressedBodies++;
    this.#reject(plain, buf, start);
    return null;
  }

  /** An invalid body fails only its own request, call, one-way message or stream. */
  #reject(bad: BadBody, buf: Buffer, start: number): void {
    const kindByte = buf[start];
    const command = readUint16(buf, start + COMMAND_AT);
    const seq = readInt32(buf, start + SEQ_AT);
    if (kindByte === REQUEST_BYTE) {
      this.#dispatcher.reject(command, seq, bad);
    } else if (kindByte === RESPONSE_BYTE) {
      const cause = new Error(`${bad.code}: ${bad.message}`, { cause: bad.cause });
      this.#calls.fail(seq, withoutStack({ code: "DT_RPC_BAD_REPLY" }, { cause }));
    } else if (command === Command.streamData) {
      this.#events.onBadMessage(seq, readUint32(buf, start + WORD_AT), bad);
    } else {
      const hasGroup = ((buf[start + FLAGS_AT] as number) & FLAG_GROUP) !== 0;
      const groupId = hasGroup ? readUint32(buf, start + MIN_FRAME_BYTES) : 0;
      this.#dispatcher.nack(groupId, bad.status, command);
    }
  }
}
