// Hot path: per batch. No closures, no promises.
import { failRequest, type RaftError } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import { encodeOffset } from "../command/offset.ts";
import type { BatchWaiter } from "./produce/batch-waiter.ts";
import { rejectRequest, type RejectionCode } from "../rejection.ts";

/** Responds to a request with the offset that its log entry results in. */
export class OffsetProposal implements BatchWaiter {
  readonly isResuming: boolean;
  readonly #request: IncomingRequest;

  constructor(request: IncomingRequest, isResuming: boolean = false) {
    this.isResuming = isResuming;
    this.#request = request;
  }

  succeed(offset: number): void {
    this.#request.reply(encodeOffset, offset);
  }

  fail(error: RaftError): void {
    failRequest(this.#request, error);
  }

  reject(code: RejectionCode): void {
    rejectRequest(this.#request, code);
  }
}
