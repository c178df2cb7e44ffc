import { RpcClient, RpcError, Status, type ClientOptions } from "@dt/rpc";
import type { RaftClient } from "@dt/raft";
import { formatAddress, type HostPort } from "@dt/server";
import { viewCluster, type ClusterView, type NodeView } from "./cluster-view.ts";
import { within } from "./time-limit.ts";
import { connect } from "node:tls";

/** What a client that speaks TLS finds in the answer of a node that does not. */
const NO_TLS: ReadonlySet<string> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
]);
/** The node took the connection and ended it without a word. */
const CUT_OFF: ReadonlySet<string> = new Set(["EOF", "ECONNRESET"]);

/** What to do when only one side speaks TLS; null when that is not why a connection failed. */
async function adviceOnTls(
  address: HostPort,
  { fault }: RpcError,
  usesTls: boolean,
): Promise<string | null> {
  if (usesTls) {
    return fault.code === "DT_RPC_TLS" && NO_TLS.has(fault.reason)
      ? "the node does not speak TLS: leave out --tls-ca and DT_TLS_CA"
      : null;
  }
  const isCutOff =
    fault.code === "DT_RPC_CONNECTION_LOST" ||
    (fault.code === "DT_RPC_CONNECT" && CUT_OFF.has(fault.errno));
  return isCutOff && (await speaksTls(address))
    ? "the node speaks TLS: name whose certificates to trust with --tls-ca or DT_TLS_CA"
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

/** How long other nodes may take to accept a client that one has refused. */
const OTHERS_MS = 500;

/** Why no node lets this client in. */
export interface Rejection {
  readonly error: RpcError;
  /** What the user can do about it, where the error does not tell. */
  readonly advice: string | null;
}

/**
 * Asks each node once when a command begins. A client that is refused for its password or certificate is so until its
 * user changes something: the command need not try until its time is over.
 */
export class ConnectionProbe {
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

  /** Resolves when it is sure that no node lets this client in; with null when one does, or may later. */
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

  /** Every node as it is now. The time holds for connecting, too: a node that hangs may accept a connection. */
  async view(timeoutMs: number): Promise<ClusterView> {
    const views = await Promise.all(
      this.#addresses.map((address) =>
        within(viewCluster(this.#client, [address], timeoutMs), timeoutMs, lateView(address)),
      ),
    );
    const leaders = views.toSorted((a, b) => termOf(b) - termOf(a));
    return { nodes: views.flatMap(({ nodes }) => nodes), leader: leaders[0]?.leader ?? null };
  }

  /** Null when a node may let the client in later. */
  async #explain(errors: ReadonlyMap<HostPort, RpcError>): Promise<Rejection | null> {
    for (const [address, error] of errors) {
      const advice = await adviceOnTls(address, error, this.#rpc.tls !== undefined);
      if (advice !== null) {
        return { error, advice };
      }
      if (isRejection(error)) {
        return (await this.#isAccepted(address)) ? null : { error, advice };
      }
    }
    return null;
  }

  /** Credentials may have a second form, such as a password without the blanks at its end. */
  async #isAccepted({ host, port }: HostPort): Promise<boolean> {
    const client = new RpcClient({ ...this.#rpc, address: { host, port } });
    try {
      await client.connect();
      return true;
    } catch {
      // Refused again, for the reason that is known.
      return false;
    } finally {
      await client.close();
    }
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

/** The term of the node that leads in this view of one node; 0 when it does not. */
function termOf({ nodes, leader }: ClusterView): number {
  const [node] = nodes;
  return leader !== null && node?.isReachable === true ? node.term : 0;
}

/** As @dt/rpc sees it: credentials and certificates that were refused once will be again. */
function isRejection(error: unknown): boolean {
  return (
    error instanceof RpcError &&
    (error.status === Status.unauthenticated ||
      error.status === Status.denied ||
      error.code === "DT_RPC_UNAUTHENTICATED" ||
      error.code === "DT_RPC_TLS")
  );
}
