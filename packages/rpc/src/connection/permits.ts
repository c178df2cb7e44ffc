// Hot path: per call. No allocation.

/** Limits the number and the bytes of the requests that one side has in flight. */
export class Permits {
  readonly maxRequests: number;
  readonly maxBytes: number;
  requests = 0;
  bytes = 0;

  constructor(maxRequests: number, maxBytes: number) {
    this.maxRequests = maxRequests;
    this.maxBytes = maxBytes;
  }

  /** A request is admitted while there is any room, so the last one may exceed the byte limit. */
  get hasRoom(): boolean {
    return this.requests < this.maxRequests && this.bytes < this.maxBytes;
  }

  take(byteCount: number): void {
    this.requests++;
    this.bytes += byteCount;
  }

  giveBack(byteCount: number): void {
    this.requests--;
    this.bytes -= byteCount;
  }
}
