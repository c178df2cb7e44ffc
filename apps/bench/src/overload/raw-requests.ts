// Requests that no client library would send. Each function resolves with the result's name.
import { request } from "node:http";
import { connect } from "node:net";
import { crc32c } from "@dt/codec/internal";
import { HOST } from "./capped-cluster.ts";

export const TIMEOUT_MS = 60_000;
const PRODUCE = { key: 0, version: 3 };
const CODECS = { gzip: 1, zstd: 4 };
const FETCH = { key: 1, version: 4 };
/** The error code of the first partition is within this many bytes of a response. */
const HEAD_BYTES = 64;

/** Sends a POST, or a GET without a body, on a new connection, and discards the response body. */
export function http(port: number, path: string, body?: Buffer | string): Promise<string> {
  return new Promise((resolve, reject) => {
    const method = body === undefined ? "GET" : "POST";
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    request({ host: HOST, port, path, method, signal, agent: false }, (response) => {
      response.on("error", reject).on("end", () => resolve(`http ${response.statusCode}`));
      response.resume();
    })
      .on("error", reject)
      .end(body);
  });
}

export interface KafkaRequest {
  readonly frame: Buffer;
  /** The position of the first partition's error code in the response frame. */
  readonly errorAt: number;
}

/** Sends a request on a new connection. The result is the first partition's error code, or `closed`. */
export function kafka(port: number, { frame, errorAt }: KafkaRequest): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: HOST, port, signal: AbortSignal.timeout(TIMEOUT_MS) });
    let head = Buffer.alloc(0);
    let received = 0;
    socket.on("data", (chunk: Buffer) => {
      head = head.length < HEAD_BYTES ? Buffer.concat([head, chunk]) : head;
      received += chunk.length;
      if (received >= errorAt + 2 && received === 4 + head.readInt32BE(0)) {
        resolve(`kafka ${head.readInt16BE(errorAt)}`);
        socket.destroy();
      }
    });
    socket.on("error", reject).on("close", () => resolve("closed"));
    socket.write(frame);
  });
}

/** A Produce request that lists partition 0 with these records `times` times. */
export function produceRequest(topic: string, records: Buffer, times: number = 1): KafkaRequest {
  const partition = Buffer.concat([int(4, 0, records.length), records]);
  const [noTransaction, allAcks] = [-1, -1];
  const frame = frameOf(PRODUCE, [
    int(2, noTransaction, allAcks),
    int(4, TIMEOUT_MS / 2, 1),
    string(topic),
    int(4, times),
    Buffer.alloc(times * partition.length, partition),
  ]);
  return { frame, errorAt: 22 + topic.length };
}

/** A Fetch request for up to `maxBytes` from the start of partition 0. */
export function fetchRequest(topic: string, maxBytes: number): KafkaRequest {
  const [noReplica, maxWaitMs, minBytes] = [-1, 0, 1];
  const frame = frameOf(FETCH, [
    int(4, noReplica, maxWaitMs, minBytes, maxBytes),
    int(1, 0),
    int(4, 1),
    string(topic),
    int(4, 1, 0),
    int(8, 0),
    int(4, maxBytes),
  ]);
  return { frame, errorAt: 26 + topic.length };
}

/** A record without a key or headers, whose value is `valueBytes` zeros. */
export function zeroRecord(valueBytes: number): Buffer {
  // The attributes, the timestamp and offset deltas, and a key length of -1.
  const head = [0, 0, 0, 1, ...varint(valueBytes)];
  // The header count is one more zero.
  const length = head.length + valueBytes + 1;
  return Buffer.concat([Buffer.from([...varint(length), ...head]), Buffer.alloc(valueBytes + 1)]);
}

/** A record batch with a valid checksum, which claims that `payload` is one compressed record. */
export function compressedBatch(codec: keyof typeof CODECS, payload: Buffer): Buffer {
  const [magic, none] = [2, -1];
  const checked = Buffer.concat([
    int(2, CODECS[codec]),
    int(4, 0),
    int(8, Date.now(), Date.now(), none),
    int(2, none),
    int(4, none, 1),
    payload,
  ]);
  const checksum = int(4, crc32c(checked, 0, checked.length));
  const body = Buffer.concat([int(4, none), int(1, magic), checksum, checked]);
  return Buffer.concat([int(8, 0), int(4, body.length), body]);
}

function frameOf({ key, version }: typeof PRODUCE, fields: readonly Buffer[]): Buffer {
  const body = Buffer.concat([int(2, key, version), int(4, 1), string("dt-bench"), ...fields]);
  return Buffer.concat([int(4, body.length), body]);
}

/** Encodes big-endian integers of `size` bytes each. */
function int(size: number, ...values: number[]): Buffer {
  const fields = values.map((value) => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(BigInt(value));
    return bytes.subarray(8 - size);
  });
  return Buffer.concat(fields);
}

/** Encodes a non-negative zigzag varint. */
function varint(value: number): number[] {
  const bytes: number[] = [];
  let rest = value * 2;
  for (; rest >= 0x80; rest >>>= 7) {
    bytes.push(0x80 | (rest & 0x7f));
  }
  return [...bytes, rest];
}

function string(text: string): Buffer {
  return Buffer.concat([int(2, text.length), Buffer.from(text)]);
}
