import { once } from "node:events";
import {
  createServer,
  STATUS_CODES,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from "node:http";
import { createServer as createTlsServer, type Server as TlsServer } from "node:https";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { HostPort } from "@dt/cluster";
import type { ServerTls } from "@dt/rpc";
import { RepeatLog, Reservation } from "@dt/rpc/internal";
import type { Logger } from "pino";
import { metric } from "../metrics/definitions.ts";
import type { Family } from "../metrics/family.ts";
import { HttpMetrics } from "../metrics/http-metrics.ts";
import { tlsMaterial, tlsOptions } from "../security/tls-options.ts";
import { failureOf } from "./error-response.ts";
import type { HostGuard } from "./host-guard.ts";
import { HttpError } from "./http-error.ts";
import { budgetExhausted, RequestMemory } from "./request-memory.ts";
import type { HttpResponse } from "./response.ts";
import { Routes, type Route } from "./route.ts";
import { sendBody } from "./send-body.ts";

const MESSAGES = {
  HPE_HEADER_OVERFLOW: ["DT_HTTP_HEADERS_TOO_LARGE", "the headers are too large"],
  ERR_HTTP_REQUEST_TIMEOUT: ["DT_HTTP_TOO_SLOW", "the request did not arrive in time"],
  HPE_INVALID_URL: ["DT_HTTP_REQUEST", "non-ASCII characters in a path must be percent-encoded"],
} as const;

/** Responds to a request that Node cannot parse, and closes its connection. */
function rejectUnreadable(error: Error & { readonly code?: string }, socket: Duplex): void {
  if (
    !socket.writable ||
    error.code === "ECONNRESET" ||
    error.code === "ERR_TLS_HANDSHAKE_TIMEOUT"
  ) {
    socket.destroy();
    return;
  }
  const [code, message] = MESSAGES[error.code as keyof typeof MESSAGES] ?? [
    "DT_HTTP_REQUEST",
    "not a valid HTTP/1.1 request",
  ];
  const { status, body, contentType } = new HttpError(code, message).toResponse();
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n` +
      `Content-Type: ${contentType}\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  );
}

const LIMITS: ServerOptions = {
  // Includes the path, which may hold an 8 KiB key with three characters for each byte.
  maxHeaderSize: 32 << 10,
  headersTimeout: 5000,
  requestTimeout: 10_000,
  keepAliveTimeout: 30_000,
  connectionsCheckingInterval: 5000,
  // Detects a client that has disappeared during a watch or a long poll.
  keepAlive: true,
  keepAliveInitialDelay: 30_000,
};
/** A client that reads nothing for this long is disconnected. */
const IDLE_MS = 30_000;
/** A response up to this size is sent even if the memory budget is exhausted. */
const SMALL_RESPONSE_BYTES = 64 << 10;
/** The most requests that may wait behind another one on a connection, and the estimated memory of each. */
const MAX_PIPELINED = 4096;
const PIPELINED_BYTES = 4096;

/** One reason for all responses, because capturing a stack for each is slow. */
const CLOSED = new DOMException("the response is closed", "AbortError");
const CLIENT_GONE: HttpResponse = { status: 400, body: "" };

export interface HttpPortParts {
  readonly routes: ReadonlyMap<string, Route>;
  readonly guard: HostGuard;
  /** Null for plain HTTP. */
  readonly tls: ServerTls | null;
  /** Beyond this, the connection that has been idle longest is closed. */
  readonly maxConnections: number;
  readonly logger: Logger;
}

/** A small HTTP server with optional TLS. */
export class HttpPort {
  readonly #routes: Routes;
  readonly #parts: HttpPortParts;
  readonly #server: Server;
  readonly #metrics = new HttpMetrics();
  readonly #failures = new RepeatLog((facts, message) => this.#parts.logger.error(facts, message), {
    message: "an HTTP request failed",
  });
  /** Null without TLS. */
  readonly #tlsServer: TlsServer | null;
  /** By remote address, most recently used last. */
  readonly #sockets = new Map<string, Socket>();
  /** Connections with a request in flight. */
  readonly #busy = new Set<string>();
  /** The number of requests that wait behind another one. */
  readonly #pipelined = new WeakMap<Socket, number>();

  constructor(parts: HttpPortParts) {
    const { tls } = parts;
    this.#parts = parts;
    this.#routes = new Routes(parts.routes);
    const onRequest = (request: IncomingMessage, response: ServerResponse): void =>
      void this.#respond(request, response);
    this.#tlsServer =
      tls === null ? null : createTlsServer({ ...LIMITS, ...tlsOptions(tls) }, onRequest);
    this.#server = this.#tlsServer ?? createServer(LIMITS, onRequest);
    this.#server.on("connection", (socket) => this.#onConnection(socket));
    this.#server.on("clientError", (error, socket) => {
      if (this.#busy.has(nameOf(socket as Socket))) {
        socket.destroy(); // A response may be in flight.
      } else {
        rejectUnreadable(error, socket);
      }
    });
    this.#server.setTimeout(IDLE_MS);
  }

  get metrics(): Family[] {
    const connections = metric("dt_http_connections", this.#sockets.size);
    return [...this.#metrics.collect(), connections];
  }

  /** Rejects with the system error. */
  async listen({ host, port }: HostPort): Promise<void> {
    await once(this.#server.listen({ host, port, exclusive: true }), "listening");
    const { logger } = this.#parts;
    this.#server.on("error", (error) => logger.error({ error }, "the HTTP port failed"));
  }

  /** Applies to new connections. */
  reloadTls(tls: ServerTls): void {
    this.#tlsServer?.setSecureContext(tlsMaterial(tls));
  }

  /** Also closes the connections. Idempotent. */
  async close(): Promise<void> {
    if (this.#server.listening) {
      const closed = new Promise((resolve) => this.#server.close(resolve));
      this.#server.closeAllConnections();
      // That omits the connections in a TLS handshake.
      this.#sockets.forEach((socket) => socket.destroy());
      await closed;
    }
  }

  /** Never rejects a new connection, because a failed probe would get the node restarted. */
  #onConnection(socket: Socket): void {
    const name = nameOf(socket);
    this.#sockets.set(name, socket);
    socket.once("close", () => this.#sockets.delete(name));
    if (this.#sockets.size > this.#parts.maxConnections) {
      const names = [...this.#sockets.keys()];
      const idle = names.find((each) => !this.#busy.has(each)) ?? names[0] ?? "";
      this.#sockets.get(idle)?.destroy();
    }
  }

  /** Marks the connection as busy, and returns a function that marks it as idle. */
  #begin(socket: Socket): () => void {
    const name = nameOf(socket);
    this.#busy.add(name);
    return () => {
      this.#busy.delete(name);
      const known = this.#sockets.get(name);
      if (known !== undefined) {
        this.#sockets.delete(name);
        this.#sockets.set(name, known);
      }
    };
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { socket } = request;
    if (response.socket === null && !(await this.#awaitTurn(request, response))) {
      return;
    }
    const gone = new AbortController();
    const memory = new RequestMemory(gone.signal, () => socket.destroy());
    const end = this.#begin(socket);
    response.once("close", () => {
      end();
      gone.abort(CLOSED);
    });
    // A cluster operation may take minutes, during which the connection is silent.
    socket.setTimeout(0);
    const found = await this.#find(request, gone.signal, memory);
    if (response.destroyed) {
      return; // The client has disconnected.
    }
    socket.setTimeout(IDLE_MS);
    const result = withinBudget(found, request, memory);
    const { status, body, contentType = "text/plain; charset=utf-8", headers } = result;
    this.#metrics.count(this.#routes.nameOf(request.url ?? ""), status, result.code);
    response.writeHead(status, {
      "Content-Type": contentType,
      "Cache-Control": "no-store",
      "X-Content-Type-Options": "nosniff",
      ...headers,
      ...(body instanceof Uint8Array && status !== 304 ? { "Content-Length": body.length } : {}),
    });
    if (request.method === "HEAD") {
      response.end();
    } else {
      await sendBody(response, body, memory, gone.signal);
    }
  }

  /**
   * Holds a pipelined request until the earlier responses are sent, so that a connection has one response in memory.
   * Returns false if the connection has closed.
   */
  async #awaitTurn(request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    const { socket } = request;
    const count = (this.#pipelined.get(socket) ?? 0) + 1;
    using memory = new Reservation("requests");
    if (count > MAX_PIPELINED || !memory.tryGrow(PIPELINED_BYTES)) {
      socket.destroy();
      return false;
    }
    this.#pipelined.set(socket, count);
    await new Promise((resolve) => {
      response.once("socket", resolve);
      request.once("close", resolve);
    });
    await nextTurn();
    this.#pipelined.set(socket, (this.#pipelined.get(socket) ?? 1) - 1);
    return !socket.destroyed;
  }

  /** Never rejects. */
  async #find(
    request: IncomingMessage,
    signal: AbortSignal,
    memory: RequestMemory,
  ): Promise<HttpResponse> {
    const report = (error: unknown): void => {
      const { remoteAddress, remotePort } = request.socket;
      this.#failures.note(String(error), { error, address: `${remoteAddress}:${remotePort}` });
    };
    try {
      this.#parts.guard.check(request);
      const [path = "", ...query] = (request.url ?? "").split("?");
      const found = this.#routes.find(path);
      if (found === null) {
        throw new HttpError(
          "DT_HTTP_PATH",
          `unknown path; the paths are ${this.#routes.paths.join(", ")}`,
        );
      }
      const { route, rest } = found;
      const handle = route[(request.method === "HEAD" ? "GET" : request.method) as keyof Route];
      if (handle === undefined) {
        const methods = Object.keys(route).join(", ");
        throw new HttpError("DT_HTTP_METHOD", `the allowed methods are ${methods}`, {
          Allow: methods,
        });
      }
      // Node decodes the URL's bytes as Latin-1.
      const text = Buffer.from(query.join("?"), "latin1").toString();
      const parameters = new URLSearchParams(text);
      return await handle({ request, rest, parameters, signal, memory, report });
    } catch (error) {
      if (signal.aborted || (request.destroyed && !request.complete)) {
        return CLIENT_GONE;
      }
      return failureOf(error, isRead(request), report);
    }
  }
}

function isRead({ method }: IncomingMessage): boolean {
  return method === "GET" || method === "HEAD";
}

/** Encodes the body and counts it in the budget. A large response that does not fit is replaced by an error. */
function withinBudget(
  response: HttpResponse,
  request: IncomingMessage,
  memory: RequestMemory,
): HttpResponse & { readonly body: Uint8Array | AsyncIterable<string> } {
  const body = typeof response.body === "string" ? Buffer.from(response.body) : response.body;
  const bytes = body instanceof Uint8Array ? body.length : 0;
  const { requests, responses } = memory;
  requests.resize(0);
  const fits = bytes <= responses.bytes || responses.tryKeep(bytes - responses.bytes);
  responses.resize(bytes);
  return fits || bytes <= SMALL_RESPONSE_BYTES || response.isEssential === true
    ? { ...response, body }
    : withinBudget(budgetExhausted(!isRead(request)).toResponse(), request, memory);
}

/** The name is the same for a TCP socket and the TLS socket that wraps it. */
function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
