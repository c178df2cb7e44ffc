import * as zlib from "node:zlib";
import { MqError } from "../errors.ts";
import { MAX_UNPACKED_BYTES } from "./layout.ts";
import { LZ4_ID, readLz4, verifyLz4 } from "./read-lz4.ts";
import { readSnappy } from "./read-snappy.ts";
import { runSlices } from "./slices.ts";

/**
 * A compression codec for record batches. If a codec does not write the standard format of its `id`, the
 * producer emits a warning and sends its messages uncompressed.
 */
export interface BatchCodec {
  /** The format that the codec writes: 1 gzip, 2 Snappy, 3 LZ4 frame, 4 zstd. Brokers accept no other format. */
  readonly id: 1 | 2 | 3 | 4;
  /** The value of the producer's `compression` option that selects this codec. */
  readonly name: string;
  compress(records: Buffer): Buffer;
  /** Throws if the input is invalid or decompresses to more than `maxBytes`. */
  decompress(records: Buffer, maxBytes: number): Buffer;
}

const GZIP: BatchCodec = {
  id: 1,
  name: "gzip",
  compress: (records) => zlib.gzipSync(records),
  decompress: (records, maxBytes) => zlib.gunzipSync(records, { maxOutputLength: maxBytes }),
};

const ZSTD: BatchCodec = {
  id: 4,
  name: "zstd",
  compress: (records) => zlib.zstdCompressSync(records),
  decompress: (records, maxBytes) =>
    zlib.zstdDecompressSync(records, { maxOutputLength: maxBytes }),
};

const BUILT_IN: readonly BatchCodec[] = [GZIP, ZSTD];

/** Codecs that Kafka clients write. They are supported for decompression only. */
const ONLY_READ: ReadonlyMap<number, BatchCodec["decompress"]> = new Map([
  [2, readSnappy],
  [LZ4_ID, readLz4],
]);

/** The codecs available to a client: those built into Node.js and those the application provides. */
export class BatchCodecs {
  readonly #codecs: readonly BatchCodec[];

  constructor(others: readonly BatchCodec[] = []) {
    this.#codecs = [...others, ...BUILT_IN];
  }

  get names(): readonly string[] {
    return this.#codecs.map(({ name }) => name);
  }

  /** Returns the codec with this name, or null. */
  named(name: string): BatchCodec | null {
    const codec = this.#codecs.find((each) => each.name === name) ?? null;
    return codec === null || BUILT_IN.includes(codec) ? codec : verified(codec);
  }

  /** Throws DT_MQ_CODEC if the codec is unknown or the input is invalid. */
  decompress(id: number, records: Buffer): Buffer {
    const codec = this.#codecs.find((each) => each.id === id);
    const decompress = codec?.decompress?.bind(codec) ?? builtInDecompress(id);
    if (decompress === undefined) {
      throw new MqError({
        code: "DT_MQ_CODEC",
        codec: id,
        reason: "is not supported by this client",
      });
    }
    try {
      return decompress(records, MAX_UNPACKED_BYTES);
    } catch (cause) {
      const reason = "failed to decompress the batch";
      throw new MqError({ code: "DT_MQ_CODEC", codec: id, reason }, { cause });
    }
  }
}

/** Undefined for an unknown id. */
export function builtInDecompress(id: number): BatchCodec["decompress"] | undefined {
  const codec = BUILT_IN.find((each) => each.id === id);
  return codec?.decompress.bind(codec) ?? ONLY_READ.get(id);
}

/**
 * Checks the first output of an application's codec. Brokers reject a format that does not match the codec's id, so the
 * records are then left uncompressed.
 */
function verified(codec: BatchCodec): BatchCodec {
  const { id, name } = codec;
  let isStandard: boolean | null = null;
  return {
    id,
    name,
    decompress: (records, maxBytes) => codec.decompress(records, maxBytes),
    compress(records) {
      const packed = isStandard === false ? records : codec.compress(records);
      if (isStandard === null) {
        try {
          builtInDecompress(id)?.(packed, records.length);
          if (id === LZ4_ID && !runSlices(verifyLz4(packed, records))) {
            throw new RangeError("the LZ4 frame has an invalid header or checksum");
          }
          isStandard = true;
        } catch (error) {
          isStandard = false;
          const problem = `codec "${name}" does not write the format of id ${id} (${String(error)})`;
          process.emitWarning(`${problem}; messages are sent uncompressed`, "MqWarning");
        }
      }
      return isStandard ? packed : records;
    },
  };
}
