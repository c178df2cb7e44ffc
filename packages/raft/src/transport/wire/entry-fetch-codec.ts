import { ByteWriter, CodecError } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import { FIRST_INCARNATION } from "../../core/log/log-state.ts";
import { scanRecords } from "../../entry/entry-batch.ts";
import {
  type EntryResponse,
  type EntryRequest,
  FetchResult,
} from "../../node/recovery/entry-fetch.ts";

/**
 * The bodies of FETCH_COMMAND. All integers are big-endian.
 *
 * ```
 * request:   0  8  first index    8  8  last index    16  4  previous entry's chain    20  4  max bytes
 *           24  8  group incarnation; omitted for the first
 * response:  0  1  result         1  8  first index    9  4  previous entry's chain    13 ..  records
 *            1  8  without records: the last index in memory, or 0
 * ```
 */
const REQUEST_BYTES = 24;
const LATER_BYTES = REQUEST_BYTES + 8;
const RESPONSE_HEADER_BYTES = 13;

export function encodeFetchRequest(writer: ByteWriter, request: EntryRequest): void {
  const { incarnation = FIRST_INCARNATION } = request;
  writer.ensure(LATER_BYTES);
  writer.u64(request.firstIndex);
  writer.u64(request.lastIndex);
  writer.u32(request.prevChain);
  writer.u32(request.maxBytes);
  if (incarnation !== FIRST_INCARNATION) {
    writer.u64(incarnation);
  }
}

/** Throws a `CodecError` for a malformed request. */
export function decodeFetchRequest(body: Buffer): EntryRequest {
  if (body.length !== REQUEST_BYTES && body.length !== LATER_BYTES) {
    const reason = `invalid fetch request length: ${body.length} bytes`;
    throw new CodecError({ code: "DT_CODEC_MESSAGE", reason, offset: 0 });
  }
  return {
    firstIndex: readUint64(body, 0),
    lastIndex: readUint64(body, 8),
    prevChain: body.readUInt32BE(16),
    maxBytes: body.readUInt32BE(20),
    incarnation: body.length === LATER_BYTES ? readUint64(body, 24) : FIRST_INCARNATION,
  };
}

export function encodeFetchResponse(response: EntryResponse): Buffer {
  const [first] = response.batches;
  const bytes = response.batches.reduce((sum, batch) => sum + batch.bytes.length, 0);
  const writer = new ByteWriter(RESPONSE_HEADER_BYTES + bytes);
  writer.ensure(RESPONSE_HEADER_BYTES);
  writer.u8(response.result);
  writer.u64(first?.firstIndex ?? response.endIndex ?? 0);
  writer.u32(first?.prevChain ?? 0);
  for (const batch of response.batches) {
    writer.range(batch.bytes, 0, batch.bytes.length);
  }
  return writer.buf.subarray(0, writer.pos);
}

/** Copies the records, because the log keeps them. The response is truncated at the first invalid record. */
export function decodeFetchResponse(buf: Buffer, start: number, end: number): EntryResponse {
  const result = end - start < RESPONSE_HEADER_BYTES ? 0 : buf.readUInt8(start);
  const known = Object.values(FetchResult).find((each) => each === result);
  if (known === undefined) {
    return { result: FetchResult.unknown, batches: [] };
  }
  const records = Buffer.from(buf.subarray(start + RESPONSE_HEADER_BYTES, end));
  const firstIndex = readUint64(buf, start + 1);
  if (known === FetchResult.unknown) {
    return { result: known, batches: [], endIndex: firstIndex > 0 ? firstIndex : undefined };
  }
  const prevChain = buf.readUInt32BE(start + 9);
  const { batches } = scanRecords(records, 0, records.length, firstIndex - 1, 0, prevChain);
  const isEmpty = known === FetchResult.entries && batches.length === 0;
  return { result: isEmpty ? FetchResult.unknown : known, batches };
}
