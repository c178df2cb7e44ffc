import { randomBytes } from "node:crypto";
import type { LookupFunction } from "node:net";
import { is, type Rules } from "@dt/codec/internal";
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

/** Settings of each connection of a server or client. */
export interface ConnectionOptions {
  /** What this process tells its peers. A missing processId is made once per process. */
  identity?: Partial<Identity>;
  /** Largest frame that is received, in bytes; 1 KiB to 1 GiB. Default 16 MiB. */
  maxFrameBytes?: number;
  /**
   * Requests of one peer that are handled at a time; 1 to 2^20. More are answered FLOW_CONTROL,
   * which a peer that keeps to it never sees. It also limits the calls that this side has under
   * way. Default 32 768.
   */
  maxInFlightRequests?: number;
  /**
   * The same for the bytes of these requests; at least 1 KiB. One request may exceed it. Default 64
   * MiB.
   */
  maxInFlightBytes?: number;
  /**
   * Calls that may wait for a permit or for room in the send buffer; more fail with
   * DT_RPC_FLOW_CONTROL. 0 lets every call fail at once that cannot be sent at once. Default 32
   * 768.
   */
  maxWaitingCalls?: number;
  /**
   * Bytes that wait to be read by the peer before calls wait, one-ways are refused and requests of
   * the peer are put aside; at least 1 KiB. One frame may exceed it. Default 16 MiB.
   */
  maxSendBufferBytes?: number;
  /**
   * Bytes that wait to be read by the peer before replies are dropped, their callers getting
   * FLOW_CONTROL; at least maxSendBufferBytes. At the double, and a frame more, the connection is
   * closed. Default 64 MiB.
   */
  maxReplyBacklogBytes?: number;
  /**
   * Streams that a peer may have open here and in which it sends messages; 0 to 2^20. More are answered FLOW_CONTROL. Those
   * in which it only reads take three quarters of `maxInFlightRequests` at most, and none with 0. Default 256.
   */
  maxStreams?: number;
  /**
   * Messages of one stream that the peer may send ahead of what was dealt with; 2 or more. Default
   * 256.
   */
  streamWindowMessages?: number;
  /**
   * The same in bytes; 1 KiB to 1 GiB. A message has at most half of it. What a peer can make this
   * side hold for its streams is this times maxStreams. Default 1 MiB.
   */
  streamWindowBytes?: number;
  /**
   * Bodies of more bytes are sent compressed, to a peer that has it on too; up to 1 GiB. Those over
   * 256 KiB never are. 0 turns compression off for both directions of this side. Default 0.
   */
  compressAboveBytes?: number;
  /** Time for the handshake, in milliseconds; 1 or more. Default 5000. */
  handshakeTimeoutMs?: number;
  /**
   * A peer from which nothing came for so long is asked for a sign of life; 10 or more. Default
   * 5000.
   */
  pingIntervalMs?: number;
  /**
   * A peer from which nothing came for so long is given up; at least twice pingIntervalMs. Default
   * 15 000.
   */
  peerTimeoutMs?: number;
}

export interface ServerOptions extends ConnectionOptions {
  /** Connections at a time; more are closed at once. 1 to 2^20. Default 65 536. */
  maxConnections?: number;
  /**
   * Handshakes under way at a time; one more, and the one that has taken longest is given up, so
   * that peers which finish theirs at once get through a flood of such that never do. 1 to 2^20.
   * Default 1024.
   */
  maxHandshakes?: number;
  /** How clients prove who they are. Default: they need not, and are anonymous. */
  auth?: ServerAuthOptions;
  /** Speaks TLS and nothing else. Default: no TLS. */
  tls?: ServerTls;
  /** What a client may do. Default: everything. */
  authorize?: AsyncAuthorize;
}

export interface ClientOptions extends ConnectionOptions {
  address: Address;
  /** Time for connecting and the handshake together, in milliseconds; 1 or more. Default 5000. */
  connectTimeoutMs?: number;
  /** First pause before connecting again, in milliseconds; 1 or more. Default 50. */
  reconnectMinMs?: number;
  /** The pause doubles up to this many milliseconds; at least reconnectMinMs. Default 5000. */
  reconnectMaxMs?: number;
  /**
   * Finds the addresses of a host name, as `dns.lookup` does; asked anew for each attempt to connect. Default: that of
   * the system.
   */
  lookup?: LookupFunction;
  /** How this client proves who it is: it talks to no server that does not want to know. */
  auth?: ClientCredentials;
  /** Speaks TLS and nothing else. Default: no TLS. */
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
  Readonly<Required<Omit<ClientOptions, keyof ConnectionOptions | "lookup" | "auth" | "tls">>> &
  Readonly<{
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

/** Every default, by option. */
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
const ADDRESS = is.matching("{ host, port } with a port of 1..65535, or { path }", isAddress);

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
    address: { path: "" },
    lookup: null,
  };
  const options = fill<ResolvedClientOptions>(input, { ...COMMON_DEFAULTS, ...own }, problems);
  if (options.reconnectMaxMs < options.reconnectMinMs) {
    problems.push("reconnectMaxMs: less than reconnectMinMs");
  }
  const address = ADDRESS(input.address, "address", problems)
    ? Object.freeze({ ...input.address })
    : own.address;
  let { tls } = options;
  if (tls !== null) {
    clientContext(tls, problems);
    tls = withServerName(tls, address, problems);
  }
  if (options.auth !== null) {
    CREDENTIALS(options.auth, "auth", problems);
    if (options.auth.isReplayable && (input.tls ?? null) === null && "host" in address) {
      problems.push("auth: whoever listens could use these credentials; take tls with them");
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
    problems.push("peerTimeoutMs: less than twice pingIntervalMs");
  }
  if (options.maxReplyBacklogBytes < options.maxSendBufferBytes) {
    problems.push("maxReplyBacklogBytes: less than maxSendBufferBytes");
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

/** Whether a client can connect to it. */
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
