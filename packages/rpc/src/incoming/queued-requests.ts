import type { RequestHeader } from "../wire/request-header.ts";

/** A queued request or one-way message. */
export interface QueuedRequest extends RequestHeader {
  /** A copy. */
  readonly body: Buffer;
  isCancelled: boolean;
}

/** Copies body[start, end). */
export function copyRequest(
  head: RequestHeader,
  body: Buffer,
  start: number,
  end: number,
): QueuedRequest {
  return { ...head, body: Buffer.from(body.subarray(start, end)), isCancelled: false };
}

/** A FIFO queue, bounded by the receiver's in-flight limits. */
export class QueuedRequests {
  #requests: QueuedRequest[] = [];
  #first = 0;
  /** The latest request with each seq, for cancellations. The peer chooses seqs and may repeat them. */
  readonly #bySeq = new Map<number, QueuedRequest>();

  get isEmpty(): boolean {
    return this.#first === this.#requests.length;
  }

  push(request: QueuedRequest): void {
    this.#requests.push(request);
    this.#bySeq.set(request.seq, request);
  }

  shift(): QueuedRequest | null {
    const request = this.#requests[this.#first];
    if (request === undefined) {
      return null;
    }
    this.#first++;
    if (this.#bySeq.get(request.seq) === request) {
      this.#bySeq.delete(request.seq);
    }
    if (this.#first * 2 >= this.#requests.length) {
      this.#requests = this.#requests.slice(this.#first);
      this.#first = 0;
    }
    return request;
  }

  /** Marks a request as cancelled. It stays in the queue. Returns false for an unknown seq. */
  cancel(seq: number): boolean {
    const request = this.#bySeq.get(seq);
    if (request === undefined) {
      return false;
    }
    request.isCancelled = true;
    return true;
  }
}
