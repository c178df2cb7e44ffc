// Hot path: per call. Bench: apps/bench service.
import { isPromise } from "@dt/codec/internal";
import { failRequest, RaftError, type RaftGroup } from "@dt/raft";
import { type ByteWriter, type CommandTable, type IncomingRequest, Status } from "@dt/rpc";
import {
  commandOf,
  describe,
  describeCommand,
  ReadMode,
  shardOf,
} from "../definition/description.ts";
import type { Method, ReadContext } from "../definition/service.ts";
import { encodeValue, readInput } from "../definition/values.ts";
import { INPUT, Rejection, SHARD } from "../errors.ts";
import { methodCapability } from "../replica/capabilities.ts";
import { encodeWrite, failureOf, type Replica } from "../replica/replica.ts";
import { callerOf } from "./caller.ts";
import type { Upgrader } from "./upgrader.ts";

/** The running parts of one replica. */
export interface Shard {
  readonly shard: number;
  readonly replica: Replica;
  readonly group: RaftGroup<Buffer>;
  readonly upgrader: Upgrader;
  /** False rejects writes. A committed write that no database can store would also block linearizable reads. */
  readonly hasSpace: () => boolean;
}

type Read = (state: unknown, input: unknown, context: ReadContext) => unknown;

/** Adds one command for each method, and the one that describes them. */
export function addReplicaCommands(table: CommandTable, shard: Shard): void {
  const { service } = shard.replica;
  const description = JSON.stringify(describe(service));
  table.on(
    describeCommand(service.name),
    (request) => request.reply(writeText, description),
    `${service.name}/dt.describe`,
  );
  for (const [name, method] of Object.entries(service.methods)) {
    const handler = new MethodHandler(shard, name, method);
    table.on(
      handler.command,
      (request, body, start, end) => handler.handle(request, body, start, end),
      `${service.name}/${name}`,
    );
  }
}

class MethodHandler {
  readonly command: number;
  readonly #shard: Shard;
  readonly #name: string;
  readonly #method: Method;
  readonly #capability: string;

  constructor(shard: Shard, name: string, method: Method) {
    this.command = commandOf(shard.replica.service.name, name, method);
    this.#shard = shard;
    this.#name = name;
    this.#method = method;
    this.#capability = methodCapability(name, method);
  }

  /** The RPC server sends a `Rejection` that is thrown here to the caller. */
  handle(
    request: IncomingRequest,
    body: Buffer,
    start: number,
    end: number,
  ): Promise<void> | undefined {
    const { kind, schema } = this.#method;
    const mode = kind === "read" && start < end ? (body[start] as number) : -1;
    const input = readInput(schema, body, mode < 0 ? start : start + 1, end);
    if (isPromise(input) || !this.#shard.replica.enabled.has(this.#capability)) {
      return this.#runLater(request, input, mode);
    }
    this.#run(request, input, mode);
    return undefined;
  }

  async #runLater(request: IncomingRequest, pending: unknown, mode: number): Promise<void> {
    const { replica, upgrader } = this.#shard;
    const input = await pending;
    try {
      if (!replica.enabled.has(this.#capability)) {
        await upgrader.require(this.#capability);
      }
    } catch (error) {
      if (!(error instanceof RaftError)) {
        throw error;
      }
      // The upgrade may have been executed, but this call was not.
      const leader = this.#shard.group.leader();
      failRequest(
        request,
        error.mayHaveExecuted ? new RaftError({ code: "DT_RAFT_NOT_LEADER", leader }) : error,
      );
      return;
    }
    this.#run(request, input, mode);
  }

  #run(request: IncomingRequest, input: unknown, mode: number): void {
    const { shard, replica, group } = this.#shard;
    const wanted = shardOf(input, replica.service);
    if (wanted !== null && wanted !== shard) {
      throw new Rejection(
        SHARD,
        `the validated input belongs to shard ${wanted}, not ${shard}; a schema must not change the key`,
      );
    }
    const fail = (error: RaftError): void => failRequest(request, error);
    if (
      this.#method.kind === "write" &&
      !this.#shard.hasSpace() &&
      group.status().role === "leader"
    ) {
      fail(new RaftError({ code: "DT_RAFT_NO_SPACE", taken: false }));
    } else if (this.#method.kind === "write") {
      const payload = encodeWrite(
        callerOf(request),
        encodeValue(input, "the schema's output", INPUT),
      );
      group.propose(this.command, payload, 0, payload.length, {
        succeed: (result) => respond(request, result),
        fail,
      });
    } else if (mode === ReadMode.stale) {
      this.#read(request, input);
    } else {
      group.read({ ready: () => this.#read(request, input), fail }, mode === ReadMode.replica);
    }
  }

  #read(request: IncomingRequest, input: unknown): void {
    const { replica } = this.#shard;
    const run = this.#method.run as Read;
    let result: string;
    try {
      result = replica.backend.read((state) =>
        encodeValue(run(state, input, { caller: callerOf(request) }), "the result"),
      );
    } catch (error) {
      request.reject(replica.reject(error, this.#name));
      return;
    }
    request.reply(writeText, result);
  }
}

function respond(request: IncomingRequest, result: Buffer): void {
  const failure = failureOf(result);
  if (failure === null) {
    request.replyBytes(result);
  } else {
    request.fail(Status.invalid, ...failure);
  }
}

function writeText(writer: ByteWriter, text: string): void {
  writer.utf8(text);
}
