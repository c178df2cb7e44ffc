import type { Socket } from "node:net";
import type { TlsOptions } from "node:tls";
import { asError, ANY, type OptionRules } from "@dt/codec/internal";
import { PortListener } from "@dt/rpc/internal";
import type { KafkaHost } from "../kafka-host.ts";
import { KafkaConnection } from "./kafka-connection.ts";
import { checker } from "@dt/mq/internal";

const KAFKA_PORT_RULES: OptionRules<KafkaPortOptions> = {
  tls: ANY,
  maxConnections: ANY,
  maxRequestBytes: ANY,
  onError: ANY,
};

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

/** Serves the Kafka protocol on a port. */
export class KafkaPort extends PortListener {
  readonly #host: KafkaHost;
  readonly #maxRequestBytes: number;
  readonly #onError: (error: Error, address: string) => void;

  constructor(host: KafkaHost, options: KafkaPortOptions = {}) {
    checker.checkOptions(options, KAFKA_PORT_RULES);
    const { tls, maxConnections = 10_000, maxRequestBytes = 32 << 20, onError } = options;
    super(tls, maxConnections, (socket) => void this.#serve(socket));
    this.#host = host;
    this.#maxRequestBytes = maxRequestBytes;
    this.#onError = onError ?? (() => {});
  }

  async #serve(socket: Socket): Promise<void> {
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
