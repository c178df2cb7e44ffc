// Hot path: per call. Bench: apps/bench service.
import { failRequest, RaftError } from "@dt/raft";
import {
  type ByteWriter,
  type CommandTable,
  type IncomingRequest,
  type Metadata,
  type ServiceError,
  Status,
} from "@dt/rpc";
import {
  describe,
  DESCRIBE,
  describeCommand,
  isNamed,
  IS_WRITE,
  ReadMode,
} from "../definition/description.ts";
import type { ReplicatedService } from "../definition/service.ts";
import { Rejection, UNSUPPORTED } from "../errors.ts";
import { failureOf } from "../replica/entries.ts";
import type { LiveReads } from "../shard/live-reads.ts";
import type { Call } from "../shard/shard-context.ts";
import { type Shard, WRITE } from "../shard/shard.ts";
import type { Gateways } from "./caller.ts";
import { LiveStream } from "./live-stream.ts";

/**
 * Adds one command for each method, and the one that describes them. The RPC server sends a `Rejection` that one throws to the caller.
 * A read whose request opens a stream is live, so it needs the same permission as a call.
 */
export function addReplicaCommands(
  table: CommandTable,
  service: ReplicatedService,
  shard: Shard,
  live: LiveReads,
  gateways: Gateways,
): void {
  table.onMethod(
    describeCommand(service.name),
    (request) => request.reply(writeText, JSON.stringify(describe(service, shard.rollsBack))),
    `${service.name}/${DESCRIBE}`,
  );
  for (const [name, route] of shard.routes) {
    const isRead = service.methods[name]?.kind === "read";
    table[isNamed(service.name, route) ? "onMethod" : "on"](
      route.command,
      (request, body, start, end) => {
        // The client may know the method from a version in which it had the other kind. No input starts with a mode.
        const hasMode = start < end && (body[start] as number) <= ReadMode.stale;
        if (hasMode && !isRead) {
          // Outside a session, a retry would run the write again.
          throw new Rejection(UNSUPPORTED, `${name} is now a write`, { data: `"${IS_WRITE}"` });
        }
        const from = hasMode ? start + 1 : start;
        const inputStart = gateways.inputStart(body, from, end);
        const caller = gateways.callerOf(request, body, from, inputStart);
        if (isRead && request.stream !== null) {
          new LiveStream(request, caller).start(live, route, body.subarray(inputStart, end));
          return undefined;
        }
        const readMode = hasMode ? (body[start] as number) : ReadMode.leader;
        const call = new RequestCall(request, caller);
        return shard.handle(route, isRead ? readMode : WRITE, body, inputStart, end, call);
      },
      `${service.name}/${name}`,
    );
  }
}

class RequestCall implements Call {
  readonly caller: string;
  readonly metadata: Metadata | undefined;
  readonly #request: IncomingRequest;

  constructor(request: IncomingRequest, caller: string) {
    this.caller = caller;
    this.metadata = request.metadata;
    this.#request = request;
  }

  get isOver(): boolean {
    return this.#request.isAnswered;
  }

  succeed(result: string | Buffer): void {
    if (typeof result === "string") {
      this.#request.reply(writeText, result);
      return;
    }
    const failure = failureOf(result);
    if (failure === null) {
      this.#request.replyBytes(result);
    } else if (failure[2] === undefined) {
      this.#request.fail(Status.invalid, failure[0], failure[1]);
    } else {
      this.#request.reject(new Rejection(failure[0], failure[1], { data: failure[2] }));
    }
  }

  fail(error: RaftError | ServiceError): void {
    if (this.isOver) {
      return;
    }
    if (error instanceof RaftError) {
      failRequest(this.#request, error);
    } else {
      this.#request.reject(error);
    }
  }
}

function writeText(writer: ByteWriter, text: string): void {
  writer.utf8(text);
}
