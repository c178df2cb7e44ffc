import { is, encodeNothing } from "@dt/codec/internal";
import type { Channel, Decode, Encode, Responses, ServiceDefinition } from "@dt/rpc";
import { checker, RaftError } from "../errors.ts";
import type { SnapshotTaken, StatusReply } from "../gen/raft.ts";
import {
  decodeSnapshotTaken,
  decodeStatusReply,
  encodeGroupIds,
} from "../transport/wire/status-codec.ts";
import {
  LOCATE_COMMAND,
  OPEN_SESSION_COMMAND,
  SESSION_CALL_COMMAND,
  SNAPSHOT_COMMAND,
  STATUS_COMMAND,
} from "../transport/wire/commands.ts";
import { decodeMembers, encodeGroupId } from "../transport/handlers/locate.ts";
import { decodeSessionKey, encodeSessionCall } from "../transport/handlers/session-commands.ts";
import type { CallOptions } from "./call/call-options.ts";
import { CallAbort } from "./call/call-abort.ts";
import { CallRouter } from "./call/call-router.ts";
import { ClientCall } from "./call/client-call.ts";
import { EndpointNames } from "./discovery/endpoint-names.ts";
import { GroupStreams } from "./stream/group-streams.ts";
import type { Endpoint, LinkOptions } from "./discovery/link.ts";
import { Links } from "./discovery/links.ts";
import { MemberWatch } from "./discovery/member-watch.ts";
import { SessionCalls } from "./session/session-calls.ts";
import type {
  ServiceMethod,
  StreamCommand,
  StreamingKey,
  StreamOptions,
  StreamRequest,
  StreamResponse,
} from "./stream/stream-options.ts";
import type { GivenMethod } from "./stream/stream-method.ts";

const ALL_GROUPS: ReadonlySet<number> = new Set();
const REFRESH_MS = 5000;
const LOCATE_MS = 1000;
const MAX_WAITING_CALLS = 500_000;
/** What the answer to gathered calls may need. */
const GATHERED_FRAME_BYTES = 128 << 10;
/** The longest time that a timer takes. */
const MAX_TIMER_MS = 0x7fff_ffff;

export interface RaftClientOptions {
  /** Some nodes of the cluster; the others are learned from hints. */
  readonly endpoints: readonly Endpoint[];
  /** Milliseconds that a call may take, retries included. Default 10 000. */
  readonly timeoutMs?: number | undefined;
  /** Milliseconds between looks at who the members are. Default 5000. */
  readonly refreshMs?: number | undefined;
  /**
   * Calls to one group that may wait until its leader is known or has room for them; more fail with DT_RPC_FLOW_CONTROL.
   * Default 500 000, which take about 270 MB with small keys and values.
   */
  readonly maxWaitingCalls?: number | undefined;
  /** For the connections; see @dt/rpc. */
  readonly rpc?: LinkOptions | undefined;
}

/**
 * Calls the leader of a group, whoever that is. What certainly was not executed (no connection, not the leader,
 * stopping) is repeated until the deadline; what may have been executed is repeated only when it is idempotent.
 */
export class RaftClient {
  readonly #timeoutMs: number;
  readonly #hasLargeFrames: boolean;
  readonly #links: Links;
  readonly #names: EndpointNames;
  readonly #router: CallRouter;
  readonly #streams: GroupStreams;
  readonly #sessions: SessionCalls;
  readonly #watch: MemberWatch;

  constructor(options: RaftClientOptions) {
    checker.check(options, RULES);
    this.#timeoutMs = options.timeoutMs ?? 10_000;
    this.#hasLargeFrames = (options.rpc?.maxFrameBytes ?? Infinity) >= GATHERED_FRAME_BYTES;
    this.#links = new Links(options.endpoints, options.rpc ?? {});
    this.#names = new EndpointNames(this.#links, options.rpc?.lookup, (link) =>
      this.#router.leave(link),
    );
    this.#router = new CallRouter(
      this.#links,
      {
        onStatus: (reply) => this.#watch.note(reply),
        onSilent: (link) => void this.#names.check(link),
        onSearch: () => void this.#names.spread(),
        membersOf: (groupId) => this.#watch.membersOf(groupId),
        locate: (groupId) => this.#locate(groupId),
      },
      options.maxWaitingCalls ?? MAX_WAITING_CALLS,
    );
    this.#streams = new GroupStreams(this.#router);
    this.#sessions = new SessionCalls(this.#timeoutMs, {
      open: (groupId) =>
        this.call(OPEN_SESSION_COMMAND, groupId, encodeNothing, null, decodeSessionKey, {
          idempotent: true,
        }),
      call: (groupId, call, decode, callOptions) =>
        this.#call(SESSION_CALL_COMMAND, groupId, encodeSessionCall, call, decode, callOptions),
    });
    this.#watch = new MemberWatch(
      {
        routes: () => this.#router.routes(),
        onMember: (endpoint) => void this.#links.learn(endpoint),
        onGone: (name) => this.#forget(name),
        learned: () => this.#links.learned(),
        status: (endpoint, groupIds) => this.#statusOf(endpoint, groupIds, this.#timeoutMs),
      },
      options.refreshMs ?? REFRESH_MS,
    );
  }

  /** What a call may take that has no time of its own. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /**
   * One call to the leader of `groupId`. Rejects with DT_RAFT_NO_LEADER (never executed),
   * DT_RAFT_GROUP_NOT_FOUND (no node has the group), DT_RAFT_OUTCOME_UNKNOWN (may have been executed), DT_RAFT_CANCELLED
   * (by the signal), DT_RAFT_OPTIONS for a time that is no number, or the `RpcError` of a coded rejection; those of the group
   * itself have its code, such as DT_RAFT_NO_SPACE.
   */
  call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    options?: CallOptions,
  ): Promise<T> {
    const timeoutMs = options?.timeoutMs ?? this.#timeoutMs;
    if (Number.isNaN(timeoutMs)) {
      return Promise.reject(timeIsNoNumber());
    }
    this.#router.routeOf(groupId).sendGathered();
    if (options?.session === true) {
      const body = encode as Encode<unknown>;
      return this.#sessions.call(command, groupId, body, argument, decode, options);
    }
    return this.#call(command, groupId, encode, argument, decode, options);
  }

  /**
   * For who gathers calls to send them as one. `send` runs once, before the next call to the group, whoever makes or gathers it, and
   * before this client closes: so no later call overtakes them. False, and it never runs, where each call has to count by itself:
   * while calls wait for a leader or for room, and with frames of less than 128 KiB.
   */
  gather(groupId: number, send: () => void): boolean {
    const route = this.#router.routeOf(groupId);
    route.sendGathered();
    const isFree = this.#hasLargeFrames && route.leader !== null && route.backlog.count === 0;
    route.gathered = isFree ? send : null;
    return isFree;
  }

  #call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    options: CallOptions | undefined,
  ): Promise<T> {
    const timeoutMs = options?.timeoutMs ?? this.#timeoutMs;
    return new Promise<unknown>((resolve) => {
      const call = new ClientCall(
        this.#router,
        this.#router.routeOf(groupId),
        command,
        encode as Encode<unknown>,
        argument,
        decode,
        timeoutMs,
        performance.now() + timeoutMs,
        options,
        resolve,
      );
      if (options?.signal !== undefined && !this.#heed(options.signal, call)) {
        return;
      }
      if (options?.anyMember === true) {
        this.#router.dispatchToAny(call);
      } else {
        this.#router.dispatch(call);
      }
    }) as Promise<T>;
  }

  /**
   * Opens a stream at the leader of `groupId`, and opens it again after a break: `request` makes the request of each
   * attempt from the last message that has come, null before the first one. It is called when the reader has taken every
   * message and asks for more, so a request for what follows that message misses nothing and gets nothing twice.
   *
   * The loop ends when the node ends the stream in good order. It throws as `call` rejects; `mayHaveExecuted` then
   * speaks of the last attempt.
   */
  stream<D extends ServiceDefinition, K extends StreamingKey<D>>(
    method: ServiceMethod<D, K>,
    groupId: number,
    request: (last: StreamResponse<D["methods"][K]> | null) => StreamRequest<D["methods"][K]>,
    options?: StreamOptions,
  ): Responses<StreamResponse<D["methods"][K]>>;
  stream<Q, R>(
    command: StreamCommand<Q, R>,
    groupId: number,
    request: (last: R | null) => Q,
    options?: StreamOptions,
  ): Responses<R>;
  stream(
    method: GivenMethod,
    groupId: number,
    request: (last: never) => unknown,
    options: StreamOptions = {},
  ): Responses<unknown> {
    const next = request as (last: unknown) => unknown;
    return this.#streams.open(method, groupId, next, options, this.#timeoutMs);
  }

  /** What the node at `endpoint` says about itself and its groups. */
  status(endpoint: Endpoint, timeoutMs: number = this.#timeoutMs): Promise<StatusReply> {
    return this.#statusOf(endpoint, ALL_GROUPS, timeoutMs);
  }

  async #statusOf(
    endpoint: Endpoint,
    groupIds: ReadonlySet<number>,
    timeoutMs: number,
  ): Promise<StatusReply> {
    this.#assertUsable(timeoutMs);
    const { client } = this.#links.to(endpoint);
    await client.connect();
    return client.call(STATUS_COMMAND, 0, timeoutMs, encodeGroupIds, groupIds, decodeStatusReply);
  }

  /** Has one node take a snapshot of a group now; resolves when it is durable there. */
  async takeSnapshot(
    endpoint: Endpoint,
    groupId: number,
    timeoutMs: number = this.#timeoutMs,
  ): Promise<SnapshotTaken> {
    this.#assertUsable(timeoutMs);
    const { client } = this.#links.to(endpoint);
    await client.connect();
    return client.call(
      SNAPSHOT_COMMAND,
      groupId,
      timeoutMs,
      encodeNothing,
      null,
      decodeSnapshotTaken,
    );
  }

  /**
   * For services of one node, whatever its groups are: `createClient` of @dt/rpc calls them, with `waitForConnection: true`.
   */
  channelTo(endpoint: Endpoint): Channel {
    return this.#links.hold(endpoint).client;
  }

  /** As `channelTo`, with a connection. Rejects as soon as an attempt to connect fails, and when `signal` is aborted. */
  async connectTo(endpoint: Endpoint, signal?: AbortSignal): Promise<Channel> {
    const { client } = this.#links.hold(endpoint);
    await client.connect(signal === undefined ? {} : { signal });
    return client;
  }

  /** The nodes this client knows, configured and learned. */
  endpoints(): Endpoint[] {
    return this.#links.all().map((link) => link.endpoint);
  }

  /** Fails what is in flight and closes every connection. Idempotent. */
  async close(): Promise<void> {
    for (const route of this.#router.routes()) {
      route.sendGathered();
    }
    this.#router.close();
    this.#streams.close();
    this.#watch.close();
    await this.#links.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Has the signal end the call; false when it has done so already. */
  #heed(signal: AbortSignal, call: ClientCall): boolean {
    call.abort = new CallAbort(signal, () => this.#router.cancel(call));
    if (signal.aborted) {
      this.#router.cancel(call);
    }
    return !signal.aborted;
  }

  /** Where nodes say that a group lives which they do not have; those of earlier versions say nothing. */
  async #locate(groupId: number): Promise<Endpoint[]> {
    const answers = await Promise.allSettled(
      this.#links
        .all()
        .filter(({ client }) => client.isConnected)
        .map(({ client }) =>
          client.call(LOCATE_COMMAND, 0, LOCATE_MS, encodeGroupId, groupId, decodeMembers),
        ),
    );
    return answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
  }

  /** A node that is no member any more. What it has been asked it answers or refuses within a moment. */
  #forget(name: string): void {
    const link = this.#links.remove(name);
    if (link !== null) {
      this.#router.leave(link);
      void link.client.close();
    }
  }

  #assertUsable(timeoutMs: number): void {
    if (Number.isNaN(timeoutMs)) {
      throw timeIsNoNumber();
    }
    if (this.#router.isClosed) {
      throw new RaftError({ code: "DT_RAFT_CLIENT_CLOSED" });
    }
  }
}

const RULES = {
  endpoints: is.matching(
    "an array of one or more addresses",
    (list: unknown[]) => Array.isArray(list) && list.length > 0,
  ),
  timeoutMs: is.optional(is.matching("a number above 0", (ms: number) => ms > 0)),
  refreshMs: is.optional(
    is.matching(`within 1..${MAX_TIMER_MS}`, (ms: number) => ms >= 1 && ms <= MAX_TIMER_MS),
  ),
  maxWaitingCalls: is.optional(is.integer(1)),
};

function timeIsNoNumber(): RaftError {
  return new RaftError({ code: "DT_RAFT_OPTIONS", problems: ["timeoutMs: not a number"] });
}
