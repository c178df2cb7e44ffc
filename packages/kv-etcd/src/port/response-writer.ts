import { ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { memoryBudget, pace, Reservation } from "@dt/rpc/internal";
import type protobuf from "protobufjs";
import { budgetExhausted, EtcdError, GrpcStatus, rejected } from "../protocol/etcd-error.ts";
import { writeJson } from "../protocol/json.ts";
import { encodeMessage, type Plain } from "../protocol/messages.ts";
import { SlicedResponse, type EtcdResponse, type Slice } from "../protocol/sliced-response.ts";
import { toFrame } from "./grpc-frames.ts";

/** A response up to this size is sent even if the budget is exhausted. */
const SMALL_BYTES = 16 << 10;
/** The share of the budget in which one gRPC response keeps its encoded slices. Further slices are built twice. */
const KEPT_SHARE = 1 / 8;
/** The largest message that gRPC clients accept. */
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;
/** The estimated time to build and encode a slice, in microseconds. */
const SLICE_COST = 5000;

/** Writes the responses of one call, one at a time, and accounts for their memory until the client has read them. */
export class ResponseWriter {
  /** Services reserve here the memory of a response under construction. It is released when the response is sent. */
  readonly memory: Reservation = new Reservation("responses");
  readonly #stream: Writable;
  readonly #abort: () => void;
  #isPartial = false;

  /** `abort` resets the stream of a client that is too slow. */
  constructor(stream: Writable, abort: () => void) {
    this.#stream = stream;
    this.#abort = abort;
    if (stream.destroyed) {
      this.memory.close();
    } else {
      stream.on("close", () => this.memory.close());
    }
  }

  /** Whether a part of a response has been written, so that no other message can follow. */
  get isPartial(): boolean {
    return this.#isPartial;
  }

  /** Sends a gRPC message. Calls `begin` before the first write. Resolves when the transport has taken the message. */
  async sendGrpc(type: protobuf.Type, response: EtcdResponse, begin: () => void): Promise<void> {
    if (response instanceof SlicedResponse) {
      await this.#sendGrpcSlices(type, response, begin);
    } else {
      await this.#write(toFrame(encodeMessage(type, response)), begin);
    }
    this.#end();
  }

  /** A message starts with its length, so all slices are encoded first. Concatenated protobuf messages merge. */
  async #sendGrpcSlices(
    type: protobuf.Type,
    { slices }: SlicedResponse,
    begin: () => void,
  ): Promise<void> {
    const parts: (Uint8Array | { readonly length: number; readonly again: Slice["again"] })[] = [];
    let length = 0;
    for await (const { message, again } of slices) {
      const bytes = encodeMessage(type, message);
      const hasShare = this.memory.bytes < memoryBudget.limitBytes * KEPT_SHARE;
      const isKept = bytes.length < 100 || (hasShare && this.memory.tryGrow(bytes.length));
      parts.push(isKept ? bytes : { length: bytes.length, again });
      length += bytes.length;
      if (length > MAX_MESSAGE_BYTES) {
        throw rejected("response is too large");
      }
      if (!(await this.#nextSlice())) {
        return;
      }
    }
    await this.#write(toFrame(new Uint8Array(), length), begin);
    for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
      if (!(part instanceof Uint8Array) && !(await this.#nextSlice())) {
        return;
      }
      const bytes = part instanceof Uint8Array ? part : encodeMessage(type, await part.again());
      if (bytes.length !== part.length) {
        throw new EtcdError(GrpcStatus.internal, "the response changed while it was being sent");
      }
      await this.#write(bytes, begin);
    }
  }

  /** Sends a JSON message between `prefix` and `suffix`, as `sendGrpc` does. */
  async sendJson(
    type: protobuf.Type,
    response: EtcdResponse,
    begin: (length: number | null) => void,
    [prefix, suffix]: readonly [string, string],
  ): Promise<void> {
    const stream = this.#stream;
    const isChunkedStream = stream instanceof ServerResponse && stream.chunkedEncoding;
    if (response instanceof SlicedResponse && isChunkedStream) {
      await this.#sendChunk(stream, type, response, [prefix, suffix]);
    } else if (response instanceof SlicedResponse) {
      const joiner = new JsonJoiner(prefix);
      for await (const { message } of response.slices) {
        await this.#write(Buffer.from(joiner.add(writeJson(type, message))), () => begin(null));
        if (!(await this.#nextSlice())) {
          return;
        }
      }
      await this.#write(Buffer.from(joiner.end() + suffix), () => begin(null));
    } else {
      const bytes = Buffer.from(prefix + JSON.stringify(writeJson(type, response)) + suffix);
      await this.#write(bytes, () => begin(bytes.length));
    }
    this.#end();
  }

  /**
   * Sends all slices as one HTTP chunk, because clients such as etcd3gw parse each chunk of a stream as a message.
   * A chunk starts with its length. The slices are encoded twice, so that only one is in memory.
   */
  async #sendChunk(
    stream: ServerResponse,
    type: protobuf.Type,
    { slices }: SlicedResponse,
    [prefix, suffix]: readonly [string, string],
  ): Promise<void> {
    const builders: Slice["again"][] = [];
    const measured = new JsonJoiner(prefix);
    let length = 0;
    for await (const { message, again } of slices) {
      builders.push(again);
      length += Buffer.byteLength(measured.add(writeJson(type, message)));
      if (!(await this.#nextSlice())) {
        return;
      }
    }
    const end = measured.end() + suffix;
    const write = (text: string): Promise<void> => this.#write(Buffer.from(text), () => {});
    const joiner = new JsonJoiner(prefix);
    // Otherwise Node makes a chunk of each write. A failure from here on closes the connection.
    stream.chunkedEncoding = false;
    await write(`${(length + end.length).toString(16)}\r\n`);
    for (const build of builders) {
      await write(joiner.add(writeJson(type, await build())));
      if (!(await this.#nextSlice())) {
        return;
      }
    }
    await write(`${end}\r\n`);
    stream.chunkedEncoding = true;
  }

  /** Waits for a turn. Resolves with false if the client has disconnected. */
  async #nextSlice(): Promise<boolean> {
    await pace(SLICE_COST);
    return !this.#stream.destroyed;
  }

  async #write(bytes: Uint8Array, begin: () => void): Promise<void> {
    const { memory } = this;
    const stream = this.#stream;
    if (stream.destroyed || stream.writableEnded) {
      return;
    }
    const missing = bytes.length - memory.bytes;
    if (missing <= SMALL_BYTES || this.#isPartial) {
      memory.resize(Math.max(memory.bytes, bytes.length));
    } else if (!memory.tryKeep(missing)) {
      throw budgetExhausted("a write in this request may have been applied");
    }
    if (!this.#isPartial) {
      this.#isPartial = true;
      begin();
    }
    memory.awaitClient(this.#abort);
    if (!stream.write(bytes)) {
      await whenWritable(stream);
    }
    memory.awaitClient(null);
    memory.noteTransfer(bytes.length);
  }

  #end(): void {
    this.#isPartial = false;
    this.memory.resize(this.#stream.writableLength);
    this.memory.noteTransfer(Infinity);
  }

  /** Call after the last response. A client that leaves it unread, or the call open, counts as stalled. */
  finish(): void {
    this.memory.awaitClient(this.#abort);
  }
}

/** Joins the slices of a response into the text of one JSON object. */
class JsonJoiner {
  #text: string;
  #isEmpty = true;
  /** The name of the array that the next slice may continue. */
  #openList: string | null = null;

  constructor(prefix: string) {
    this.#text = `${prefix}{`;
  }

  /** Returns the text for a slice. */
  add(json: Plain): string {
    let text = this.#text;
    this.#text = "";
    for (const [name, value] of Object.entries(json)) {
      const written = JSON.stringify(value);
      if (name === this.#openList) {
        text += `,${written.slice(1, -1)}`;
        continue;
      }
      text += `${this.#openList === null ? "" : "]"}${this.#isEmpty ? "" : ","}"${name}":`;
      this.#openList = Array.isArray(value) ? name : null;
      this.#isEmpty = false;
      text += this.#openList === null ? written : written.slice(0, -1);
    }
    return text;
  }

  end(): string {
    return `${this.#text}${this.#openList === null ? "" : "]"}}`;
  }
}

/** Resolves when the stream drains or closes. */
function whenWritable(stream: Writable): Promise<void> {
  return new Promise((resolve) => {
    const settle = (): void => {
      stream.off("drain", settle);
      stream.off("close", settle);
      resolve();
    };
    if (stream.destroyed) {
      resolve();
    } else {
      stream.on("drain", settle);
      stream.on("close", settle);
    }
  });
}
