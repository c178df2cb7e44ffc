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
import type { HostPort } from "@dt/cluster";
import type { ServerTls } from "@dt/rpc";
import type { Logger } from "pino";
import { tlsMaterial, tlsOptions } from "../security/tls-options.ts";
import { failureOf } from "./error-response.ts";
import type { HostGuard } from "./host-guard.ts";
import { HttpError } from "./http-error.ts";
import type { HttpResponse } from "./response.ts";
import { Routes, type Route } from "./route.ts";

const MESSAGES = {
  HPE_HEADER_OVERFLOW: ["DT_HTTP_HEADERS_TOO_LARGE", "the headers are too large"],
  ERR_HTTP_REQUEST_TIMEOUT: ["DT_HTTP_TOO_SLOW", "the request did not arrive in time"],
  HPE_INVALID_URL: ["DT_HTTP_REQUEST", "non-ASCII characters in a path must be percent-encoded"],
} as const;

/** Responds to a request that Node cannot parse, and closes its connection. */
function rejectUnreadable(error: Error & { readonly code?: string }, socket: Duplex): void {
  if (!socket.writable || error.code === "ECONNRESET") {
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
};
/** A client that reads nothing for this long is disconnected. */
const IDLE_MS = 30_000;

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
  /** Null without TLS. */
  readonly #tlsServer: TlsServer | null;
  /** By remote address, most recently used last. */
  readonly #sockets = new Map<string, Socket>();
  /** Connections with a request in flight. */
  readonly #busy = new Set<string>();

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

  /** Rejects with the system error. */
  async listen({ host, port }: HostPort): Promise<void> {
    await once(this.#server.listen({ host, port }), "listening");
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
    const gone = new AbortController();
    const end = this.#begin(request.socket);
    response.once("close", () => {
      end();
      gone.abort();
    });
    // A cluster operation may take minutes, during which the connection is silent.
    request.socket.setTimeout(0);
    const result = await this.#find(request, gone.signal);
    if (response.destroyed) {
      return; // The client has disconnected.
    }
    request.socket.setTimeout(IDLE_MS);
    const { status, body, contentType = "text/plain; charset=utf-8", headers } = result;
    const shared = {
      "Content-Type": contentType,
      "Cache-Control": "no-store",
      "X-Content-Type-Options": "nosniff",
      ...headers,
    };
    const isHead = request.method === "HEAD";
    if (typeof body === "string" || body instanceof Uint8Array) {
      const bytes = Buffer.from(body);
      response.writeHead(status, { ...shared, "Content-Length": bytes.length });
      response.end(isHead ? undefined : bytes);
    } else {
      response.writeHead(status, shared);
      if (isHead) {
        response.end();
      } else {
        await sendPieces(response, body, gone.signal);
      }
    }
  }

  /** Never rejects. */
  async #find(request: IncomingMessage, signal: AbortSignal): Promise<HttpResponse> {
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
      return await handle({ request, rest, parameters, signal });
    } catch (error) {
      if (signal.aborted || (request.destroyed && !request.complete)) {
        return CLIENT_GONE;
      }
      const isRead = request.method === "GET" || request.method === "HEAD";
      return failureOf(error, isRead, this.#parts.logger);
    }
  }
}

/** Never rejects. */
async function sendPieces(
  response: ServerResponse,
  pieces: AsyncIterable<string>,
  gone: AbortSignal,
): Promise<void> {
  try {
    for await (const piece of pieces) {
      if (!response.write(piece)) {
        await once(response, "drain", { signal: gone });
      }
    }
    response.end();
  } catch {
    response.destroy(); // The client has disconnected.
  }
}

/** The name is the same for a TCP socket and the TLS socket that wraps it. */
function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
