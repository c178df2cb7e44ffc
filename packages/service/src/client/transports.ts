import { setTimeout as sleep } from "node:timers/promises";
import { definedFields, encodeNothing, errorCodeOf } from "@dt/codec/internal";
import { RaftClient, RaftError } from "@dt/raft";
import {
  type ByteWriter,
  createClient,
  type Responses,
  RpcError,
  RpcPool,
  type Metadata,
} from "@dt/rpc";
import { MethodIdentity, linkOptionsOf, mergeMetadata, waitForServer } from "@dt/rpc/internal";
import {
  DESCRIBE,
  describeCommand,
  isNamed,
  type Description,
  FIRST_GROUP,
  type MethodDescription,
  ReadMode,
} from "../definition/description.ts";
import { type JsonCall, rpcDefinition } from "../definition/rpc-definition.ts";
import { decodeValue } from "../definition/values.ts";
import { BLOCKED, checker, INPUT, MethodError, SHARD, UNSUPPORTED } from "../errors.ts";
import type { CallOptions, ConnectOptions, WatchOptions } from "./options.ts";
import { REPORT_MS } from "../watchdog/protocol.ts";

const RETRY_MS = 50;

/** Sends the requests of a client: to the groups of a replicated service, or to a pool of servers without state. */
export interface Transport {
  /** With `isFirst`, waits for a service that is being created, and accepts the response of any replica. */
  describe(isFirst: boolean, options?: CallOptions): Promise<Description>;
  /** `input` is the output of `encodeValue`. */
  call(
    method: MethodDescription,
    shard: number,
    input: string,
    options: CallOptions,
  ): Promise<unknown>;
  /** Opens a live read, whose messages are JSON. Absent for a service without state. */
  watch?(
    method: MethodDescription,
    shard: number,
    input: string,
    options: WatchOptions,
  ): Promise<Responses<string>>;
  close(): Promise<void>;
}

/** Connects to one server, whose handshake shows whether it is a node of a cluster. */
export async function openTransport(
  service: string,
  endpoints: string,
  options: ConnectOptions,
): Promise<Transport> {
  const { timeoutMs = 0, zone, groupId = FIRST_GROUP } = options;
  const rpc = linkOptionsOf(options, checker);
  const pool = new RpcPool({ ...rpc, addresses: endpoints });
  try {
    const waitMs = options.waitForServer === false ? 0 : timeoutMs;
    await waitForServer(endpoints, [pool], { timeoutMs: waitMs, finishesFirst: true });
  } catch (error) {
    await pool.close();
    throw error;
  }
  if (pool.connection?.peer.clusterId === "") {
    return withMetadata(poolTransport(service, pool, timeoutMs), options.metadata);
  }
  await pool.close();
  const raft = new RaftClient({ endpoints, timeoutMs, zone, rpc });
  return withMetadata(raftTransport(service, raft, groupId), options.metadata);
}

/** Adds the defaults. It also copies a call's metadata, which a retry reads again. */
function withMetadata(transport: Transport, defaults: Metadata | undefined): Transport {
  const merged = (options: CallOptions = {}): CallOptions =>
    (defaults ?? options.metadata) === undefined
      ? options
      : { ...options, metadata: mergeMetadata(defaults, options.metadata) };
  const watch = transport.watch?.bind(transport);
  return {
    describe: (isFirst, options) => transport.describe(isFirst, merged(options)),
    call: (method, shard, input, options) => transport.call(method, shard, input, merged(options)),
    ...(watch && {
      watch: (method, shard, input, options) => watch(method, shard, input, merged(options)),
    }),
    close: () => transport.close(),
  };
}

/** Whether the server has no handler for the method. */
export function isUnknownMethod({ remoteCode }: RpcError): boolean {
  return remoteCode === "DT_RPC_UNKNOWN_COMMAND" || remoteCode === "DT_RAFT_SESSION_CALL";
}

function poolTransport(service: string, pool: RpcPool, timeoutMs: number): Transport {
  const calls = new WeakMap<MethodDescription, JsonCall>();
  const call = (
    method: MethodDescription,
    input: string,
    options: CallOptions = {},
  ): Promise<unknown> => {
    const { name, command } = method;
    let send = calls.get(method);
    if (send === undefined) {
      const commands = isNamed(service, { name, command }) ? {} : { [name]: command };
      const client = createClient(
        rpcDefinition(service, [name, ...(method.sharesWith ?? [])]),
        pool,
        {
          // In RPC, 0 means no deadline.
          timeoutMs: timeoutMs === Infinity ? 0 : timeoutMs,
          waitForConnection: true,
          commands,
        },
      );
      send = client[name] as unknown as JsonCall;
      calls.set(method, send);
    }
    const { timeoutMs: given, signal, metadata } = options;
    const isPlain = given === undefined && metadata === undefined && signal === undefined;
    return send(input, isPlain ? undefined : definedFields({ timeoutMs: given, signal, metadata }));
  };
  return {
    describe: (_, options) =>
      described(
        service,
        call({ name: DESCRIBE, kind: "call", command: describeCommand(service) }, "", options),
      ),
    call: (method, _, input, options) => call(method, input, options),
    close: () => pool.close(),
  };
}

function raftTransport(service: string, raft: RaftClient, groupId: number): Transport {
  /** The shards that are known to exist. The nodes may still be creating the others. */
  const created = new Set<number>();
  const identities = new WeakMap<MethodDescription, MethodIdentity | null>();
  const identityOf = (method: MethodDescription): MethodIdentity | undefined => {
    if (!identities.has(method)) {
      const name = `${service}/${method.name}`;
      identities.set(
        method,
        isNamed(service, method) ? new MethodIdentity(name, method.sharesWith !== undefined) : null,
      );
    }
    return identities.get(method) ?? undefined;
  };
  const describing = new MethodIdentity(`${service}/${DESCRIBE}`, false);
  const whenCreated = async <T>(
    given: number | undefined,
    call: (timeoutMs: number) => Promise<T>,
  ): Promise<T> => {
    const timeoutMs = given ?? raft.timeoutMs;
    const endMs = performance.now() + timeoutMs;
    let notFound: unknown;
    for (let leftMs = timeoutMs; ; leftMs = Math.max(RETRY_MS, endMs - performance.now())) {
      try {
        return await call(leftMs);
      } catch (error) {
        // A later attempt knows only the time that was left for it.
        if (
          notFound !== undefined &&
          error instanceof RaftError &&
          error.fault.code === "DT_RAFT_NO_LEADER"
        ) {
          throw new RaftError({ ...error.fault, timeoutMs }, { cause: error.cause ?? notFound });
        }
        if (errorCodeOf(error) !== "DT_RAFT_GROUP_NOT_FOUND" || performance.now() >= endMs) {
          throw error;
        }
        notFound = error;
      }
      await sleep(RETRY_MS);
    }
  };
  const send: Transport["call"] = (
    called,
    shard,
    input,
    { timeoutMs, signal, metadata, replica = false, stale = false },
  ) => {
    const { kind, command } = called;
    const method = identityOf(called);
    const minSilenceMs = reportWaitMs(timeoutMs ?? raft.timeoutMs);
    if (kind === "write") {
      const options = {
        session: true,
        timeoutMs,
        signal,
        metadata,
        isEarlyRejection,
        method,
        slowCode: BLOCKED,
        minSilenceMs,
      };
      return raft.call(command, groupId + shard, writeText, input, decodeValue, options);
    }
    const linearizable = replica ? ReadMode.replica : ReadMode.leader;
    const request = String.fromCodePoint(stale ? ReadMode.stale : linearizable) + input;
    const options = {
      idempotent: true,
      anyMember: replica || stale,
      timeoutMs,
      signal,
      metadata,
      method,
      slowCode: BLOCKED,
      minSilenceMs,
    };
    return raft.call(command, groupId + shard, writeText, request, decodeValue, options);
  };
  return {
    describe: (isFirst, { timeoutMs: given, signal, metadata } = {}) =>
      whenCreated(given, (timeoutMs) => {
        const options = {
          idempotent: true,
          anyMember: isFirst,
          timeoutMs,
          signal,
          metadata,
          method: describing,
        };
        return described(
          service,
          raft.call(describeCommand(service), groupId, encodeNothing, null, decodeValue, options),
        );
      }),
    call(method, shard, input, options) {
      if (shard === 0 || created.has(shard)) {
        return send(method, shard, input, options);
      }
      return whenCreated(options.timeoutMs, async (timeoutMs) => {
        const result = await send(method, shard, input, { ...options, timeoutMs });
        created.add(shard);
        return result;
      });
    },
    async watch(method, shard, input, { timeoutMs = raft.timeoutMs, signal, metadata }) {
      if (shard > 0 && !created.has(shard)) {
        await whenCreated(timeoutMs, (leftMs) => {
          const options = {
            idempotent: true,
            timeoutMs: leftMs,
            signal,
            metadata,
            method: describing,
          };
          return raft.call(
            describeCommand(service),
            groupId + shard,
            encodeNothing,
            null,
            decodeValue,
            options,
          );
        });
        created.add(shard);
      }
      const request = String.fromCodePoint(ReadMode.leader) + input;
      const options = {
        timeoutMs,
        reopenMs: timeoutMs,
        metadata,
        signal,
        minSilenceMs: reportWaitMs(Infinity),
      };
      return raft.stream(
        {
          command: method.command,
          identity: identityOf(method),
          encode: writeText,
          decode: readText,
        },
        groupId + shard,
        () => request,
        options,
      );
    },
    close: () => raft.close(),
  };
}

/** A node that a call blocks needs time to tell the other members. An earlier retry would block one of them too. */
function reportWaitMs(timeoutMs: number): number {
  return Math.min(Math.max(timeoutMs / 4, REPORT_MS + 100), 4 * REPORT_MS);
}

export async function described(service: string, response: Promise<unknown>): Promise<Description> {
  try {
    return (await response) as Description;
  } catch (cause) {
    throw cause instanceof RpcError && isUnknownMethod(cause)
      ? new MethodError(UNSUPPORTED, `the server has no service named ${service}`, { cause })
      : cause;
  }
}

/** These are sent before the write is proposed, so they say nothing about an earlier attempt on another version. */
function isEarlyRejection(error: RpcError): boolean {
  return isUnknownMethod(error) || [INPUT, SHARD, UNSUPPORTED].includes(error.remoteCode ?? "");
}

function readText(body: Buffer, start: number, end: number): string {
  return body.toString("utf8", start, end);
}

export function writeText(writer: ByteWriter, text: string): void {
  writer.utf8(text);
}
