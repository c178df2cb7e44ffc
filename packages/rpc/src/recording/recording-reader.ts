import { open, type FileHandle } from "node:fs/promises";
import { isError } from "@dt/codec/internal";
import { CodecError, crc32 } from "@dt/codec";
import { RpcError } from "../errors.ts";
import { Kind } from "../wire/frame.ts";
import {
  RECORDING_HEADER_BYTES,
  RECORD_PREFIX_BYTES,
  readRecordPayload,
  readRecordingHeader,
  type RecordedFrame,
} from "./recorded-frame.ts";

const BLOCK_BYTES = 1024 * 1024;
/** Larger than any single record. */
const TORN_BYTES = 64 * 1024 * 1024;
/** The highest kind in a recording. */
const LAST_KIND = Kind.oneWay;

/**
 * Reads a recording sequentially. The first unreadable record ends it; usually that is the last
 * one, torn by a crash. `unreadBytes` reports how much was skipped.
 */
export class RecordingReader {
  /** The start time of the recording, in Unix milliseconds. */
  readonly startedUnixMs: number;
  /** The trailing bytes that are not a valid record. Set once all records have been read. */
  unreadBytes = 0;
  /** Whether the trailing bytes are more than one torn record, which means that recorded data is lost. */
  isDamaged = false;
  readonly #handle: FileHandle;
  #position = RECORDING_HEADER_BYTES;
  #bytes: Buffer = Buffer.alloc(0);

  /** Opens a recording. Rejects with DT_RPC_RECORDING if the file cannot be opened or is not a recording. */
  static async open(file: string): Promise<RecordingReader> {
    let handle: FileHandle;
    try {
      handle = await open(file, "r");
    } catch (error) {
      const problem = isError(error) && "code" in error ? String(error.code) : "unreadable";
      throw new RpcError({ code: "DT_RPC_RECORDING", problem }, { cause: error });
    }
    const header = Buffer.alloc(RECORDING_HEADER_BYTES);
    const { bytesRead } = await handle.read(header, 0, header.length, 0);
    const startedUnixMs = readRecordingHeader(header.subarray(0, bytesRead));
    if (startedUnixMs === null) {
      await handle.close();
      const problem = "the file is not a recording, or has an unsupported version";
      throw new RpcError({ code: "DT_RPC_RECORDING", problem });
    }
    return new RecordingReader(handle, startedUnixMs);
  }

  private constructor(handle: FileHandle, startedUnixMs: number) {
    this.#handle = handle;
    this.startedUnixMs = startedUnixMs;
  }

  /** Returns the next record, or null at the end. The caller may keep its body. */
  async next(): Promise<RecordedFrame | null> {
    if (!(await this.#has(RECORD_PREFIX_BYTES))) {
      return this.#end();
    }
    const length = this.#bytes.readUInt32BE(0);
    const crc = this.#bytes.readUInt32BE(4);
    const end = RECORD_PREFIX_BYTES + length;
    if (!(await this.#has(end)) || crc32(this.#bytes, RECORD_PREFIX_BYTES, end) !== crc) {
      return this.#end();
    }
    const record = readPayload(this.#bytes.subarray(RECORD_PREFIX_BYTES, end));
    if (record === null) {
      return this.#end();
    }
    this.#bytes = this.#bytes.subarray(end);
    return record;
  }

  close(): Promise<void> {
    return this.#handle.close();
  }

  /** Reads until `byteCount` bytes are buffered. Returns false if the file ends first. */
  async #has(byteCount: number): Promise<boolean> {
    const had = this.#bytes.length;
    if (had >= byteCount) {
      return true;
    }
    // A corrupt length can have any value, so check it against the file size before allocating.
    const { size } = await this.#handle.stat();
    if (size - this.#position < byteCount - had) {
      return false;
    }
    // Always a new block, because returned bodies are views of the previous one.
    const block = Buffer.allocUnsafeSlow(Math.max(byteCount, had + BLOCK_BYTES));
    let length = this.#bytes.copy(block);
    while (length < byteCount) {
      const wanted = Math.min(block.length - length, BLOCK_BYTES);
      const { bytesRead } = await this.#handle.read(block, length, wanted, this.#position);
      if (bytesRead === 0) {
        break;
      }
      this.#position += bytesRead;
      length += bytesRead;
    }
    this.#bytes = block.subarray(0, length);
    return length >= byteCount;
  }

  async #end(): Promise<null> {
    const { size } = await this.#handle.stat();
    const at = this.#position - this.#bytes.length;
    this.unreadBytes = size - at;
    this.isDamaged = this.unreadBytes > 0 && !(await this.#endsTorn(at));
    return null;
  }

  async #endsTorn(at: number): Promise<boolean> {
    if (this.unreadBytes > TORN_BYTES) {
      return false;
    }
    const rest = Buffer.alloc(this.unreadBytes);
    await this.#handle.read(rest, 0, rest.length, at);
    return isTorn(rest);
  }
}

/**
 * Whether the bytes look like a torn write: all zeros, or shorter than their length field with no
 * valid record after them.
 */
function isTorn(rest: Buffer): boolean {
  if (rest.length < RECORD_PREFIX_BYTES || rest.every((byte) => byte === 0)) {
    return true;
  }
  if (RECORD_PREFIX_BYTES + rest.readUInt32BE(0) <= rest.length) {
    return false;
  }
  for (let at = 1; at + RECORD_PREFIX_BYTES < rest.length; at++) {
    const start = at + RECORD_PREFIX_BYTES;
    const end = start + rest.readUInt32BE(at);
    // Filter cheaply first, because a checksum at every offset would be slow.
    const isRecord = (rest[start] ?? 0) <= LAST_KIND && rest[start + 1] === 0;
    const isPossible = isRecord && end <= rest.length && end > start;
    if (isPossible && crc32(rest, start, end) === rest.readUInt32BE(at + 4)) {
      return false;
    }
  }
  return true;
}

/** An error code that is not valid UTF-8 also makes a record unreadable. */
function readPayload(payload: Buffer): RecordedFrame | null {
  try {
    return readRecordPayload(payload);
  } catch (error) {
    if (error instanceof CodecError) {
      return null;
    }
    throw error;
  }
}
