import { StreamSide } from "./stream-frames.ts";
import type { AcceptedStream, CancelTarget } from "./accepted-stream.ts";
import type { OpenedStream } from "./opened-stream.ts";

/**
 * The streams and cancellable requests of one connection, by request seq. These are maps because the
 * peer chooses the seqs. They are read for stream frames only, never for plain calls.
 */
export class StreamTable {
  readonly opened: Map<number, OpenedStream> = new Map();
  readonly accepted: Map<number, AcceptedStream> = new Map();
  readonly cancellable: Map<number, CancelTarget> = new Map();

  get count(): number {
    return this.opened.size + this.accepted.size + this.cancellable.size;
  }

  /** Finds a stream. `sender` is the peer's side. */
  find(seq: number, sender: number): OpenedStream | AcceptedStream | null {
    const holders = sender === StreamSide.opener ? this.accepted : this.opened;
    return holders.get(seq) ?? null;
  }
}
