import type { RequestHeader } from "../wire/request-header.ts";

/** A request, or a one-way, that waits for its turn. */
export interface QueuedRequest extends RequestHeader {
  /** A copy. */
  readonly body: Buffer;
  /** Its caller has given up. */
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

/** First in, first out. The receiver's limits bound it. */
export class QueuedRequests {
  #requests: QueuedRequest[] = [];
  #first = 0;
  /** The latest with each number, for cancellations: the peer chooses the numbers. */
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

  /** Its caller gives the request with this number up; false when there is none. It keeps its turn. */
  cancel(seq: number): boolean {
    const request = this.#bySeq.get(seq);
    if (request === undefined) {
      return false;
    }
    request.isCancelled = true;
    return true;
  }
}
