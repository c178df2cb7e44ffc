import { once } from "node:events";
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { pace } from "@dt/rpc/internal";
import type protobuf from "protobufjs";
import { EtcdError, GrpcStatus, NO_LEADER, toEtcdError } from "../protocol/etcd-error.ts";
import { decodeMessage, MAX_VALUES, type Plain } from "../protocol/messages.ts";
import type { EtcdResponse } from "../protocol/sliced-response.ts";
import { endOf, type EtcdOrigin } from "../services/auth.ts";
import {
  call,
  GRPC_METHODS,
  HEALTH,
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
import { GrpcFrames } from "./grpc-frames.ts";
import { RequestMemory } from "./request-memory.ts";
import { ResponseWriter } from "./response-writer.ts";
import type { EtcdHost } from "../etcd-host.ts";

const CHECK_INTERVAL_MS = 1000;
/** An election normally completes within this many checks. */
const MAX_CHECKS = 5;
/** A call that requires a leader waits this long for it. */
const ELECTION_MS = 1000;
const ELECTION_POLL_MS = 50;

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

export const GRPC_TYPE = "application/grpc";
/** The estimated time of a request in microseconds, without decoding. */
const REQUEST_COST = 30;
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false } as const;

let turnEnd: Promise<void> | null = null;

/**
 * Resolves after the event loop has read all sockets. The calls of a turn then run together, so they share one socket
 * write to the leader. An idle node adds no delay.
 */
function endOfTurn(): Promise<void> {
  turnEnd ??= new Promise((resolve) => {
    setImmediate(() => {
      turnEnd = null;
      resolve();
    });
  });
  return turnEnd;
}

/** The messages of one call in both directions. */
class GrpcCall {
  readonly stream: ServerHttp2Stream;
  readonly writer: ResponseWriter;
  readonly requestMemory: RequestMemory;
  readonly #frames = new GrpcFrames();
  /** The remaining messages of the last chunk. */
  #messages: Iterator<Buffer> | null = null;
  #chunkBytes = 0;
  #wake: (() => void) | null = null;
  readonly #onInput = (): void => this.#wake?.();

  constructor(stream: ServerHttp2Stream) {
    // Destroying discards unsent data, for which a graceful close would wait.
    const abort = (): void => void stream.destroy(new Error("the client is too slow"));
    this.stream = stream;
    this.writer = new ResponseWriter(stream, abort);
    this.requestMemory = new RequestMemory(stream, abort);
  }

  /** Resolves with the next request, or null at the end. A request counts in the memory budget until the next call. */
  async receive(type: protobuf.Type): Promise<Plain | null> {
    const { stream, requestMemory: memory } = this;
    if (this.#messages !== null) {
      memory.release();
    }
    let message: Buffer | undefined;
    while ((message = this.#messages?.next().value as Buffer | undefined) === undefined) {
      if (this.#frames.neededBytes > 0) {
        await memory.expect(this.#chunkBytes, this.#frames.neededBytes);
      }
      let chunk: Buffer | null;
      while ((chunk = stream.destroyed ? null : (stream.read() as Buffer | null)) === null) {
        if (stream.destroyed || stream.readableEnded) {
          return null;
        }
        await this.#nextInput();
      }
      this.#chunkBytes = chunk.length;
      this.#messages = this.#frames.add(chunk);
    }
    await memory.hold(message.length);
    await pace(REQUEST_COST + Math.min(message.length, MAX_VALUES) / 10 + message.length / 1000);
    return decodeMessage(type, message);
  }

  /** Most requests have arrived before they are read, so the listeners are added only by the first wait. */
  #nextInput(): Promise<void> {
    if (this.#wake === null) {
      this.stream.on("readable", this.#onInput).on("end", this.#onInput).on("close", this.#onInput);
    }
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  async *requests(type: protobuf.Type): AsyncGenerator<Plain> {
    for (let next = await this.receive(type); next !== null; next = await this.receive(type)) {
      yield next;
    }
  }

  async send(type: protobuf.Type, response: EtcdResponse): Promise<void> {
    const { stream } = this;
    await this.writer.sendGrpc(type, response, () => {
      if (!stream.headersSent && !isOver(stream)) {
        stream.respond({ ":status": 200, "content-type": GRPC_TYPE }, WITH_TRAILERS);
      }
    });
  }

  /** Ends the call with a status, unless it has ended. */
  finish(status: number, message: string, reason?: string): void {
    this.requestMemory.release();
    finish(this.stream, status, message, reason);
    // Discard the rest of the request, so that the stream can close.
    this.stream.off("readable", this.#onInput).resume();
    this.writer.finish();
  }

  fail(error: unknown): void {
    const { status, message, reason } = toEtcdError(error);
    this.finish(status, message, reason);
  }
}

/** Serves one gRPC call. */
export async function serveGrpc(
  store: EtcdStore,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
): Promise<void> {
  const { ":path": path = "", authorization = "", token = authorization } = headers;
  await endOfTurn();
  const grpc = new GrpcCall(stream);
  try {
    const socket = stream.session?.socket;
    if (socket === undefined) {
      return;
    }
    if (headers["hasleader"] === "true") {
      await onlyWithLeader(store, stream);
    }
    const origin = { socket, token: String(token), response: stream, memory: grpc.writer.memory };
    await route(store, grpc, path, origin);
    grpc.finish(0, "");
  } catch (error) {
    grpc.fail(error);
  }
}

/**
 * Fails the stream when the leader is lost, so that the client switches to another member. Unary
 * calls fail on their own.
 */
async function onlyWithLeader(store: EtcdStore, stream: ServerHttp2Stream): Promise<void> {
  // The clients of a crashed leader arrive during the election, and etcd's client gives up a watch if its login fails.
  const endMs = performance.now() + ELECTION_MS;
  while ((await store.host.status()).leaderId === 0) {
    if (performance.now() >= endMs || isOver(stream)) {
      throw new EtcdError(GrpcStatus.unavailable, NO_LEADER);
    }
    await sleep(ELECTION_POLL_MS, null, { ref: false });
  }
  if (!isOver(stream)) {
    const end = watchLeader(store.host, () => finish(stream, GrpcStatus.unavailable, NO_LEADER));
    stream.once("close", end);
  }
}

async function route(
  store: EtcdStore,
  grpc: GrpcCall,
  path: string,
  origin: EtcdOrigin,
): Promise<void> {
  const method = GRPC_METHODS.get(path);
  if (path === "/etcdserverpb.Watch/Watch") {
    await serveWatches(store, grpc, origin);
  } else if (path === "/etcdserverpb.Lease/LeaseKeepAlive") {
    for await (const request of grpc.requests(KEEP_ALIVE.request)) {
      await grpc.send(KEEP_ALIVE.response, await call(KEEP_ALIVE, store, request, origin));
    }
  } else if (path === "/v3electionpb.Election/Observe") {
    for await (const request of grpc.requests(LEADER_REQUEST)) {
      grpc.requestMemory.mayWait();
      await serveObserver(store, request, origin, (response) =>
        grpc.send(LEADER_RESPONSE, response),
      );
      return;
    }
  } else if (path === "/grpc.health.v1.Health/Watch") {
    for await (const { service = "" } of grpc.requests(HEALTH.request)) {
      await grpc.send(HEALTH.response, { status: service === "" ? "SERVING" : "SERVICE_UNKNOWN" });
    }
    // The status never changes.
    await (grpc.stream.destroyed ? null : once(grpc.stream, "close"));
  } else if (method === undefined) {
    rejectUnsupported(path);
    throw new EtcdError(GrpcStatus.unimplemented, `unknown method ${path}`);
  } else {
    const request = await grpc.receive(method.request);
    if (request !== null) {
      if (method.mayWait === true) {
        grpc.requestMemory.mayWait();
      }
      await grpc.send(method.response, await call(method, store, request, origin));
    }
  }
}

async function serveWatches(store: EtcdStore, grpc: GrpcCall, origin: EtcdOrigin): Promise<void> {
  const send = (response: EtcdResponse): Promise<void> => grpc.send(WATCH_RESPONSE, response);
  const session = new WatchSession(store, origin, send, (error) => grpc.fail(error));
  const closed = endOf(origin);
  closed.addEventListener("abort", () => session.close());
  try {
    for await (const request of grpc.requests(WATCH_REQUEST)) {
      await session.take(request);
    }
    // As in etcd, the watches continue after the client has closed its side of the stream.
    if (session.hasWatches && !closed.aborted) {
      await once(closed, "abort");
    }
  } finally {
    session.close();
  }
}

/** Whether the client has closed the stream, in which case a write would throw. */
function isOver(stream: ServerHttp2Stream): boolean {
  return stream.closed || stream.destroyed;
}

function finish(stream: ServerHttp2Stream, status: number, message: string, reason?: string): void {
  if (isOver(stream) || stream.writableEnded) {
    return;
  }
  const trailers: OutgoingHttpHeaders = { "grpc-status": String(status) };
  if (message !== "") {
    trailers["grpc-message"] = escape(message);
  }
  if (reason !== undefined) {
    trailers["dt-reason"] = escape(reason);
  }
  if (stream.headersSent) {
    stream.on("wantTrailers", () => {
      if (!isOver(stream)) {
        stream.sendTrailers(trailers);
      }
    });
    stream.end();
  } else {
    stream.respond({ ":status": 200, "content-type": GRPC_TYPE, ...trailers }, { endStream: true });
  }
}

/** Escapes only characters that are invalid in a header, because clients match on the message text. */
function escape(message: string): string {
  return message.toWellFormed().replaceAll(/[^ -$&-~]+/gu, (text) => encodeURIComponent(text));
}
