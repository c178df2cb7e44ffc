// Hot path: per call. Bench: apps/bench service.
import { failRequest, RaftError } from "@dt/raft";
import {
  type ByteWriter,
  type CommandTable,
  type IncomingRequest,
  type ServiceError,
  Status,
} from "@dt/rpc";
import { describe, describeCommand, ReadMode } from "../definition/description.ts";
import type { ReplicatedService } from "../definition/service.ts";
import { failureOf } from "../replica/entries.ts";
import type { Call } from "../shard/shard-context.ts";
import { type Shard, WRITE } from "../shard/shard.ts";
import { callerOf } from "./caller.ts";

/** Adds one command for each method, and the one that describes them. The RPC server sends a `Rejection` that one throws to the caller. */
export function addReplicaCommands(
  table: CommandTable,
  service: ReplicatedService,
  shard: Shard,
): void {
  const description = JSON.stringify(describe(service));
  table.on(
    describeCommand(service.name),
    (request) => request.reply(writeText, description),
    `${service.name}/dt.describe`,
  );
  for (const [name, route] of shard.routes) {
    const isRead = service.methods[name]?.kind === "read";
    table.on(
      route.command,
      (request, body, start, end) => {
        const call = new RequestCall(request);
        if (!isRead) {
          return shard.handle(route, WRITE, body, start, end, call);
        }
        const mode = start < end ? (body[start] as number) : ReadMode.leader;
        return shard.handle(route, mode, body, Math.min(start + 1, end), end, call);
      },
      `${service.name}/${name}`,
    );
  }
}

class RequestCall implements Call {
  readonly caller: string;
  readonly #request: IncomingRequest;

  constructor(request: IncomingRequest) {
    this.caller = callerOf(request);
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
    } else {
      this.#request.fail(Status.invalid, ...failure);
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
