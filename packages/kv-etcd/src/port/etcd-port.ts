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
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import {
  createServer as createTlsServer,
  type SecureContextOptions,
  type Server as TlsServer,
  type TlsOptions,
} from "node:tls";
import type { EtcdHost } from "../etcd-host.ts";
import { GrpcStatus } from "../protocol/etcd-error.ts";
import { EtcdStore } from "../services/store.ts";
import { serveGrpc } from "./grpc.ts";
import { serveJson } from "./gateway.ts";

/** Why a request over HTTP is not taken. */
interface HttpRejection {
  readonly status: number;
  readonly message: string;
}

export interface EtcdPortOptions {
  /** Default: none, the port speaks without TLS. */
  readonly tls?: TlsOptions | undefined;
  /** Connections at the same time; those over it are closed. Default 10 000. */
  readonly maxConnections?: number;
  /** Says why a request in JSON is refused by its headers; null lets it pass. Default: all pass. */
  readonly refusal?: (headers: IncomingHttpHeaders) => HttpRejection | null;
  /** Told of what nobody expected: a mistake of this package. Default: nobody. */
  readonly onError?: (error: unknown) => void;
}

/** What every connection with HTTP/2 begins with. */
const PREFACE = "PRI";
const PROTOCOLS = ["h2", "http/1.1"];
/** A connection that says nothing for so long is closed. */
const SILENT_MS = 10_000;
/** So is one that stops in the middle of a request, or does not read its answer. */
const IDLE_MS = 30_000;
/** New calls over a connection are refused while answers of this size wait in it. A range may be large; Node has 10. */
const SESSION_MIB = 256;
/** Calls and streams over one connection at the same time. Clients let others wait, also behind thousands that wait for a lock. */
const MAX_STREAMS = 10_000;
/** Clients that have vanished without a word are found so. */
const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

/** Listens for clients of etcd: gRPC and JSON at the same port. */
export class EtcdPort {
  readonly #server: Server;
  /** Null without TLS. */
  readonly #tlsServer: TlsServer | null;
  readonly #http: HttpServer;
  readonly #http2: Http2Server;
  readonly #sockets = new Set<Socket>();

  constructor(host: EtcdHost, options: EtcdPortOptions = {}) {
    const { tls, maxConnections = 10_000, refusal = () => null, onError = () => {} } = options;
    const store = new EtcdStore(host);
    this.#http = createHttpServer((request, response) => {
      const rejected = refusal(request.headers);
      if (rejected === null) {
        serveJson(store, request, response).catch(onError);
      } else {
        const { status, message } = rejected;
        response.writeHead(status, { "content-type": "application/json" });
        response.end(JSON.stringify({ error: message, message, code: GrpcStatus.denied }));
      }
    });
    this.#http.setTimeout(IDLE_MS);
    // `refusal` is about web pages, which cannot send gRPC: browsers speak HTTP/2 over TLS alone, where the certificate has to be
    // that of the page, and ask before they send its content type elsewhere.
    this.#http2 = createHttp2Server({
      maxSessionMemory: SESSION_MIB,
      settings: { maxConcurrentStreams: MAX_STREAMS },
    });
    this.#http2.on("stream", (stream, headers) => {
      serveGrpc(store, stream as ServerHttp2Stream, headers).catch(onError);
    });
    this.#http2.on("session", drainLastCalls);
    // Clients come and go; each of their calls hears of it.
    this.#http2.on("sessionError", () => {});
    const serve = (socket: Socket): void => this.#serve(socket);
    this.#tlsServer =
      tls === undefined
        ? null
        : createTlsServer({ ...KEEP_ALIVE, ...tls, ALPNProtocols: PROTOCOLS }, serve);
    this.#server = this.#tlsServer ?? createServer(KEEP_ALIVE, serve);
    this.#server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.on("close", () => this.#sockets.delete(socket));
    });
    this.#server.maxConnections = maxConnections;
  }

  /** Resolves with the port. Rejects with the system's error. */
  listen(host: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen({ host, port }, () => {
        this.#server.off("error", reject);
        resolve((this.#server.address() as AddressInfo).port);
      });
    });
  }

  /** For the connections to come. */
  reloadTls(material: SecureContextOptions): void {
    this.#tlsServer?.setSecureContext(material);
  }

  close(): Promise<void> {
    this.#sockets.forEach((socket) => socket.destroy());
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }

  #serve(socket: Socket): void {
    socket.setNoDelay(true);
    socket.on("error", () => socket.destroy());
    const silent = setTimeout(() => socket.destroy(), SILENT_MS).unref();
    // Not by `data`: then nothing could be put back for who reads next.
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

/**
 * A client that closes a connection says so with a GOAWAY, which may overtake its last calls. Node would refuse those; here
 * the session stays open until they are answered, as with etcd. Then Node closes it: it does not read the end of the socket.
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
    stream.once("close", end);
  });
  // Node calls it for the GOAWAY. The calls behind that come with the same bytes.
  session.close = () => {
    isLeaving = true;
    setImmediate(closeWhenDone);
  };
}
