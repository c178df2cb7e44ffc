// Hot path: per message of a stream. Bench: bench/stream.bench.ts. No closures, no promises.
import { utf8Length } from "@dt/codec/internal";
import { Command, ONE_WAY_BYTE } from "../wire/frame.ts";
import { Status, statusFromWire } from "../wire/status.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";

/**
 * The sender of a stream frame, stored in the word of its header. Together with the seq of the
 * opening request, it identifies the stream.
 */
export const StreamSide = { opener: 0, acceptor: 1 } as const;
export type StreamSide = (typeof StreamSide)[keyof typeof StreamSide];

const CREDIT_BYTES = 8;
const STATUS_BYTES = 4;
const CODE_AT = 6;

/** The contents of a credit frame. */
export interface Credit {
  readonly messages: number;
  readonly bytes: number;
}

/** The contents of a cancel frame. */
export interface Cancellation {
  readonly status: Status;
  /** Null for a plain cancellation by the caller. */
  readonly code: string | null;
  readonly message: string;
}

/**
 * Writes the stream frames other than data. All are one-way control messages:
 *
 *   8 data     body: one message
 *   9 credit   body: u32 messages, u32 bytes, added to what the receiver of the frame may send
 *   10 end     no body; the opener sends no more messages
 *   11 cancel  body: empty, or u32 status, u16 code length, UTF-8 code, UTF-8 message
 */
export class StreamFrames {
  readonly #out: SendBuffer;
  readonly #maxSendBufferBytes: number;

  constructor(out: SendBuffer, maxSendBufferBytes: number) {
    this.#out = out;
    this.#maxSendBufferBytes = maxSendBufferBytes;
  }

  credit(seq: number, side: StreamSide, messages: number, bytes: number): void {
    const writer = this.#out.begin(0);
    writer.u32(messages);
    writer.u32(bytes);
    this.#out.finish(ONE_WAY_BYTE, Command.streamCredit, seq, side);
  }

  end(seq: number): void {
    this.#out.begin(0);
    this.#out.finish(ONE_WAY_BYTE, Command.streamEnd, seq, StreamSide.opener);
  }

  /** Cancels a call from the opener's side. */
  cancel(seq: number): void {
    this.#out.begin(0);
    this.#out.finish(ONE_WAY_BYTE, Command.streamCancel, seq, StreamSide.opener);
  }

  /** Rejects a frame. Like a nack, the rejection is dropped if the send buffer is full. */
  refuse(seq: number, side: StreamSide, status: Status, code: string, message: string): void {
    if (this.#out.bufferedBytes < this.#maxSendBufferBytes) {
      const writer = this.#out.begin(0);
      writer.u32(status);
      writer.u16(utf8Length(code));
      writer.utf8(code);
      writer.utf8(message);
      this.#out.finish(ONE_WAY_BYTE, Command.streamCancel, seq, side);
    }
  }
}

/** Returns null if the body is too short. Trailing bytes from a later version are ignored. */
export function readCredit(body: Buffer, start: number, end: number): Credit | null {
  return end - start < CREDIT_BYTES
    ? null
    : { messages: body.readUInt32BE(start), bytes: body.readUInt32BE(start + 4) };
}

/** An unreadable body counts as a plain cancellation. */
export function readCancellation(body: Buffer, start: number, end: number): Cancellation {
  if (end - start >= CODE_AT) {
    const codeEnd = start + CODE_AT + body.readUInt16BE(start + STATUS_BYTES);
    if (codeEnd <= end) {
      return {
        status: statusFromWire(body.readUInt32BE(start)),
        code: body.toString("utf8", start + CODE_AT, codeEnd),
        message: body.toString("utf8", codeEnd, end),
      };
    }
  }
  return { status: Status.ok, code: null, message: "" };
}
