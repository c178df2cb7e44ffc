import { connect } from "node:tls";
import type { HostPort } from "@dt/cluster";
import { formatAddress, within } from "@dt/cluster/internal";
import { RaftError, type RaftClient } from "@dt/raft";
import { RpcError, type ClientOptions } from "@dt/rpc";
import { isPermanentFailure } from "@dt/rpc/internal";
import { endsInSpace } from "@dt/server/internal";
import { nameCall } from "../failure.ts";
import {
  findUnlistedLeader,
  viewCluster,
  type ClusterView,
  type NodeView,
} from "./cluster-view.ts";

/** Errors that a TLS client gets from a node without TLS. */
const NO_TLS: ReadonlySet<string> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
]);
/** The node accepted the connection and closed it without sending anything. */
const CUT_OFF: ReadonlySet<string> = new Set(["EOF", "ECONNRESET"]);

/** Returns a hint if the connection failed because only one side uses TLS, otherwise null. */
async function adviceOnTls(
  address: HostPort,
  { fault }: RpcError,
  usesTls: boolean,
): Promise<string | null> {
  if (usesTls) {
    return fault.code === "DT_RPC_TLS" && NO_TLS.has(fault.reason)
      ? "the node does not use TLS: omit --tls-ca and unset DT_TLS_CA"
      : null;
  }
  const isCutOff =
    fault.code === "DT_RPC_CONNECTION_LOST" ||
    (fault.code === "DT_RPC_CONNECT" && CUT_OFF.has(fault.errno));
  return isCutOff && (await speaksTls(address))
    ? "the node requires TLS: pass the CA certificate with --tls-ca or DT_TLS_CA"
    : null;
}

/** Nothing is sent after the handshake, and no certificate is trusted. */
function speaksTls({ host, port }: HostPort): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false }, () => end(true));
    const end = (response: boolean): void => {
      resolve(response);
      socket.destroy();
    };
    socket.on("error", () => end(false));
    socket.on("close", () => end(false));
  });
}

const ADVICE_ON_SPACE =
  "the password in the file ends in a space: remove it, unless it is part of the password";

/** How long to wait for another node to accept the client after one has rejected it. */
const OTHERS_MS = 500;

/** Why no node accepts this client. */
export interface Rejection {
  readonly error: RpcError;
  /** A hint for the user, if the error does not imply one. */
  readonly advice: string | null;
}

/**
 * Calls each node once when a command starts. A rejected password or certificate stays rejected
 * until the user changes something, so the command need not retry until its timeout.
 */
export class ConnectionProbe {
  /** A hint if an endpoint responded with HTTP. That is no rejection, because a proxy may do so until its node is up. */
  adviceOnPort: string | null = null;
  readonly #client: RaftClient;
  readonly #addresses: readonly HostPort[];
  readonly #rpc: Omit<ClientOptions, "address">;

  constructor(
    client: RaftClient,
    addresses: readonly HostPort[],
    rpc: Omit<ClientOptions, "address">,
  ) {
    this.#client = client;
    this.#addresses = addresses;
    this.#rpc = rpc;
  }

  /** Resolves with the rejection if no node accepts this client, or with null if one does or may do so later. */
  rejection(timeoutMs: number): Promise<Rejection | null> {
    return new Promise((resolve) => {
      const errors = new Map<HostPort, RpcError>();
      let left = this.#addresses.length;
      let isDecided = false;
      const decide = async (): Promise<void> => {
        if (!isDecided) {
          isDecided = true;
          resolve(await this.#explain(errors));
        }
      };
      const onError = (address: HostPort, error: unknown): void => {
        left--;
        if (error instanceof RpcError) {
          errors.set(address, error);
        }
        if (left === 0) {
          void decide();
        } else if (isRejection(error)) {
          setTimeout(() => void decide(), OTHERS_MS).unref();
        }
      };
      for (const address of this.#addresses) {
        this.#client.status(address, timeoutMs).then(
          () => {
            isDecided = true;
            resolve(null);
          },
          (error: unknown) => onError(address, error),
        );
      }
    });
  }

  /** Returns a hint if the error may be caused by a stray space in the password file. */
  adviceOnLogin(error: unknown): string | null {
    const { code } = nameCall(error instanceof RaftError ? error.cause : error);
    return code === "DT_RPC_UNAUTHENTICATED" && endsInSpace(this.#rpc.auth)
      ? ADVICE_ON_SPACE
      : null;
  }

  /** Fetches every node's status. The timeout includes connecting, because a hung node may still accept connections. */
  async view(timeoutMs: number): Promise<ClusterView> {
    const given = await this.#viewOf(this.#addresses, timeoutMs);
    const unlisted = await findUnlistedLeader(this.#client, this.#addresses, given, timeoutMs);
    return unlisted === null
      ? given
      : { ...given, leader: (await this.#viewOf([unlisted], timeoutMs)).leader };
  }

  async #viewOf(addresses: readonly HostPort[], timeoutMs: number): Promise<ClusterView> {
    const views = await Promise.all(
      addresses.map((address) =>
        within(viewCluster(this.#client, [address], timeoutMs), timeoutMs, lateView(address)),
      ),
    );
    const leaders = views.toSorted((a, b) => termOf(b) - termOf(a));
    return { nodes: views.flatMap(({ nodes }) => nodes), leader: leaders[0]?.leader ?? null };
  }

  /** Returns null if a node may accept the client later. */
  async #explain(errors: ReadonlyMap<HostPort, RpcError>): Promise<Rejection | null> {
    for (const [address, error] of errors) {
      if (error.fault.code === "DT_RPC_PROTOCOL" && error.fault.isHttp === true) {
        this.adviceOnPort ??= `${formatAddress(address)} is an HTTP port: pass the node's native port in --endpoints or DT_ENDPOINTS`;
      }
      const advice = await adviceOnTls(address, error, this.#rpc.tls !== undefined);
      if (advice !== null) {
        return { error, advice };
      }
      if (isRejection(error)) {
        return { error, advice: this.adviceOnLogin(error) };
      }
    }
    return null;
  }
}

function lateView(address: HostPort): ClusterView {
  const node: NodeView = {
    address: formatAddress(address),
    isReachable: false,
    reason: "DT_RPC_TIMEOUT",
  };
  return { nodes: [node], leader: null };
}

/** Returns the node's term if it is the leader, otherwise 0. The view has one node. */
function termOf({ nodes, leader }: ClusterView): number {
  const [node] = nodes;
  return leader !== null && node?.isReachable === true ? node.term : 0;
}

function isRejection(error: unknown): boolean {
  return error instanceof RpcError && isPermanentFailure(error);
}
