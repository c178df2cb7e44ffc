import type { RaftError } from "@dt/raft";
import type { RejectionCode } from "../../rejection.ts";

/** Receives the outcome of a batch. Exactly one method is called, once. */
export interface BatchWaiter {
  /** If the partition does not know the producer, the batch may have any sequence number. */
  readonly isResuming?: boolean;
  succeed(offset: number): void;
  /** `error.mayHaveExecuted` indicates whether the batch may still be stored. */
  fail(error: RaftError): void;
  /** The batch was rejected and nothing was stored. */
  reject(code: RejectionCode): void;
}
