// Hot path: per request. Bench: apps/server/bench/kafka.bench.ts.
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { readIntoMemory } from "@dt/rpc";
import { dispatch } from "../handlers/dispatch.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { KafkaLogin } from "../handlers/kafka-login.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import { ReceivedBytes, type ReceivedFrame } from "./received-bytes.ts";

/** Maximum concurrent requests per connection. Further requests wait in the socket. */
const MAX_PENDING = 16;
/** Limits before authentication: the maximum request size and the time to authenticate. */
const LOGIN_BYTES = 64 << 10;
const LOGIN_MS = 30_000;
/** A client that does not read its responses for this long is disconnected. */
const UNREAD_MS = 300_000;

/** One client connection. Responses are sent in request order. */
export class KafkaConnection {
  readonly #socket: Socket;
  readonly #host: KafkaHost;
  readonly #maxRequestBytes: number;
  readonly #onError: (error: Error) => void;
  readonly #login: KafkaLogin;
  readonly #closed = new AbortController();
  readonly #received = new ReceivedBytes();
  /** Resolves when all requests so far have their responses. */
  #last: Promise<void> = Promise.resolve();
  #pending = 0;
  /** Authentication failed, so nothing more is read. */
  #isOver = false;
  /** The socket is corked, so the writes of this turn are sent together. */
  #isCorked = false;

  constructor(
    socket: Socket,
    host: KafkaHost,
    peer: KafkaPeer | null,
    maxRequestBytes: number,
    onError: (error: Error) => void,
  ) {
    this.#socket = socket;
    this.#host = host;
    this.#maxRequestBytes = maxRequestBytes;
    this.#onError = onError;
    this.#login = new KafkaLogin(socket, host.access, peer);
  }

  start(): void {
    this.#socket.once("close", () => this.#closed.abort());
    // Receives data that has already arrived, and all data on a TLS connection.
    this.#socket.on("data", (chunk: Buffer) => this.#take(chunk, chunk.length));
    if (!(this.#socket instanceof TLSSocket)) {
      readIntoMemory(this.#socket, this.#take);
    }
    if (this.#login.peer === null) {
      const timer = setTimeout(() => {
        if (this.#login.peer === null) {
          this.#end(new ProtocolError("the client did not authenticate in time"));
        }
      }, LOGIN_MS);
      this.#socket.once("close", () => clearTimeout(timer));
    }
  }

  readonly #take = (bytes: Buffer, end: number): void => {
    if (this.#isEnded()) {
      return;
    }
    try {
      const isKnown = this.#login.peer !== null;
      this.#received.push(bytes, end, isKnown ? this.#maxRequestBytes : LOGIN_BYTES);
      this.#read();
    } catch (error) {
      this.#end(error instanceof Error ? error : new Error(String(error)));
    }
  };

  #read(): void {
    while (this.#pending < MAX_PENDING && !this.#isEnded()) {
      const frame = this.#received.next();
      if (frame === null) {
        return;
      }
      this.#serve(frame);
    }
  }

  #serve(frame: ReceivedFrame): void {
    const socket = this.#socket;
    if (++this.#pending >= MAX_PENDING) {
      socket.pause();
    }
    const before = this.#last;
    const response = dispatch(this.#host, frame.bytes, {
      login: this.#login,
      clientHost: socket.remoteAddress ?? "",
      turn: before,
      closed: this.#closed.signal,
    });
    // A failure is handled below, in request order.
    response.catch(() => {});
    this.#last = (async () => {
      await before;
      try {
        const parts = await response;
        if (parts !== null && !socket.destroyed) {
          this.#write(parts);
          if (socket.writableNeedDrain) {
            await whenRead(socket);
          }
        }
        const { rejection } = this.#login;
        if (rejection !== null && !this.#isOver) {
          this.#isOver = true;
          this.#onError(new ProtocolError(`authentication failed: ${rejection}`));
          socket.end();
        }
      } catch (error) {
        this.#end(error instanceof Error ? error : new Error(String(error)));
      }
      frame.release();
      this.#pending--;
      // Requests that arrived with earlier ones may still be buffered.
      this.#read();
      if (this.#pending < MAX_PENDING && socket.isPaused()) {
        socket.resume();
      }
    })();
  }

  #write(parts: readonly Buffer[]): void {
    const socket = this.#socket;
    if (!this.#isCorked) {
      this.#isCorked = true;
      socket.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        socket.uncork();
      });
    }
    parts.forEach((part) => socket.write(part));
  }

  #isEnded(): boolean {
    return this.#isOver || this.#socket.destroyed;
  }

  #end(error: Error): void {
    if (!this.#socket.destroyed) {
      this.#onError(error);
      this.#socket.destroy();
    }
  }
}

/** Resolves when the client has read its responses or has disconnected. */
function whenRead(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => socket.destroy(), UNREAD_MS);
    const settle = (): void => {
      clearTimeout(timer);
      socket.off("drain", settle);
      socket.off("close", settle);
      resolve();
    };
    socket.on("drain", settle);
    socket.on("close", settle);
  });
}
