import type { RaftError } from "@dt/raft";
import type { RejectionCode } from "../../rejection.ts";

/** Who waits for a batch to be stored. Exactly one of the three is called, once. */
export interface BatchWaiter {
  succeed(offset: number): void;
  /** `error.mayHaveExecuted` tells whether the batch can still be stored. */
  fail(error: RaftError): void;
  /** The batch, or the time, is wrong: nothing was stored. */
  reject(code: RejectionCode): void;
}
