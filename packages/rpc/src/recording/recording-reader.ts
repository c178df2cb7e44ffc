import { open, type FileHandle } from "node:fs/promises";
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
/** More than one record has. */
const TORN_BYTES = 64 * 1024 * 1024;
/** Of those that are recorded. */
const LAST_KIND = Kind.oneWay;

/**
 * Reads a recording from its beginning. The first record that cannot be read ends it: as a rule the
 * last one, which a crash has torn. How much is left out is in `unreadBytes`.
 */
export class RecordingReader {
  /** When the recording was started, milliseconds since 1970. */
  readonly startedUnixMs: number;
  /** Bytes at the end that are no whole record, once all have been read. */
  unreadBytes = 0;
  /** Those bytes are not just the record that was being written when the recorder ended: more is lost. */
  isDamaged = false;
  readonly #handle: FileHandle;
  #position = RECORDING_HEADER_BYTES;
  #bytes: Buffer = Buffer.alloc(0);

  /** Rejects with DT_RPC_RECORDING when the file cannot be opened or is no recording. */
  static async open(file: string): Promise<RecordingReader> {
    let handle: FileHandle;
    try {
      handle = await open(file, "r");
    } catch (error) {
      const problem = error instanceof Error && "code" in error ? String(error.code) : "unreadable";
      throw new RpcError({ code: "DT_RPC_RECORDING", problem }, { cause: error });
    }
    const header = Buffer.alloc(RECORDING_HEADER_BYTES);
    const { bytesRead } = await handle.read(header, 0, header.length, 0);
    const startedUnixMs = readRecordingHeader(header.subarray(0, bytesRead));
    if (startedUnixMs === null) {
      await handle.close();
      const problem = "no recording, or one of another version";
      throw new RpcError({ code: "DT_RPC_RECORDING", problem });
    }
    return new RecordingReader(handle, startedUnixMs);
  }

  private constructor(handle: FileHandle, startedUnixMs: number) {
    this.#handle = handle;
    this.startedUnixMs = startedUnixMs;
  }

  /** The next record, null at the end. Its body is the caller's to keep. */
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

  /** Reads on until so many bytes are there; false when the file ends before that. */
  async #has(byteCount: number): Promise<boolean> {
    const had = this.#bytes.length;
    if (had >= byteCount) {
      return true;
    }
    // A damaged length may be anything: nothing is read for one that is beyond the file.
    const { size } = await this.#handle.stat();
    if (size - this.#position < byteCount - had) {
      return false;
    }
    // A block of its own each time: the bodies that were handed out are views of the one before.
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
 * Whether bytes can be a record of which the end is missing, or zeros that a crash has left: they are too short for the
 * length that they begin with, and no whole record follows.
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
    // Most of what could be a length is none: a checksum of each would take long.
    const isRecord = (rest[start] ?? 0) <= LAST_KIND && rest[start + 1] === 0;
    const isPossible = isRecord && end <= rest.length && end > start;
    if (isPossible && crc32(rest, start, end) === rest.readUInt32BE(at + 4)) {
      return false;
    }
  }
  return true;
}

/** A string code that is not UTF-8 makes a record unreadable too. */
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
