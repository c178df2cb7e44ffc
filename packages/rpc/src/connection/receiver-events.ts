import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { BadBody } from "../compression/compressed-body.ts";
import type { Status } from "../wire/status.ts";

/** The events that the receiver passes to the connection. */
export interface ReceiverEvents {
  /** A one-way control message. */
  onControl(command: number, body: Buffer, start: number, end: number): void;
  /** A stream frame. Returns false if it is malformed. */
  onStreamFrame(
    command: number,
    seq: number,
    word: number,
    body: Buffer,
    start: number,
    end: number,
  ): boolean;
  /** A stream message that cannot be decompressed. */
  onBadMessage(seq: number, word: number, reason: BadBody): void;
  /** A protocol violation. The remaining bytes of the connection cannot be trusted. */
  onViolation(code: ConnectionRejectionCode, status: Status, fact: string): void;
  /** The peer has rejected the whole connection, with a response of seq 0. */
  onRejection(status: Status, code: string | null, message: string): void;
}
