// Hot path: per write. Bench: bench/handlers.bench.ts. No closures, no promises.
// Buffer is imported because the global is a getter, which would run for each write.
import { Buffer } from "node:buffer";
import { encodeBytes } from "@dt/codec/internal";
import { failRequest, type Proposal, type RaftError } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import { encodeBatchPutReply } from "../command/write/batch-put.ts";
import { encodeCasReply } from "../command/write/cas.ts";
import { encodeRevision } from "../command/write/put.ts";
import type { Rejection } from "../rejection.ts";
import type { KvResult } from "../state-machine.ts";
import { rejectRequest } from "./reject.ts";

/** A pending write. Responds to the request when its entry has been applied. */
export class WriteProposal implements Proposal<KvResult> {
  readonly request: IncomingRequest;

  constructor(request: IncomingRequest) {
    this.request = request;
  }

  succeed(result: KvResult): void {
    if (typeof result === "number") {
      if (result >= 0) {
        this.request.reply(encodeRevision, result);
      } else {
        rejectRequest(this.request, result as Rejection);
      }
    } else if (Buffer.isBuffer(result)) {
      this.request.reply(encodeBytes, result);
    } else if ("isSwapped" in result) {
      this.request.reply(encodeCasReply, result);
    } else {
      this.request.reply(encodeBatchPutReply, result);
    }
  }

  fail(error: RaftError): void {
    failRequest(this.request, error);
  }
}
