import { Status } from "../wire/status.ts";
import type { IncomingRequest } from "../api.ts";
import type * as api from "../api.ts";

const NOTHING: Buffer = Buffer.alloc(0);

interface Chain {
  leave(context: api.RequestContext): void;
}

export class RequestContext implements api.RequestContext {
  readonly request: IncomingRequest;
  readonly commandName: string | null;
  readonly startedMs: number;
  endedMs = 0;
  body: Buffer;
  start: number;
  end: number;
  status: Status = Status.ok;
  code: string | null = null;
  isSent = false;
  readonly #chain: Chain;

  constructor(
    request: IncomingRequest,
    body: Buffer,
    start: number,
    end: number,
    nowMs: number,
    chain: Chain,
  ) {
    this.request = request;
    this.commandName = request.commandName;
    this.startedMs = nowMs;
    this.body = body;
    this.start = start;
    this.end = end;
    this.#chain = chain;
  }

  forget(): void {
    this.body = NOTHING;
    this.start = 0;
    this.end = 0;
  }

  replied(body: Buffer, start: number, end: number): void {
    this.isSent = true;
    this.body = body;
    this.start = start;
    this.end = end;
    this.#chain.leave(this);
  }

  ended(status: Status, code: string | null, isSent: boolean): void {
    this.status = status;
    this.code = code;
    this.isSent = isSent;
    this.#chain.leave(this);
  }
}
