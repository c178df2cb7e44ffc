// Hot path while recording: per request and response. No closures, no promises per message.
import { open, type FileHandle } from "node:fs/promises";
import { ByteWriter } from "@dt/codec";
import { utf8Length, is, isError, ANY, FLAG } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";
import { Kind, remainingMicros } from "../wire/frame.ts";
import { recordBytes, writeRecord, writeRecordingHeader } from "./recorded-frame.ts";
import { checker } from "../util/option-check.ts";
import type { Connection, RequestContext } from "../api.ts";
import type { RequestInterceptor } from "../interceptor/interceptor.ts";

/** The destination of a recording. */
export interface RecordingSink {
  /** `bytes` is not modified until the promise resolves. Only one write is in flight at a time. */
  write(bytes: Buffer): Promise<void>;
  close(): Promise<void>;
}

/** Options of a `TrafficRecorder`. */
export interface TrafficRecorderOptions {
  /**
   * The most bytes that wait to be written. Further records are dropped and counted. At least 64 KiB. Default: 16 MiB.
   */
  readonly maxBufferBytes?: number;
  /** Also records the metadata of requests, which may contain tokens. A replay then sends it. Default: false. */
  readonly recordMetadata?: boolean;
}

/** The progress of a recording. */
export interface RecordingStats {
  /** Requests, one-way messages and responses that were written or buffered. */
  readonly recorded: number;
  /** Records that were dropped because the buffer was full or a write had failed. */
  readonly dropped: number;
  /** Requests that opened a stream. Streams are not recorded. */
  readonly streams: number;
  /** The error that stopped the recording, or null. */
  readonly error: RpcError | null;
}

const MAX_BUFFER_BYTES = 16 * 1024 * 1024;
const MIN_BUFFER_BYTES = 64 * 1024;
/** The longest error code that fits in the extension block of a response. */
const MAX_CODE_BYTES = 0xffff - 3;

/**
 * An interceptor that records incoming requests and their responses. It never delays traffic: records that
 * the sink cannot accept in time are dropped and counted. Bodies are recorded unchanged, so protect the
 * file like the data in it. Streams are not recorded.
 */
export class TrafficRecorder implements RequestInterceptor {
  readonly #sink: RecordingSink;
  readonly #maxBufferBytes: number;
  readonly #recordsMetadata: boolean;
  readonly #originMs: number = performance.now();
  readonly #connections = new WeakMap<Connection, number>();
  #lastConnection: Connection | null = null;
  #lastNumber = 0;
  #connectionCount = 0;
  /** Double buffering: one buffer fills while the other is written. */
  #waiting = new ByteWriter();
  #spare = new ByteWriter();
  #bytesBeingWritten = 0;
  #isPumping = false;
  #pumped: Promise<void> = Promise.resolve();
  #isClosed = false;
  #recorded = 0;
  #dropped = 0;
  #streams = 0;
  #error: RpcError | null = null;

  /** Records to a new file. Rejects with DT_RPC_RECORDING if the file exists or cannot be created. */
  static async create(
    file: string,
    options: TrafficRecorderOptions = {},
  ): Promise<TrafficRecorder> {
    let handle: FileHandle;
    try {
      handle = await open(file, "wx", 0o600);
    } catch (error) {
      throw recordingError(error);
    }
    return new TrafficRecorder(new FileSink(handle), options);
  }

  constructor(sink: RecordingSink, options: TrafficRecorderOptions = {}) {
    checker.checkOptions(options, { maxBufferBytes: ANY, recordMetadata: FLAG });
    const maxBufferBytes = options.maxBufferBytes ?? MAX_BUFFER_BYTES;
    const writable = is.shape({ write: is.func, close: is.func });
    checker.check(
      { sink, maxBufferBytes },
      { sink: writable, maxBufferBytes: is.integer(MIN_BUFFER_BYTES) },
    );
    this.#sink = sink;
    this.#maxBufferBytes = maxBufferBytes;
    this.#recordsMetadata = options.recordMetadata === true;
    writeRecordingHeader(this.#waiting, Date.now(), this.#recordsMetadata);
    this.#pump();
  }

  get stats(): RecordingStats {
    const [recorded, dropped, streams] = [this.#recorded, this.#dropped, this.#streams];
    return { recorded, dropped, streams, error: this.#error };
  }

  onRequest(context: RequestContext): void {
    const { request, body, start, end, startedMs } = context;
    if (request.stream !== null) {
      this.#streams++;
      return;
    }
    const kind = request.isOneWay ? Kind.oneWay : Kind.request;
    const { deadlineMs } = request;
    const leftMs = deadlineMs === 0 ? 0 : Math.max(0.001, deadlineMs - startedMs);
    const json =
      this.#recordsMetadata && request.metadata !== undefined
        ? JSON.stringify(request.metadata)
        : "";
    this.#record(context, kind, remainingMicros(leftMs), startedMs, json, body, start, end);
  }

  onReply(context: RequestContext): void {
    const { request, status, code, body, start, end, isSent } = context;
    // Unsent responses are skipped, because a replay would compare against them.
    if (request.stream === null && isSent) {
      const nowMs = performance.now();
      this.#record(context, Kind.response, status, nowMs, sendable(code), body, start, end);
    }
  }

  /** Flushes the buffer and closes the sink. Rejects with DT_RPC_RECORDING if a write has failed. */
  async close(): Promise<RecordingStats> {
    if (!this.#isClosed) {
      this.#isClosed = true;
      await this.#pumped;
      try {
        await this.#sink.close();
      } catch (error) {
        this.#error ??= recordingError(error);
      }
    }
    if (this.#error !== null) {
      throw this.#error;
    }
    return this.stats;
  }

  #record(
    context: RequestContext,
    kind: Kind,
    word: number,
    atMs: number,
    code: string,
    body: Buffer,
    start: number,
    end: number,
  ): void {
    const writer = this.#waiting;
    const waitingBytes = this.#bytesBeingWritten + writer.pos;
    const byteCount = recordBytes(kind, code, end - start);
    if (this.#isClosed || this.#error !== null || waitingBytes + byteCount > this.#maxBufferBytes) {
      this.#dropped++;
      return;
    }
    const { command, groupId, connection, seq } = context.request;
    const number = this.#numberOf(connection);
    const atMicros = Math.max(0, Math.round((atMs - this.#originMs) * 1000));
    writeRecord(
      writer,
      kind,
      command,
      groupId,
      number,
      seq,
      word,
      atMicros,
      code,
      body,
      start,
      end,
    );
    this.#recorded++;
    if (!this.#isPumping) {
      this.#pump();
    }
  }

  #numberOf(connection: Connection): number {
    if (connection !== this.#lastConnection) {
      let number = this.#connections.get(connection);
      if (number === undefined) {
        number = ++this.#connectionCount;
        this.#connections.set(connection, number);
      }
      this.#lastConnection = connection;
      this.#lastNumber = number;
    }
    return this.#lastNumber;
  }

  #pump(): void {
    this.#isPumping = true;
    this.#pumped = this.#write();
  }

  /** Writes until the buffer is empty. The first write waits for the end of the turn, to batch records. */
  async #write(): Promise<void> {
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    while (this.#waiting.pos > 0 && this.#error === null) {
      const full = this.#waiting;
      this.#waiting = this.#spare;
      this.#spare = full;
      this.#bytesBeingWritten = full.pos;
      try {
        await this.#sink.write(full.buf.subarray(0, full.pos));
      } catch (error) {
        this.#error = recordingError(error);
      }
      full.reset();
      this.#bytesBeingWritten = 0;
    }
    this.#isPumping = false;
    // Do not keep a closed connection in memory.
    this.#lastConnection = null;
  }
}

class FileSink implements RecordingSink {
  readonly #handle: FileHandle;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  async write(bytes: Buffer): Promise<void> {
    let written = 0;
    while (written < bytes.length) {
      written += (await this.#handle.write(bytes, written)).bytesWritten;
    }
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}

/** A code that is malformed or too long was not sent either. */
function sendable(code: string | null): string {
  return code !== null && code.isWellFormed() && utf8Length(code) <= MAX_CODE_BYTES ? code : "";
}

/** `problem` is the system error code, such as ENOSPC. */
function recordingError(cause: unknown): RpcError {
  const code = isError(cause) && "code" in cause ? String(cause.code) : String(cause);
  return new RpcError({ code: "DT_RPC_RECORDING", problem: code }, { cause });
}
