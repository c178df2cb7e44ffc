import { once } from "node:events";
import { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pace } from "@dt/rpc/internal";
import type protobuf from "protobufjs";
import { EtcdError, GrpcStatus, rejected, toEtcdError } from "../protocol/etcd-error.ts";
import { readJson } from "../protocol/json.ts";
import { parseBody } from "../protocol/json-body.ts";
import { MAX_VALUES, type Plain } from "../protocol/messages.ts";
import type { EtcdResponse } from "../protocol/sliced-response.ts";
import { CLUSTER_VERSION, ETCD_VERSION } from "../services/cluster.ts";
import { endOf, type EtcdOrigin } from "../services/auth.ts";
import {
  call,
  JSON_METHODS,
  KEEP_ALIVE,
  LEADER_REQUEST,
  LEADER_RESPONSE,
  serveObserver,
  WATCH_REQUEST,
  WATCH_RESPONSE,
} from "../services/methods.ts";
import { rejectUnsupported } from "../services/unsupported.ts";
import type { EtcdStore } from "../services/store.ts";
import { WatchSession } from "../services/watch.ts";
import { MAX_REQUEST_BYTES } from "./grpc-frames.ts";
import { sendJson, type HttpExchange } from "./http-exchange.ts";
import { RequestMemory } from "./request-memory.ts";
import { ResponseWriter } from "./response-writer.ts";

/** Base64 makes a request larger than its protobuf form. */
const MAX_BODY_BYTES = 2 * MAX_REQUEST_BYTES;
/** A connection is closed if more requests wait for an earlier one. Node does not stop reading them. */
const MAX_PIPELINED = 1000;
/** The estimated time of a request in microseconds, without parsing. */
const REQUEST_COST = 30;
const WATCH_PATH = "/v3/watch";
const OBSERVE_PATH = "/v3/election/observe";
const KEEP_ALIVE_PATH = "/v3/lease/keepalive";
const PROBE_PATHS = new Set(["/health", "/livez", "/readyz"]);

const pipelined = new WeakMap<Socket, number>();

/** The body and the responses of one HTTP request. */
class JsonCall {
  readonly origin: EtcdOrigin;
  readonly requestMemory: RequestMemory;
  readonly writer: ResponseWriter;
  readonly #exchange: HttpExchange;

  constructor(exchange: HttpExchange) {
    const { socket, headers, response, transport } = exchange;
    const abort = (): void => void transport.destroy(new Error("the client is too slow"));
    this.#exchange = exchange;
    this.requestMemory = new RequestMemory(response, abort);
    this.writer = new ResponseWriter(response, abort);
    const token = headers.authorization ?? "";
    this.origin = { socket, token, response, memory: this.writer.memory };
  }

  /** Resolves with the messages of the body, of which there is at least one. */
  async read(type: protobuf.Type): Promise<Plain[]> {
    const body = await this.#readBody();
    await this.requestMemory.hold(body.length);
    await pace(REQUEST_COST + Math.min(body.length, 2 * MAX_VALUES) / 10 + body.length / 100);
    // A lock request or a stream may be idle indefinitely.
    this.#exchange.transport.setTimeout(0);
    return parseBody(body).map((value) => readJson(type, value));
  }

  async #readBody(): Promise<Buffer> {
    const announced = Number(this.#exchange.headers["content-length"] ?? MAX_BODY_BYTES);
    let body: Buffer = Buffer.alloc(0);
    let length = 0;
    for await (const each of this.#exchange.body.iterator({ destroyOnReturn: false })) {
      const chunk = each as Buffer;
      if (announced > MAX_BODY_BYTES || length + chunk.length > MAX_BODY_BYTES) {
        throw rejected("request is too large");
      }
      if (length === 0) {
        body = chunk;
      } else {
        // One growing buffer, because a list of tiny chunks would take far more memory than their bytes.
        if (length + chunk.length > body.length) {
          body = Buffer.concat([body], Math.min(announced, 4 * (length + chunk.length)));
        }
        chunk.copy(body, length);
      }
      length += chunk.length;
      if (length < announced) {
        await this.requestMemory.expect(chunk.length, announced);
      }
    }
    return body.subarray(0, length);
  }

  /** Sends the only response. */
  async respond(type: protobuf.Type, message: EtcdResponse): Promise<void> {
    const begin = (length: number | null): void => this.#begin(length);
    await this.writer.sendJson(type, message, begin, ["", ""]);
    this.#exchange.response.end();
  }

  /** From here on, errors are sent as a line of the stream. */
  beginStream(): void {
    this.#begin(null);
  }

  /** Sends one line of a stream, and resolves when the stream can accept more. */
  sendLine(type: protobuf.Type, message: EtcdResponse): Promise<void> {
    return this.writer.sendJson(type, message, () => this.#begin(null), ['{"result":', "}\n"]);
  }

  #begin(length: number | null): void {
    if (!this.#exchange.response.headersSent) {
      const sized = length === null ? {} : { "content-length": length };
      this.#exchange.writeHead(200, { "content-type": "application/json", ...sized });
    }
  }

  fail(error: unknown): void {
    const { response } = this.#exchange;
    const { message, status, httpStatus, reason } = toEtcdError(error);
    const body = { error: message, message, code: status, reason };
    if (this.writer.isPartial) {
      // The client must not mistake the part for the whole response.
      response.destroy(new Error(message));
    } else if (!response.headersSent) {
      sendJson(this.#exchange, httpStatus, body);
    } else if (!response.writableEnded) {
      response.end(`${JSON.stringify({ error: body })}\n`);
    }
  }
}

/** Serves one JSON request. Pipelined requests are handled one at a time. */
export async function serveJson(store: EtcdStore, exchange: HttpExchange): Promise<void> {
  const { method, url, socket, response } = exchange;
  response.on("error", () => {});
  if (response instanceof ServerResponse && response.socket === null) {
    const count = (pipelined.get(socket) ?? 0) + 1;
    pipelined.set(socket, count);
    if (count > MAX_PIPELINED) {
      socket.destroy();
      return;
    }
    await once(response, "socket");
    pipelined.set(socket, (pipelined.get(socket) ?? 1) - 1);
  }
  if (socket.destroyed) {
    return;
  }
  const json = new JsonCall(exchange);
  try {
    // /v3beta/ is an alias of /v3/.
    const path = url.replace(/^\/v3beta\//u, "/v3/").replace(/\?.*$/u, "");
    if (method === "GET" && path === "/version") {
      sendJson(exchange, 200, { etcdserver: ETCD_VERSION, etcdcluster: CLUSTER_VERSION });
    } else if (method === "GET" && PROBE_PATHS.has(path)) {
      const isLocal = path === "/livez" || /[?&]serializable=true(?:&|$)/u.test(url);
      const isHealthy = isLocal || (await store.host.status()).leaderId !== 0;
      sendJson(exchange, isHealthy ? 200 : 503, { health: String(isHealthy) });
    } else if (method !== "POST" && isEndpoint(path)) {
      const message = "Method Not Allowed";
      sendJson(
        exchange,
        405,
        { error: message, message, code: GrpcStatus.unimplemented },
        { allow: "POST" },
      );
    } else if (path === WATCH_PATH) {
      await serveWatch(store, json);
    } else if (path === OBSERVE_PATH) {
      await serveLeaders(store, json);
    } else if (path === KEEP_ALIVE_PATH) {
      await serveKeepAlive(store, json);
    } else {
      await serveMethod(store, path, json);
    }
  } catch (error) {
    json.fail(error);
  }
  json.requestMemory.release();
  json.writer.finish();
  // Discard the rest of a rejected body.
  exchange.body.resume();
}

function isEndpoint(path: string): boolean {
  return JSON_METHODS.has(path) || [WATCH_PATH, OBSERVE_PATH, KEEP_ALIVE_PATH].includes(path);
}

async function serveMethod(store: EtcdStore, path: string, json: JsonCall): Promise<void> {
  const method = JSON_METHODS.get(path);
  if (method === undefined) {
    rejectUnsupported(path);
    throw new EtcdError(GrpcStatus.notFound, "Not Found");
  }
  const [message = {}, ...others] = await json.read(method.request);
  if (others.length > 0) {
    throw new EtcdError(GrpcStatus.invalid, "the request body has more than one JSON value");
  }
  if (method.mayWait === true) {
    json.requestMemory.mayWait();
  }
  await json.respond(method.response, await call(method, store, message, json.origin));
}

async function serveKeepAlive(store: EtcdStore, json: JsonCall): Promise<void> {
  const { response } = json.origin;
  for (const message of await json.read(KEEP_ALIVE.request)) {
    await pace(REQUEST_COST);
    if (!response.destroyed) {
      await json.sendLine(KEEP_ALIVE.response, await call(KEEP_ALIVE, store, message, json.origin));
    }
  }
  response.end();
}

async function serveWatch(store: EtcdStore, json: JsonCall): Promise<void> {
  const messages = await json.read(WATCH_REQUEST);
  const sendLine = (message: EtcdResponse): Promise<void> => json.sendLine(WATCH_RESPONSE, message);
  const session = new WatchSession(store, json.origin, sendLine, (error) => json.fail(error));
  const closed = endOf(json.origin);
  closed.addEventListener("abort", () => session.close());
  json.beginStream();
  try {
    // Remove each message from the list, because the stream outlives the reservation for its body.
    for (
      let message = messages.shift();
      message !== undefined && !closed.aborted;
      message = messages.shift()
    ) {
      await pace(REQUEST_COST);
      await session.take(message);
    }
    json.requestMemory.release();
    if (!closed.aborted) {
      await once(closed, "abort");
    }
  } finally {
    session.close();
  }
}

async function serveLeaders(store: EtcdStore, json: JsonCall): Promise<void> {
  const [message = {}] = await json.read(LEADER_REQUEST);
  json.requestMemory.mayWait();
  json.beginStream();
  await serveObserver(store, message, json.origin, (leader) =>
    json.sendLine(LEADER_RESPONSE, leader),
  );
}
