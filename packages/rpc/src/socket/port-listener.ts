import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import {
  createServer as createTlsServer,
  type SecureContextOptions,
  type Server as TlsServer,
  type TlsOptions,
} from "node:tls";
import { checkListenAddress } from "./listener.ts";

/** Detects clients that disappeared without closing the connection. */
const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

/** Accepts the connections of a port that serves another system's protocol, with or without TLS. */
export abstract class PortListener {
  readonly #server: Server;
  /** Null without TLS. */
  readonly #tlsServer: TlsServer | null;
  readonly #connections = new Set<Socket>();

  constructor(
    tls: TlsOptions | undefined,
    maxConnections: number,
    serve: (socket: Socket) => void,
  ) {
    const accept = (socket: Socket): void => {
      socket.setNoDelay(true);
      // A close event follows, which notifies pending requests.
      socket.on("error", () => socket.destroy());
      serve(socket);
    };
    this.#tlsServer = tls === undefined ? null : createTlsServer({ ...KEEP_ALIVE, ...tls }, accept);
    // Node reports a handshake that has timed out, but leaves its socket open.
    this.#tlsServer?.on("tlsClientError", (_, socket) => socket.destroy());
    this.#server = this.#tlsServer ?? createServer(KEEP_ALIVE, accept);
    this.#server.on("connection", (socket: Socket) => {
      this.#connections.add(socket);
      socket.on("close", () => this.#connections.delete(socket));
    });
    this.#server.maxConnections = maxConnections;
  }

  /**
   * Starts listening and resolves with the port. Rejects with the system error, or with DT_RPC_OPTIONS without a host. Workers of `node:cluster` share the
   * port unless it is `exclusive`, which a port that serves one node must be.
   */
  listen(host: string, port: number, options: { exclusive?: boolean } = {}): Promise<number> {
    return new Promise((resolve, reject) => {
      checkListenAddress({ host, port });
      this.#server.once("error", reject);
      this.#server.listen({ host, port, exclusive: options.exclusive }, () => {
        this.#server.off("error", reject);
        resolve((this.#server.address() as AddressInfo).port);
      });
    });
  }

  /** Replaces the TLS certificates for new connections. */
  reloadTls(material: SecureContextOptions): void {
    this.#tlsServer?.setSecureContext(material);
  }

  /** Closes all connections and stops listening. */
  close(): Promise<void> {
    this.#connections.forEach((socket) => socket.destroy());
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }
}
