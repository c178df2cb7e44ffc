import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import {
  createServer as createTlsServer,
  type SecureContextOptions,
  type Server as TlsServer,
  type TlsOptions,
} from "node:tls";
import { asError } from "@dt/codec/internal";
import type { KafkaHost } from "../kafka-host.ts";
import { KafkaConnection } from "./kafka-connection.ts";

/** Options of the `KafkaPort` constructor. */
export interface KafkaPortOptions {
  /** TLS options. Default: no TLS. */
  readonly tls?: TlsOptions | undefined;
  /** Maximum concurrent connections. Further connections are closed. Default 10 000. */
  readonly maxConnections?: number;
  /** Maximum request size in bytes. Default 32 MiB. */
  readonly maxRequestBytes?: number;
  /** Called with the error that closed a connection, and the client's address. Default: ignores it. */
  readonly onError?: (error: Error, address: string) => void;
}

/** Detects clients that disappeared without closing the connection. */
const KEEP_ALIVE_MS = 30_000;

/** Serves the Kafka protocol on a port. */
export class KafkaPort {
  readonly #host: KafkaHost;
  readonly #maxRequestBytes: number;
  readonly #onError: (error: Error, address: string) => void;
  readonly #server: Server;
  /** Null without TLS. */
  readonly #tlsServer: TlsServer | null;
  readonly #connections = new Set<Socket>();

  constructor(host: KafkaHost, options: KafkaPortOptions = {}) {
    const { tls, maxConnections = 10_000, maxRequestBytes = 32 << 20, onError } = options;
    this.#host = host;
    this.#maxRequestBytes = maxRequestBytes;
    this.#onError = onError ?? (() => {});
    const serve = (socket: Socket): void => void this.#serve(socket);
    this.#tlsServer = tls === undefined ? null : createTlsServer(tls, serve);
    // Node reports a handshake that has timed out, but leaves its socket open.
    this.#tlsServer?.on("tlsClientError", (_, socket) => socket.destroy());
    this.#server = this.#tlsServer ?? createServer({ noDelay: true }, serve);
    this.#server.on("connection", (socket: Socket) => {
      socket.setKeepAlive(true, KEEP_ALIVE_MS);
      this.#connections.add(socket);
      socket.on("close", () => this.#connections.delete(socket));
    });
    this.#server.maxConnections = maxConnections;
  }

  /**
   * Starts listening and resolves with the port. Rejects with the system error. Workers of `node:cluster` share the
   * port unless it is `exclusive`, which a port that serves one node must be.
   */
  listen(host: string, port: number, options: { exclusive?: boolean } = {}): Promise<number> {
    return new Promise((resolve, reject) => {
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

  async #serve(socket: Socket): Promise<void> {
    // A close event follows, which notifies pending requests.
    socket.on("error", () => {});
    socket.setNoDelay(true);
    const host = this.#host;
    const address = `${socket.remoteAddress}:${socket.remotePort}`;
    const onError = (error: Error): void => this.#onError(error, address);
    try {
      const identity = await host.access.identify(socket);
      const peer = identity === null ? null : { identity, address };
      new KafkaConnection(socket, host, peer, this.#maxRequestBytes, onError).start();
    } catch (error) {
      socket.destroy();
      onError(asError(error));
    }
  }
}
