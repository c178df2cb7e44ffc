import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { EtcdError, GrpcStatus, NO_LEADER, toEtcdError } from "../protocol/etcd-error.ts";
import { decodeMessage, encodeMessage, type Plain } from "../protocol/messages.ts";
import type { EtcdOrigin } from "../services/auth.ts";
import {
  call,
  GRPC_METHODS,
  KEEP_ALIVE,
  LEADER_REQUEST,
  LEADER_RESPONSE,
  serveObserver,
  WATCH_REQUEST,
  WATCH_RESPONSE,
  type Method,
} from "../services/methods.ts";
import { rejectUnsupported } from "../services/unsupported.ts";
import type { EtcdStore } from "../services/store.ts";
import { WatchSession } from "../services/watch.ts";
import { GrpcFrames, toFrame } from "./grpc-frames.ts";
import { whenWritable } from "./when-writable.ts";
import type { EtcdHost } from "../etcd-host.ts";

const CHECK_INTERVAL_MS = 1000;
/** An election normally completes within this many checks. */
const MAX_CHECKS = 5;

/**
 * Calls `onLost` once when this member has had no leader for MAX_CHECKS checks. Returns a function that stops checking.
 */
function watchLeader(host: EtcdHost, onLost: () => void): () => void {
  let checks = 0;
  const check = async (): Promise<void> => {
    const { leaderId } = await host.status();
    checks = leaderId === 0 ? checks + 1 : 0;
    if (checks === MAX_CHECKS) {
      onLost();
    }
  };
  const timer = setInterval(() => void check(), CHECK_INTERVAL_MS);
  return () => clearInterval(timer);
}

const TYPE = "application/grpc";

/** Serves one gRPC call. */
export async function serveGrpc(
  store: EtcdStore,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
): Promise<void> {
  // The client has disconnected. The close event ends any pending work.
  stream.on("error", () => {});
  const { ":path": path = "", "content-type": type = "", authorization = "" } = headers;
  const { token = authorization } = headers;
  if (!type.startsWith(TYPE)) {
    stream.respond({ ":status": 415 }, { endStream: true });
    return;
  }
  try {
    const socket = stream.session?.socket;
    if (socket === undefined) {
      return;
    }
    if (headers["hasleader"] === "true") {
      await onlyWithLeader(store, stream);
    }
    await route(store, stream, path, { socket, token: String(token), response: stream });
    finish(stream, 0, "");
  } catch (error) {
    const { status, message } = toEtcdError(error);
    finish(stream, status, message);
  }
}

/**
 * Fails the stream when the leader is lost, so that the client switches to another member. Unary
 * calls fail on their own.
 */
async function onlyWithLeader(store: EtcdStore, stream: ServerHttp2Stream): Promise<void> {
  const { leaderId } = await store.host.status();
  if (leaderId === 0) {
    throw new EtcdError(GrpcStatus.unavailable, NO_LEADER);
  }
  if (!isOver(stream)) {
    const end = watchLeader(store.host, () => finish(stream, GrpcStatus.unavailable, NO_LEADER));
    stream.once("close", end);
  }
}

async function route(
  store: EtcdStore,
  stream: ServerHttp2Stream,
  path: string,
  origin: EtcdOrigin,
): Promise<void> {
  const method = GRPC_METHODS.get(path);
  if (path === "/etcdserverpb.Watch/Watch") {
    await serveWatches(store, stream, origin);
  } else if (path === "/etcdserverpb.Lease/LeaseKeepAlive") {
    for await (const message of messagesOf(stream)) {
      await write(stream, await run(KEEP_ALIVE, store, message, origin));
    }
  } else if (path === "/v3electionpb.Election/Observe") {
    for await (const message of messagesOf(stream)) {
      await serveObserver(store, decode(LEADER_REQUEST, message), origin, (response) =>
        write(stream, encodeMessage(LEADER_RESPONSE, response)),
      );
      return;
    }
  } else if (method === undefined) {
    rejectUnsupported(path);
    throw new EtcdError(GrpcStatus.unimplemented, `unknown method ${path}`);
  } else {
    for await (const message of messagesOf(stream)) {
      await write(stream, await run(method, store, message, origin));
      return;
    }
  }
}

async function serveWatches(
  store: EtcdStore,
  stream: ServerHttp2Stream,
  origin: EtcdOrigin,
): Promise<void> {
  const session = new WatchSession(store, origin, (response) =>
    write(stream, encodeMessage(WATCH_RESPONSE, response)),
  );
  stream.once("close", () => session.close());
  try {
    for await (const message of messagesOf(stream)) {
      await session.take(decode(WATCH_REQUEST, message));
    }
  } finally {
    session.close();
  }
}

async function run(
  method: Method,
  store: EtcdStore,
  message: Buffer,
  origin: EtcdOrigin,
): Promise<Uint8Array> {
  const response = await call(method, store, decode(method.request, message), origin);
  return encodeMessage(method.response, response);
}

function decode(type: Method["request"], message: Buffer): Plain {
  try {
    return decodeMessage(type, message);
  } catch (cause) {
    throw new EtcdError(GrpcStatus.internal, `the message is not a valid ${type.name}`, { cause });
  }
}

async function* messagesOf(stream: ServerHttp2Stream): AsyncGenerator<Buffer> {
  const frames = new GrpcFrames();
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    yield* frames.add(chunk as Buffer);
  }
}

/** Resolves when the stream can accept more. */
async function write(stream: ServerHttp2Stream, message: Uint8Array): Promise<void> {
  if (isOver(stream)) {
    return;
  }
  if (!stream.headersSent) {
    stream.respond({ ":status": 200, "content-type": TYPE }, { waitForTrailers: true });
  }
  if (!stream.write(toFrame(message))) {
    await whenWritable(stream);
  }
}

/** Whether the client has closed the stream, in which case a write would throw. */
function isOver(stream: ServerHttp2Stream): boolean {
  return stream.closed || stream.destroyed;
}

function finish(stream: ServerHttp2Stream, status: number, message: string): void {
  if (isOver(stream)) {
    return;
  }
  const trailers = {
    "grpc-status": String(status),
    ...(message === "" ? {} : { "grpc-message": escape(message) }),
  };
  if (stream.headersSent) {
    stream.once("wantTrailers", () => {
      if (!isOver(stream)) {
        stream.sendTrailers(trailers);
      }
    });
    stream.end();
  } else {
    stream.respond({ ":status": 200, "content-type": TYPE, ...trailers }, { endStream: true });
  }
}

/** Escapes only characters that are invalid in a header, because clients match on the message text. */
function escape(message: string): string {
  return message.toWellFormed().replaceAll(/[^ -$&-~]+/gu, (text) => encodeURIComponent(text));
}
