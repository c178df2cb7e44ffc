import {
  createServer as createHttpServer,
  type IncomingHttpHeaders,
  type Server as HttpServer,
} from "node:http";
import {
  createServer as createHttp2Server,
  type Http2Server,
  type ServerHttp2Stream,
  type ServerHttp2Session,
} from "node:http2";
import type { Socket } from "node:net";
import type { TlsOptions } from "node:tls";
import { ANY, type OptionRules } from "@dt/codec/internal";
import { PortListener, DEFAULT_LOGGER } from "@dt/rpc/internal";
import type { EtcdHost } from "../etcd-host.ts";
import { GrpcStatus } from "../protocol/etcd-error.ts";
import { EtcdStore } from "../services/store.ts";
import { GRPC_TYPE, serveGrpc } from "./grpc.ts";
import { serveJson } from "./gateway.ts";
import { overHttp1, overHttp2, sendJson, type HttpExchange } from "./http-exchange.ts";
import { checker } from "@dt/kv/internal";

const ETCD_PORT_RULES: OptionRules<EtcdPortOptions> = {
  tls: ANY,
  maxConnections: ANY,
  refusal: ANY,
  onError: ANY,
  onProtocolError: ANY,
};

/** The reason for rejecting an HTTP request. */
interface HttpRejection {
  readonly status: number;
  readonly message: string;
}

/** Options of the `EtcdPort` constructor. */
export interface EtcdPortOptions {
  /** TLS options. Default: no TLS. */
  readonly tls?: TlsOptions | undefined;
  /** Maximum concurrent connections. Further connections are closed. Default 10 000. */
  readonly maxConnections?: number;
  /** Checks the headers of a JSON request. Returns a rejection, or null to accept it. Default: accepts all requests. */
  readonly refusal?: (headers: IncomingHttpHeaders) => HttpRejection | null;
  /** Called with unexpected errors, which indicate a bug in this package, and the client's address. Default: prints them to standard error. */
  readonly onError?: (error: unknown, address: string) => void;
  /** Called when the port closes a connection that violates HTTP/2 or, from Node 26, cancels too many calls. Default: ignores it. */
  readonly onProtocolError?: (error: Error, address: string) => void;
}

/** The start of the HTTP/2 connection preface. */
const PREFACE = "PRI";
const PROTOCOLS = ["h2", "http/1.1"];
/** A new connection that sends nothing for this long is closed. */
const SILENT_MS = 10_000;
/** A connection that stalls within a request, or does not read its response, is closed after this time. */
const IDLE_MS = 30_000;
/**
 * New calls are rejected while a connection buffers this much response data. Node's default of 10
 * is too small for large ranges.
 */
const SESSION_MIB = 256;
/** Maximum concurrent streams per connection. Clients queue further calls, and thousands may be waiting for a lock. */
const MAX_STREAMS = 10_000;
/** Canceled streams per connection: at once, and per second. etcd's client cancels the stream of every watch and single renewal. */
const CANCELLATIONS = { streamResetBurst: 2 * MAX_STREAMS, streamResetRate: MAX_STREAMS };

/** Serves the etcd v3 API, with gRPC and the JSON gateway on the same port. */
export class EtcdPort extends PortListener {
  readonly #http: HttpServer;
  readonly #http2: Http2Server;

  constructor(host: EtcdHost, options: EtcdPortOptions = {}) {
    checker.checkOptions(options, ETCD_PORT_RULES);
    const { tls, maxConnections = 10_000, refusal = () => null, onError = printError } = options;
    super(tls && { ...tls, ALPNProtocols: PROTOCOLS }, maxConnections, (socket) =>
      this.#serve(socket),
    );
    const store = new EtcdStore(host);
    const report =
      (socket: Socket | undefined) =>
      (error: unknown): void =>
        onError(error, addressOf(socket));
    const serveHttp = (exchange: HttpExchange): void => {
      const rejected = refusal(exchange.headers);
      if (rejected === null) {
        serveJson(store, exchange).catch(report(exchange.socket));
      } else {
        const { status, message } = rejected;
        sendJson(exchange, status, { error: message, message, code: GrpcStatus.denied });
        exchange.body.resume();
      }
    };
    this.#http = createHttpServer((request, response) => serveHttp(overHttp1(request, response)));
    this.#http.setTimeout(IDLE_MS);
    // `refusal` protects against web pages, which cannot send gRPC. Browsers use HTTP/2 only over TLS, where the
    // certificate must match the page's host, and send a CORS preflight before using the gRPC content type
    // cross-origin.
    this.#http2 = createHttp2Server({
      ...CANCELLATIONS,
      maxSessionMemory: SESSION_MIB,
      settings: { maxConcurrentStreams: MAX_STREAMS },
    });
    this.#http2.on("stream", (stream: ServerHttp2Stream, headers) => {
      // The client has disconnected. The close event ends any pending work.
      stream.on("error", () => {});
      if (headers["content-type"]?.startsWith(GRPC_TYPE) === true) {
        serveGrpc(store, stream, headers).catch(report(stream.session?.socket));
      } else if (stream.session !== undefined) {
        stream.setTimeout(IDLE_MS, () => stream.destroy(new Error("the client is too slow")));
        serveHttp(overHttp2(stream, headers, stream.session.socket));
      }
    });
    this.#http2.on("session", drainLastCalls);
    this.#http2.on("session", requireSettings);
    this.#http2.on("session", (session: ServerHttp2Session) => {
      const address = addressOf(session.socket);
      session.on("error", (error: NodeJS.ErrnoException) => {
        if (error.code === "ERR_HTTP2_ERROR") {
          options.onProtocolError?.(error, address);
        }
      });
    });
    // Disconnects are normal, and each affected call handles its own error.
    this.#http2.on("sessionError", () => {});
  }

  #serve(socket: Socket): void {
    const silent = setTimeout(() => socket.destroy(), SILENT_MS).unref();
    // Use `readable` rather than `data`, so that the bytes can be put back for the HTTP server.
    socket.once("readable", () => {
      clearTimeout(silent);
      const first = socket.read() as Buffer | null;
      if (first === null) {
        socket.destroy();
        return;
      }
      socket.unshift(first);
      const isHttp2 = first.toString("latin1", 0, PREFACE.length) === PREFACE;
      (isHttp2 ? this.#http2 : this.#http).emit("connection", socket);
    });
  }
}

/** The socket of an HTTP/2 session throws once the session has closed. */
function addressOf(socket: Socket | undefined): string {
  try {
    return `${socket?.remoteAddress}:${socket?.remotePort}`;
  } catch {
    return "unknown";
  }
}

/** Closes a connection that does not complete the HTTP/2 handshake. */
function requireSettings(session: ServerHttp2Session): void {
  const timer = setTimeout(() => session.destroy(), SILENT_MS).unref();
  const stop = (): void => clearTimeout(timer);
  session.once("remoteSettings", stop).once("close", stop);
}

/**
 * A closing client sends a GOAWAY, which may overtake its last calls. Node would reject those
 * calls, so this keeps the session open until they complete, as etcd does. The session is then
 * closed explicitly, because Node does not read the end of the socket.
 */
function drainLastCalls(session: ServerHttp2Session): void {
  const close = session.close.bind(session);
  let calls = 0;
  let isLeaving = false;
  const closeWhenDone = (): void => {
    if (isLeaving && calls === 0) {
      close();
    }
  };
  const end = (): void => {
    calls--;
    closeWhenDone();
  };
  session.on("stream", (stream) => {
    calls++;
    stream.on("close", end);
  });
  // Node calls this on GOAWAY. The calls after it arrive in the same chunk.
  session.close = () => {
    isLeaving = true;
    setImmediate(closeWhenDone);
  };
}

function printError(err: unknown, address: string): void {
  DEFAULT_LOGGER.error({ err, address }, "an etcd request failed");
}
