// Hot path: per request. Bench: dt bench load kafka.
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { asError } from "@dt/codec/internal";
import { memoryBudget, pace, Reservation, readIntoMemory } from "@dt/rpc/internal";
import {
  decodeLargeRequest,
  decodeRequest,
  isOpenRequest,
  isRoutingRequest,
  type Request,
} from "../handlers/dispatch.ts";
import type { Origin } from "../handlers/handler.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { KafkaLogin } from "../handlers/kafka-login.ts";
import { MAX_ELEMENTS, TooManyElements } from "../protocol/message-reader.ts";
import { BUDGET_EXHAUSTED, ProtocolError } from "../protocol/protocol-error.ts";
import { ReceivedBytes, type ReceivedFrame } from "./received-bytes.ts";

/** Maximum concurrent requests per connection. Further requests wait in the socket. */
const MAX_PENDING = 16;
/** Limits before authentication: the maximum request size and the time to authenticate. */
const LOGIN_BYTES = 64 << 10;
const LOGIN_MS = 30_000;
/** A client that does not read its responses for this long is disconnected. */
const UNREAD_MS = 300_000;
/** A request with more elements is large: it waits for memory and a turn, and later requests wait for its response. */
const SMALL_ELEMENTS = 1000;
/** A waiting request of this size counts as stalled while the memory budget is exhausted. */
const MAX_WAITING_BYTES = 256 << 10;
/** The estimated heap that decoding, handling and responding use for one element. */
const ELEMENT_BYTES = 500;
/** The estimated time of a request, and of each of its elements, in microseconds. */
const REQUEST_COST = 20;
const ELEMENT_COST = 2;
/** A response is written in pieces of this size, which shows whether the client is reading. */
const WRITE_BYTES = 1 << 20;

/** One client connection. Responses are sent in request order. */
export class KafkaConnection {
  readonly #socket: Socket;
  readonly #host: KafkaHost;
  readonly #maxRequestBytes: number;
  readonly #onError: (error: Error) => void;
  readonly #login: KafkaLogin;
  readonly #closed = new AbortController();
  readonly #writers: Origin["writers"] = new Map();
  readonly #client: Origin["client"] = { software: "", failedSequences: new Map() };
  readonly #received = new ReceivedBytes();
  /** Covers the partial request, the queued ones and those in progress. */
  readonly #requestMemory = new Reservation("requests");
  /** The size of the requests in progress. */
  #activeBytes = 0;
  #isWaitingForMemory = false;
  /** No request may start, because an earlier one is large or waits for permissions, or the turn's work limit is reached. */
  #isBlocked = false;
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
    this.#socket.once("close", () => {
      this.#closed.abort();
      this.#requestMemory.close();
    });
    if (this.#socket.destroyed) {
      return;
    }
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
      this.#requestMemory.noteTransfer(end);
      this.#read();
    } catch (error) {
      this.#end(asError(error));
    }
  };

  /** Starts the queued requests, and then decides whether to read more from the socket. */
  #read(): void {
    while (this.#canStart()) {
      const frame = this.#received.next();
      if (frame === null) {
        break;
      }
      this.#serve(frame);
    }
    this.#reserve();
    const canRead = this.#canStart() && !this.#isWaitingForMemory;
    const isPartial = this.#received.neededBytes > 0;
    if (!isPartial) {
      this.#requestMemory.noteTransfer(Infinity);
    }
    this.#requestMemory.awaitClient(canRead && isPartial ? this.#onStall : null);
    // A connection that is merely busy keeps reading until it has a request to hold back.
    if (this.#isWaitingForMemory || (!canRead && (isPartial || this.#received.hasNext))) {
      this.#socket.pause();
    } else if (this.#socket.isPaused()) {
      this.#socket.resume();
    }
  }

  /** While the memory budget is exhausted, a connection has one request in progress at a time. */
  #canStart(): boolean {
    const hasRoom = this.#pending === 0 || memoryBudget.hasRoom("requests", 0);
    return hasRoom && this.#pending < MAX_PENDING && !this.#isBlocked && !this.#isEnded();
  }

  /** Complete requests are only counted. A partial request that does not fit waits for the budget. */
  #reserve(): void {
    const memory = this.#requestMemory;
    const { queuedBytes, neededBytes } = this.#received;
    const wholeBytes = this.#activeBytes + queuedBytes;
    if (this.#isWaitingForMemory) {
      memory.resize(wholeBytes);
      return;
    }
    const missing = wholeBytes + neededBytes - memory.bytes;
    if (neededBytes === 0 || missing <= 0 || memory.tryGrow(missing)) {
      memory.resize(wholeBytes + neededBytes);
      return;
    }
    memory.resize(wholeBytes);
    this.#isWaitingForMemory = true;
    void memory.grow(neededBytes).then((isReserved) => {
      this.#isWaitingForMemory = false;
      return isReserved ? this.#read() : this.#end(new ProtocolError(BUDGET_EXHAUSTED));
    });
  }

  readonly #onStall = (): void =>
    this.#end(new ProtocolError(`the client is too slow, and ${BUDGET_EXHAUSTED}`));

  #serve(frame: ReceivedFrame): void {
    this.#pending++;
    this.#activeBytes += frame.bytes.length;
    const before = this.#last;
    const memory = new Reservation("responses");
    const response = this.#handle(frame.bytes, {
      login: this.#login,
      clientHost: this.#socket.remoteAddress ?? "",
      turn: before,
      closed: this.#closed.signal,
      memory,
      writers: this.#writers,
      client: this.#client,
    });
    // A failure is handled below, in request order.
    response.catch(() => {});
    this.#last = (async () => {
      await before;
      try {
        await this.#send(await response, memory);
        const { rejection } = this.#login;
        if (rejection !== null && !this.#isOver) {
          this.#isOver = true;
          this.#onError(new ProtocolError(`authentication failed: ${rejection}`));
          // The client may never close its side.
          this.#socket.destroySoon();
        }
      } catch (error) {
        this.#end(asError(error));
      }
      memory.close();
      frame.release();
      this.#activeBytes -= frame.bytes.length;
      this.#pending--;
      this.#read();
    })();
  }

  async #handle(frame: Buffer, origin: Origin): Promise<readonly Buffer[] | null> {
    const { peer } = this.#login;
    const isOpen = peer === null || isOpenRequest(frame, this.#login);
    const current = isOpen
      ? null
      : (this.#host.access.whenCurrent?.(peer, isRoutingRequest(frame)) ?? null);
    if (current !== null) {
      this.#isBlocked = true;
      await current;
      this.#isBlocked = false;
      // The later requests start after this one has.
      queueMicrotask(() => this.#read());
    }
    const request = this.#decodeSmall(frame);
    let parts: readonly Buffer[] | null;
    if (request === null) {
      parts = await this.#handleLarge(frame, origin);
      // After a failure, the connection stays blocked until it closes.
      this.#unblock();
    } else {
      const turn = pace(
        REQUEST_COST + ELEMENT_COST * request.elementCount + (request.textBytes >> 9),
      );
      if (turn !== null) {
        this.#isBlocked = true;
        void turn.then(this.#unblock);
      }
      if (request.mayWait === true && frame.length > MAX_WAITING_BYTES) {
        origin.memory.awaitClient(this.#onStall);
      }
      const heapBytes = ELEMENT_BYTES * request.elementCount + request.textBytes;
      this.#activeBytes += heapBytes;
      try {
        parts = await request.handle(this.#host, origin);
      } finally {
        this.#activeBytes -= heapBytes;
      }
    }
    origin.memory.awaitClient(null);
    origin.memory.resize(parts?.reduce((sum, { length }) => sum + length, 0) ?? 0);
    return parts;
  }

  /** Returns null for a large request. */
  #decodeSmall(frame: Buffer): Request | null {
    try {
      return decodeRequest(frame, this.#login, SMALL_ELEMENTS);
    } catch (error) {
      if (error instanceof TooManyElements && this.#login.peer !== null) {
        return null;
      }
      throw error;
    }
  }

  /** A large request takes several turns. Later requests wait, so that their writes cannot overtake its writes. */
  async #handleLarge(frame: Buffer, origin: Origin): Promise<readonly Buffer[] | null> {
    this.#isBlocked = true;
    const memory = new Reservation("requests");
    try {
      const mostElements = Math.min(frame.length >> 2, MAX_ELEMENTS);
      const mostBytes = ELEMENT_BYTES * mostElements;
      if (!(await memory.grow(mostBytes))) {
        throw new ProtocolError(BUDGET_EXHAUSTED);
      }
      const request = await decodeLargeRequest(frame, this.#login);
      memory.resize(ELEMENT_BYTES * request.elementCount + request.textBytes);
      await pace(ELEMENT_COST * request.elementCount);
      memory.awaitClient(request.mayWait === true ? this.#onStall : null);
      return await request.handle(this.#host, origin);
    } finally {
      memory.close();
    }
  }

  readonly #unblock = (): void => {
    this.#isBlocked = false;
    this.#read();
  };

  async #send(parts: readonly Buffer[] | null, memory: Reservation): Promise<void> {
    const socket = this.#socket;
    let unsentBytes = 0;
    for (const part of parts ?? []) {
      for (let at = 0; at < part.length && !socket.destroyed; at += WRITE_BYTES) {
        if (unsentBytes >= WRITE_BYTES) {
          await this.#drain(memory, unsentBytes);
          unsentBytes = 0;
        }
        const piece = part.length > WRITE_BYTES ? part.subarray(at, at + WRITE_BYTES) : part;
        this.#write(piece);
        unsentBytes += piece.length;
      }
    }
    if (socket.writableNeedDrain) {
      await this.#drain(memory, unsentBytes);
    }
  }

  async #drain(memory: Reservation, unsentBytes: number): Promise<void> {
    if (this.#socket.writableNeedDrain) {
      memory.awaitClient(this.#onStall);
      await whenRead(this.#socket);
      memory.awaitClient(null);
    }
    memory.noteTransfer(unsentBytes);
  }

  #write(bytes: Buffer): void {
    const socket = this.#socket;
    if (!this.#isCorked) {
      this.#isCorked = true;
      socket.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        socket.uncork();
      });
    }
    socket.write(bytes);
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
