import { randomBytes } from "node:crypto";
import type { LookupFunction } from "node:net";
import { is, type Rules, parseAddress } from "@dt/codec/internal";
import { BUILT_IN_CAPABILITIES } from "./wire/capabilities.ts";
import { checkServerAuth, type ServerAuthOptions } from "./auth/server-auth.ts";
import { COMPRESSION_CAPABILITIES } from "./compression/algorithm.ts";
import { checker, MAX_COUNT, MAX_MS } from "./util/option-check.ts";
import {
  withServerName,
  clientContext,
  serverContext,
  type ClientTls,
  type ServerTls,
} from "./tls/tls-options.ts";
import type { AsyncAuthorize } from "./auth/authorize.ts";
import type { ClientCredentials } from "./auth/mechanism.ts";
import type { Identity, Address } from "./handshake/peer.ts";

/** Options for each connection of a server or client. */
export interface ConnectionOptions {
  /** The description that this process sends to its peers. By default, `processId` is generated once per process. */
  identity?: Partial<Identity>;
  /** The largest frame accepted, in bytes. 1 KiB to 1 GiB. Default: 16 MiB. */
  maxFrameBytes?: number;
  /**
   * The most concurrent requests from one peer, and the most outgoing calls in flight. Further requests get
   * FLOW_CONTROL, which a peer that respects the limit never sees. 1 to 2^20. Default: 32,768.
   */
  maxInFlightRequests?: number;
  /**
   * The same limit for the total bytes of these requests. One request may exceed it. At least 1 KiB. Default: 64 MiB.
   */
  maxInFlightBytes?: number;
  /**
   * The most calls that wait for an in-flight slot or for room in the send buffer. Further calls fail with
   * DT_RPC_FLOW_CONTROL. With 0, a call fails unless it can be sent immediately. Default: 32,768.
   */
  maxWaitingCalls?: number;
  /**
   * The unread outgoing bytes at which calls wait, one-way messages are rejected and incoming
   * requests are queued. One frame may exceed it. At least 1 KiB. Default: 16 MiB.
   */
  maxSendBufferBytes?: number;
  /**
   * The unread outgoing bytes above which responses are replaced by FLOW_CONTROL errors. At twice this value
   * plus one frame, the connection is closed. At least `maxSendBufferBytes`. Default: 64 MiB.
   */
  maxReplyBacklogBytes?: number;
  /**
   * The most open streams in which one peer sends messages. Further ones get FLOW_CONTROL. Streams in which the peer
   * only receives may use up to three quarters of `maxInFlightRequests`. 0 disables both kinds. 0 to 2^20. Default:
   * 256.
   */
  maxStreams?: number;
  /** The receive window of a stream, in unconsumed messages. At least 2. Default: 256. */
  streamWindowMessages?: number;
  /**
   * The receive window of a stream, in bytes. One message may use at most half of it. A peer can make
   * this side buffer this value times `maxStreams`. 1 KiB to 1 GiB. Default: 1 MiB.
   */
  streamWindowBytes?: number;
  /**
   * Larger bodies are compressed if the peer has also enabled compression. Bodies over 256 KiB are never
   * compressed. 0 disables compression in both directions. At most 1 GiB. Default: 0.
   *
   * The peers use zstd if both offer it, and otherwise gzip, at the
   * fastest level. Limits apply to the uncompressed size, and a body is never expanded beyond its declared
   * length.
   *
   * Do not put secrets and untrusted input in the same body. The compressed length can reveal the secret.
   */
  compressAboveBytes?: number;
  /**
   * The handshake timeout in milliseconds. At least 1. It includes the login. A server allows the same time
   * again for TLS. Default: 5000.
   */
  handshakeTimeoutMs?: number;
  /** A peer that is silent for this many milliseconds is pinged. At least 10. Default: 5000. */
  pingIntervalMs?: number;
  /**
   * A peer that is silent for this many milliseconds is disconnected. At least twice `pingIntervalMs`.
   * After the local process was paused, the peer first gets a ping and time to respond. Default: 15,000.
   */
  peerTimeoutMs?: number;
}

/** Options of an `RpcServer`. */
export interface ServerOptions extends ConnectionOptions {
  /** The most concurrent connections. Further ones are closed immediately. 1 to 2^20. Default: 65,536. */
  maxConnections?: number;
  /**
   * The most concurrent handshakes. At the limit the oldest is aborted, so that prompt clients get
   * through a flood of stalled ones. 1 to 2^20. Default: 1024.
   */
  maxHandshakes?: number;
  /** Client authentication. Default: none, and all clients are anonymous. */
  auth?: ServerAuthOptions;
  /** Accepts only TLS connections. Default: no TLS. */
  tls?: ServerTls;
  /** Authorizes each request. Default: allow all. */
  authorize?: AsyncAuthorize;
}

/** Options of an `RpcClient`. */
export interface ClientOptions extends ConnectionOptions {
  /** The server, as an object or as `"host:port"`. */
  address: Address | string;
  /** The timeout for connecting and the handshake together, in milliseconds. At least 1. Default: 5000. */
  connectTimeoutMs?: number;
  /** Ends an attempt early if the server takes this long to accept the socket, or then to send its first response. @internal */
  firstResponseTimeoutMs?: number | undefined;
  /** The initial reconnect delay in milliseconds. At least 1. Each delay has 50% jitter. Default: 50. */
  reconnectMinMs?: number;
  /**
   * The reconnect delay doubles up to this many milliseconds. At least `reconnectMinMs`. It is also the
   * delay after rejected credentials or certificates. Default: 5000.
   */
  reconnectMaxMs?: number;
  /**
   * Resolves the host name for each connection attempt, like `dns.lookup`. Default: the system resolver.
   * Attempts then share their lookups, which leaves one of Node's two lookup threads to the application.
   * If a lookup fails or takes more than 500 ms, the attempt uses the last good address, unless the name no longer exists.
   * The first attempt of an `RpcClient`, an `RpcPool`, or a cluster client with one endpoint calls the resolver directly.
   */
  lookup?: LookupFunction;
  /** The client's credentials. With these, the client rejects a server that does not authenticate it. */
  auth?: ClientCredentials;
  /** Connects with TLS. Default: no TLS. */
  tls?: ClientTls;
}

export type ResolvedConnectionOptions = Readonly<
  Required<Omit<ConnectionOptions, "identity">> & { identity: Identity }
>;
export type ResolvedServerOptions = ResolvedConnectionOptions &
  Readonly<{
    maxConnections: number;
    maxHandshakes: number;
    auth: ServerAuthOptions | null;
    tls: ServerTls | null;
    authorize: AsyncAuthorize | null;
  }>;
export type ResolvedClientOptions = ResolvedConnectionOptions &
  Readonly<
    Required<Omit<ClientOptions, keyof ConnectionOptions | "address" | "lookup" | "auth" | "tls">>
  > &
  Readonly<{
    address: Address;
    lookup: LookupFunction | null;
    auth: ClientCredentials | null;
    tls: ClientTls | null;
  }>;

const MIB = 1024 * 1024;

const CONNECTION_DEFAULTS = {
  maxFrameBytes: 16 * MIB,
  maxInFlightRequests: 32_768,
  maxInFlightBytes: 64 * MIB,
  maxWaitingCalls: 32_768,
  maxSendBufferBytes: 16 * MIB,
  maxReplyBacklogBytes: 64 * MIB,
  maxStreams: 256,
  streamWindowMessages: 256,
  streamWindowBytes: MIB,
  compressAboveBytes: 0,
  handshakeTimeoutMs: 5000,
  pingIntervalMs: 5000,
  peerTimeoutMs: 15_000,
} as const;

/** The default value of each numeric option. */
export const DEFAULTS = {
  ...CONNECTION_DEFAULTS,
  maxConnections: 65_536,
  maxHandshakes: 1024,
  connectTimeoutMs: 5000,
  reconnectMinMs: 50,
  reconnectMaxMs: 5000,
} as const;

const RULES: Rules = {
  maxFrameBytes: is.integer(1024, 1024 * MIB),
  maxInFlightRequests: is.integer(1, MAX_COUNT),
  maxInFlightBytes: is.integer(1024),
  maxWaitingCalls: is.integer(0, MAX_COUNT),
  maxSendBufferBytes: is.integer(1024),
  maxReplyBacklogBytes: is.integer(1024),
  maxStreams: is.integer(0, MAX_COUNT),
  streamWindowMessages: is.integer(2, MAX_COUNT),
  streamWindowBytes: is.integer(1024, 1024 * MIB),
  compressAboveBytes: is.integer(0, 1024 * MIB),
  handshakeTimeoutMs: is.integer(1, MAX_MS),
  pingIntervalMs: is.integer(10, MAX_MS),
  peerTimeoutMs: is.integer(20, MAX_MS),
  maxConnections: is.integer(1, MAX_COUNT),
  maxHandshakes: is.integer(1, MAX_COUNT),
  connectTimeoutMs: is.integer(1, MAX_MS),
  firstResponseTimeoutMs: is.integer(1, MAX_MS),
  reconnectMinMs: is.integer(1, MAX_MS),
  reconnectMaxMs: is.integer(1, MAX_MS),
  identity: is.object,
  auth: is.object,
  tls: is.object,
  authorize: is.func,
  lookup: is.func,
};

const DEFAULT_IDENTITY: Identity = {
  processId: randomBytes(16).toString("hex"),
  nodeId: 0,
  clusterId: "",
  role: "",
  capabilities: [],
};

const IDENTITY_RULES = {
  processId: is.matching(
    "32 lower-case hexadecimal digits",
    (id) => typeof id === "string" && /^[0-9a-f]{32}$/.test(id),
  ),
  nodeId: is.integer(0),
  clusterId: is.string,
  role: is.string,
  capabilities: is.arrayOf(is.string),
};

const COMMON_DEFAULTS = {
  ...CONNECTION_DEFAULTS,
  identity: DEFAULT_IDENTITY,
  auth: null,
  tls: null,
};
const CREDENTIALS = is.shape({ name: is.string, start: is.func });
const ADDRESS = is.matching(
  '"host:port" or { host, port } with a port of 1..65535, or { path }',
  isAddress,
);

/** Throws DT_RPC_OPTIONS with every problem. */
export function resolveServerOptions(input: ServerOptions): ResolvedServerOptions {
  const problems: string[] = [];
  const { maxConnections, maxHandshakes } = DEFAULTS;
  const defaults = { ...COMMON_DEFAULTS, maxConnections, maxHandshakes, authorize: null };
  const options = fill<ResolvedServerOptions>(input, defaults, problems);
  if (options.auth !== null) {
    checkServerAuth(options.auth, problems);
  }
  if (options.tls !== null) {
    serverContext(options.tls, problems);
  }
  checker.reject(problems);
  return Object.freeze(options);
}

/** Throws DT_RPC_OPTIONS with every problem. */
export function resolveClientOptions(input: ClientOptions): ResolvedClientOptions {
  const problems: string[] = [];
  const { connectTimeoutMs, reconnectMinMs, reconnectMaxMs } = DEFAULTS;
  const own = {
    connectTimeoutMs,
    reconnectMinMs,
    reconnectMaxMs,
    firstResponseTimeoutMs: undefined,
    address: { path: "" },
    lookup: null,
  };
  const options = fill<ResolvedClientOptions>(input, { ...COMMON_DEFAULTS, ...own }, problems);
  if (options.reconnectMaxMs < options.reconnectMinMs) {
    problems.push("reconnectMaxMs: must not be less than reconnectMinMs");
  }
  const given = (typeof input.address === "string" && parseAddress(input.address)) || input.address;
  const address = ADDRESS(given, "address", problems)
    ? Object.freeze({ ...(given as Address) })
    : own.address;
  let { tls } = options;
  if (tls !== null) {
    clientContext(tls, problems);
    tls = withServerName(tls, address, problems);
  }
  if (options.auth !== null) {
    CREDENTIALS(options.auth, "auth", problems);
    if (options.auth.isReplayable && (input.tls ?? null) === null && "host" in address) {
      problems.push("auth: an eavesdropper could reuse these credentials; use them with tls");
    }
  }
  checker.reject(problems);
  return Object.freeze({ ...options, address, tls });
}

/** Applies the defaults, and checks the options that servers and clients share. */
function fill<T extends ResolvedConnectionOptions>(
  input: ConnectionOptions,
  defaults: T,
  problems: string[],
): T {
  checker.check({ options: input }, { options: is.object });
  const options = checker.fill(input, defaults, RULES, problems);
  if (options.peerTimeoutMs < 2 * options.pingIntervalMs) {
    problems.push("peerTimeoutMs: must be at least twice pingIntervalMs");
  }
  if (options.maxReplyBacklogBytes < options.maxSendBufferBytes) {
    problems.push("maxReplyBacklogBytes: must not be less than maxSendBufferBytes");
  }
  const given = checker.fill(
    options.identity,
    DEFAULT_IDENTITY,
    IDENTITY_RULES,
    problems,
    "identity.",
  );
  const own = options.compressAboveBytes > 0 ? COMPRESSION_CAPABILITIES : [];
  const all = new Set([...BUILT_IN_CAPABILITIES, ...own, ...given.capabilities]);
  return {
    ...options,
    identity: Object.freeze({ ...given, capabilities: Object.freeze([...all]) }),
  };
}

/** Whether the value is a valid address to connect to. */
export function isAddress(address: unknown): boolean {
  if (typeof address !== "object" || address === null) {
    return false;
  }
  if ("path" in address) {
    return typeof address.path === "string" && address.path !== "";
  }
  return (
    "host" in address &&
    typeof address.host === "string" &&
    "port" in address &&
    typeof address.port === "number" &&
    Number.isInteger(address.port) &&
    address.port >= 1 &&
    address.port <= 65_535
  );
}

/** "host:port", with brackets around an IPv6 address, or the path. */
export function describeAddress(address: Address): string {
  if ("path" in address) {
    return address.path;
  }
  const { host, port } = address;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the options with further capabilities for one handshake. */
export function announcing<T extends ResolvedConnectionOptions>(
  options: T,
  ...capabilities: readonly string[]
): T {
  const { identity } = options;
  return capabilities.length === 0
    ? options
    : {
        ...options,
        identity: { ...identity, capabilities: [...identity.capabilities, ...capabilities] },
      };
}
