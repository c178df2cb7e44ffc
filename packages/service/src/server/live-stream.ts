// Hot path: per subscriber and change. Bench: apps/bench live-reads.
import { asServiceError, RaftError } from "@dt/raft";
import {
  type AcceptedStream,
  type ByteWriter,
  type IncomingRequest,
  type Metadata,
  ServiceError,
  Status,
  type StreamConsumer,
} from "@dt/rpc";
import type { LiveReads, Subscriber } from "../shard/live-reads.ts";
import type { Route } from "../shard/shard.ts";

const NO_MESSAGES = { messages: 0, bytes: 0 };

/** Sends the results of a live read on the stream that its request opens. While the client is slow, only the newest one waits. */
export class LiveStream implements Subscriber, StreamConsumer {
  readonly caller: string;
  readonly metadata: Metadata | undefined;
  digest = "";
  readonly #request: IncomingRequest;
  #accepted: AcceptedStream | null = null;
  #unsubscribe: (() => void) | null = null;
  #waiting: Buffer | null = null;
  #isAuthorizing = false;

  constructor(request: IncomingRequest, caller: string) {
    this.#request = request;
    this.caller = caller;
    this.metadata = request.metadata;
  }

  start(live: LiveReads, route: Route, input: Buffer): void {
    this.#accepted = this.#request.connection.streams.accept(this.#request, NO_MESSAGES, this);
    try {
      this.#unsubscribe = this.#accepted && live.subscribe(route, input, this);
    } catch (error) {
      this.fail(error);
    }
  }

  send(result: Buffer): void {
    this.#waiting = result;
    this.onWritable();
  }

  fail(error: unknown): void {
    this.onAbort();
    this.#accepted?.reject(error instanceof RaftError ? asServiceError(error) : error);
  }

  /** Each result is authorized like a call, so that a revocation ends the stream. */
  onWritable(): void {
    if (this.#waiting === null || this.#isAuthorizing || this.#unsubscribe === null) {
      return;
    }
    const { connection, command, groupId } = this.#request;
    try {
      const isAllowed = connection.allowsLater(command, groupId);
      if (typeof isAllowed === "boolean") {
        this.#flush(isAllowed);
      } else {
        this.#isAuthorizing = true;
        isAllowed
          .then((decision) => this.#flush(decision))
          .catch((error: unknown) => this.fail(error));
      }
    } catch (error) {
      this.fail(error);
    }
  }

  onAbort(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = null;
    this.#waiting = null;
  }

  onMessage(): void {}

  onEnd(): void {}

  #flush(isAllowed: boolean): void {
    this.#isAuthorizing = false;
    if (!isAllowed) {
      throw new ServiceError(Status.denied, "DT_RPC_DENIED", "the read is no longer permitted");
    }
    if (this.#waiting !== null && this.#accepted?.stream.send(writeBytes, this.#waiting) === true) {
      this.#waiting = null;
    }
  }
}

function writeBytes(writer: ByteWriter, bytes: Buffer): void {
  writer.bytes(bytes);
}
