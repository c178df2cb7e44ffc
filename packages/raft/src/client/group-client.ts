import { is } from "@dt/codec/internal";
import {
  type Decode,
  type Encode,
  type MessageCodec,
  type MethodCommands,
  type MethodDefinition,
  type MethodKey,
  type ResponseOf,
  type Responses,
  type RpcError,
  type ServiceDefinition,
} from "@dt/rpc";
import {
  decodeTyped,
  DEFINITION,
  encodeTyped,
  type InputOf,
  mergeMetadata,
  methodCommands,
  captured,
  metadataIn,
} from "@dt/rpc/internal";
import { checker, RaftError } from "../errors.ts";
import type { CallOptions } from "./call/call-options.ts";
import type { RaftClient } from "./raft-client.ts";
import type { StreamOptions } from "./stream/stream-options.ts";

/** The options of `createGroupClient`. A call can override those of `CallOptions`. */
export interface GroupClientOptions<D extends ServiceDefinition> extends Pick<
  CallOptions,
  "timeoutMs" | "session" | "metadata"
> {
  /** The group whose commands have the service. */
  readonly groupId: number;
  /** Must match the `commands` passed to `addService`. Default: none. */
  readonly commands?: MethodCommands<D> | undefined;
}

type GroupCall<M extends MethodDefinition> = M["responseStream"] extends true
  ? (
      request: InputOf<M> | ((last: ResponseOf<M> | null) => InputOf<M>),
      options?: StreamOptions,
    ) => Responses<ResponseOf<M>>
  : (request: InputOf<M>, options?: CallOptions) => Promise<ResponseOf<M>>;

/** A typed client of a group. It lacks the methods that stream their requests; see `RaftClient.stream`. */
export type GroupClient<D extends ServiceDefinition> = {
  readonly [
    K in MethodKey<D> as D["methods"][K]["requestStream"] extends true ? never : K
  ]: GroupCall<D["methods"][K]>;
};

type Writable<T> = { -readonly [K in keyof T]: T[K] };

/** Only a rejection by `apply` is also the result of an earlier attempt. It has an empty detail. */
function isEarlyRejection({ detail }: RpcError): boolean {
  return detail?.length !== 0;
}

const RULES = {
  definition: DEFINITION,
  client: is.matching(
    "a RaftClient",
    (client: Partial<RaftClient> | null) => typeof client?.stream === "function",
  ),
  options: is.shape({ groupId: is.integer(1), session: is.optional(is.boolean) }),
};

/**
 * Creates a typed client whose calls go to a group's leader, as with `RaftClient.call`. A call with `idempotent` or `anyMember` does not
 * use the default session. A stream resumes on the next leader if its request is a function of the last message. Otherwise an
 * interruption throws DT_RAFT_STREAM_INTERRUPTED. Throws DT_RAFT_OPTIONS or DT_RPC_SERVICE.
 */
export function createGroupClient<D extends ServiceDefinition>(
  definition: D,
  client: RaftClient,
  options: GroupClientOptions<D>,
): GroupClient<D> {
  checker.check({ definition, client, options }, RULES);
  const { groupId, commands, timeoutMs, session, metadata, ...unknown } = options;
  checker.reject(Object.keys(unknown).map((name) => `${name}: unknown option`));
  const withDefaults = <T extends CallOptions | StreamOptions>(given: T = {} as T): Writable<T> => {
    // Of a handler's context, only the signal is an option.
    const merged = Object.assign(
      {} as Writable<T>,
      "connection" in given ? { signal: given.signal } : given,
    ) as Writable<T>;
    merged.timeoutMs ??= timeoutMs;
    merged.metadata = (metadata ?? metadataIn(given)) && mergeMetadata(metadata, metadataIn(given));
    return merged;
  };
  const methods: Record<string, unknown> = {};
  for (const [key, { command, identity }] of methodCommands(definition, commands)) {
    const method = definition.methods[key] as MethodDefinition;
    const codec = method.requestType as MessageCodec<unknown>;
    const encode: Encode<unknown> = (writer, message) => encodeTyped(writer, { codec, message });
    const decode: Decode<unknown> = (body, start, end) =>
      decodeTyped(method.responseType as MessageCodec<unknown>, body, start, end);
    const name = `${definition.fullName}/${method.name}`;
    const describe = (): string => name;
    const optionsOf = (given?: CallOptions): CallOptions => {
      const merged = withDefaults(given);
      merged.session ??=
        session === true && merged.idempotent !== true && merged.anyMember !== true;
      merged.method = identity;
      merged.describe ??= describe;
      merged.isEarlyRejection ??= merged.idempotent === true ? undefined : isEarlyRejection;
      return merged;
    };
    const defaults = optionsOf();
    const call = (request: unknown, given?: CallOptions): Promise<unknown> =>
      client.call(
        command,
        groupId,
        encode,
        captured(codec, request),
        decode,
        given ? optionsOf(given) : defaults,
      );
    const stream = (request: unknown, given?: StreamOptions): Responses<unknown> => {
      const called = { command, identity, encode, decode };
      if (typeof request === "function") {
        return client.stream(called, groupId, request as () => unknown, withDefaults(given));
      }
      const once = captured(codec, request);
      const interrupted = (cause: unknown): Error =>
        new RaftError({ code: "DT_RAFT_STREAM_INTERRUPTED", method: name }, { cause });
      return client.stream(called, groupId, () => once, { ...withDefaults(given), interrupted });
    };
    if (!method.requestStream) {
      methods[key] = method.responseStream ? stream : call;
    }
  }
  return Object.freeze(methods) as GroupClient<D>;
}
