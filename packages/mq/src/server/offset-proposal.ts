// Hot path: per batch. No closures, no promises.
import { failRequest, type RaftError } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import { encodeOffset, encodeProduced } from "../command/offset.ts";
import { historyTermOf } from "../history.ts";
import type { PartitionState } from "../partition/partition-state.ts";
import type { BatchWaiter } from "./produce/batch-waiter.ts";
import { rejectRequest, type RejectionCode } from "../rejection.ts";

/** Responds to a request with the offset that its log entry results in. */
export class OffsetProposal implements BatchWaiter {
  readonly isResuming: boolean;
  readonly #request: IncomingRequest;
  readonly #state: PartitionState | null;

  /** With `state`, the response includes the history term. */
  constructor(
    request: IncomingRequest,
    isResuming: boolean = false,
    state: PartitionState | null = null,
  ) {
    this.#state = state;
    this.isResuming = isResuming;
    this.#request = request;
  }

  succeed(offset: number): void {
    const historyTerm = this.#state === null ? 0 : historyTermOf(this.#state.histories);
    if (historyTerm === 0) {
      this.#request.reply(encodeOffset, offset);
    } else {
      this.#request.reply(encodeProduced, { offset, historyTerm });
    }
  }

  fail(error: RaftError): void {
    failRequest(this.#request, error);
  }

  reject(code: RejectionCode): void {
    rejectRequest(this.#request, code);
  }
}
