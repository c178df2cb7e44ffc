import { RpcClient, type ClientDeps, type ClientOptions, type Connection } from "@dt/rpc";
import { addressText } from "../../core/membership/address-text.ts";
import type { StatusReply } from "../../gen/raft.ts";
import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { decodeStatusReply, encodeGroupIds } from "../../transport/wire/status-codec.ts";

/** The network address of a node. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export type LinkOptions = Omit<ClientOptions, "address">;

/** A node's address and the client's automatically reconnecting connection to it. */
export class Link {
  readonly endpoint: Endpoint;
  readonly name: string;
  readonly client: RpcClient;
  /** The connection on which a call or stream has started since the last ping. */
  usedSincePing: Connection | null = null;
  /** The connection on which a ping is late. */
  suspected: Connection | null = null;
  /** The connection is about to be replaced, so calls are held back as for a suspected one. */
  isRetiring = false;
  /** How long a ping is expected to take. */
  roundTripMs = 0;
  /** Whether the node has reported the client's zone. */
  isLocal = false;

  /** `serverName` is the host name to verify the certificate against when the endpoint is one of its IP addresses. */
  constructor(
    endpoint: Endpoint,
    options: LinkOptions,
    serverName: string | null = null,
    deps: ClientDeps = {},
  ) {
    this.endpoint = endpoint;
    this.name = addressText(endpoint);
    const { tls } = options;
    const named = tls === undefined || serverName === null ? {} : { tls: { serverName, ...tls } };
    this.client = new RpcClient(
      {
        ...options,
        ...named,
        address: { host: endpoint.host, port: endpoint.port },
      },
      deps,
    );
  }

  get isSuspected(): boolean {
    return (
      this.isRetiring || (this.suspected !== null && this.suspected === this.client.connection)
    );
  }
}

/** Queries a connected node for its status and that of these groups. */
export function askStatus(
  client: RpcClient,
  groupIds: ReadonlySet<number>,
  timeoutMs: number,
): Promise<StatusReply> {
  return client.call(STATUS_COMMAND, 0, timeoutMs, encodeGroupIds, groupIds, decodeStatusReply);
}
