import { Command, ONE_WAY_BYTE, REQUEST_BYTE, RESPONSE_BYTE } from "./frame.ts";
import { PING_SEQ } from "../outgoing/pending-calls.ts";
import { Status, statusFromWire } from "./status.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";

/** A report that a one-way message reached no handler at the peer. */
export interface Nack {
  readonly groupId: number;
  readonly status: Status;
  readonly command: number;
}

const NACK_BYTES = 10;

/** Writes the protocol's control frames. */
export class ControlFrames {
  readonly #out: SendBuffer;
  readonly #maxSendBufferBytes: number;

  constructor(out: SendBuffer, maxSendBufferBytes: number) {
    this.#out = out;
    this.#maxSendBufferBytes = maxSendBufferBytes;
  }

  ping(): void {
    this.#out.begin(0);
    this.#out.finish(REQUEST_BYTE, Command.ping, PING_SEQ, 0);
  }

  pong(seq: number): void {
    this.#out.begin(0);
    this.#out.finish(RESPONSE_BYTE, Command.ping, seq, Status.ok);
  }

  /** Announces that this side accepts no new calls. */
  goaway(): void {
    this.#out.begin(0);
    this.#out.finish(ONE_WAY_BYTE, Command.goaway, 0, 0);
  }

  /** Best effort, like the one-way message itself: a nack is dropped if the send buffer is full. */
  nack(groupId: number, status: Status, command: number): void {
    if (this.#out.bufferedBytes < this.#maxSendBufferBytes) {
      const writer = this.#out.begin(0);
      writer.u32(groupId);
      writer.u32(status);
      writer.u16(command);
      this.#out.finish(ONE_WAY_BYTE, Command.nack, 0, 0);
    }
  }
}

/** Returns null if the body is too short. Trailing bytes from a later version are ignored. */
export function readNack(body: Buffer, start: number, end: number): Nack | null {
  if (end - start < NACK_BYTES) {
    return null;
  }
  return {
    groupId: body.readUInt32BE(start),
    status: statusFromWire(body.readUInt32BE(start + 4)),
    command: body.readUInt16BE(start + 8),
  };
}
