import type { IncomingMessage, ServerResponse } from "node:http";
import type protobuf from "protobufjs";
import { EtcdError, GrpcStatus, toEtcdError } from "../protocol/etcd-error.ts";
import { readJson, writeJson } from "../protocol/json.ts";
import type { Plain } from "../protocol/messages.ts";
import { ETCD_VERSION } from "../services/cluster.ts";
import type { EtcdOrigin } from "../services/auth.ts";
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
import { whenWritable } from "./when-writable.ts";

/** Serves one JSON request. */
export async function serveJson(
  store: EtcdStore,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.on("error", () => {});
  try {
    // /v3beta/ is an alias of /v3/.
    const path = (request.url ?? "").replace(/^\/v3beta\//u, "/v3/").replace(/\?.*$/u, "");
    if (request.method === "GET" && path === "/version") {
      send(response, 200, { etcdserver: ETCD_VERSION, etcdcluster: ETCD_VERSION });
    } else if (request.method === "GET" && path === "/health") {
      const { leaderId } = await store.host.status();
      send(response, leaderId === 0 ? 503 : 200, { health: String(leaderId !== 0) });
    } else if (path === "/v3/watch") {
      await serveWatch(store, request, response);
    } else if (path === "/v3/election/observe") {
      await serveLeaders(store, request, response);
    } else {
      await serveMethod(store, path, request, response);
    }
  } catch (error) {
    const { message, status, httpStatus } = toEtcdError(error);
    const body = { error: message, message, code: status };
    if (response.headersSent) {
      response.end(`${JSON.stringify({ error: body })}\n`);
    } else {
      send(response, httpStatus, body);
    }
  }
}

async function serveMethod(
  store: EtcdStore,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const isKeepAlive = path === "/v3/lease/keepalive";
  const method = isKeepAlive ? KEEP_ALIVE : JSON_METHODS.get(path);
  if (method === undefined) {
    rejectUnsupported(path);
    throw new EtcdError(GrpcStatus.notFound, "Not Found");
  }
  const message = readJson(method.request, await readBody(request));
  // A lock request may wait indefinitely.
  request.socket.setTimeout(0);
  const result = writeJson(
    method.response,
    await call(method, store, message, originOf(request, response)),
  );
  send(response, 200, isKeepAlive ? { result: result } : result);
}

async function serveWatch(
  store: EtcdStore,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const message = readJson(WATCH_REQUEST, await readBody(request));
  const sendResult = beginStream(request, response, WATCH_RESPONSE);
  const session = new WatchSession(store, originOf(request, response), sendResult);
  const closed = new Promise((resolve) => {
    response.once("close", resolve);
  });
  try {
    await session.take(message);
    await closed;
  } finally {
    session.close();
  }
}

async function serveLeaders(
  store: EtcdStore,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const message = readJson(LEADER_REQUEST, await readBody(request));
  const origin = originOf(request, response);
  await serveObserver(store, message, origin, beginStream(request, response, LEADER_RESPONSE));
}

/** Returns a function that sends one response and resolves when the stream can accept more. */
function beginStream(
  request: IncomingMessage,
  response: ServerResponse,
  type: protobuf.Type,
): (result: Plain) => Promise<void> {
  // The stream may be idle for a long time.
  request.socket.setTimeout(0);
  response.writeHead(200, { "content-type": "application/json" });
  return async (result) => {
    const line = JSON.stringify({ result: writeJson(type, result) });
    if (!response.write(`${line}\n`)) {
      await whenWritable(response);
    }
  };
}

function originOf({ socket, headers }: IncomingMessage, response: ServerResponse): EtcdOrigin {
  return { socket, token: headers.authorization ?? "", response };
}

async function readBody(request: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += (chunk as Buffer).length;
    if (bytes > 2 * MAX_REQUEST_BYTES) {
      throw new EtcdError(GrpcStatus.invalid, "etcdserver: request is too large");
    }
    chunks.push(chunk as Buffer);
  }
  const text = Buffer.concat(chunks).toString();
  try {
    return text.trim() === "" ? {} : JSON.parse(text);
  } catch (cause) {
    throw new EtcdError(
      GrpcStatus.invalid,
      `the request body is not valid JSON: ${String(cause)}`,
      { cause },
    );
  }
}

function send(response: ServerResponse, status: number, body: Plain): void {
  response.writeHead(status, { "content-type": "application/json" });
  response.end(JSON.stringify(body));
}
