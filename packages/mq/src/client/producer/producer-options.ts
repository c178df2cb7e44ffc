import { is } from "@dt/codec/internal";
import type { BatchCodecs } from "../../batch/compression.ts";
import { resolveOptions } from "../check-options.ts";
import type { ResolvedProducerOptions } from "./producer-parts.ts";

/** Options of `MqClient.producer`. */
export interface ProducerOptions {
  /**
   * How long a message may wait for others to fill a batch, in milliseconds. Default 0: messages
   * sent in one turn of the event loop, or while a batch is in flight, are batched.
   */
  readonly lingerMs?: number;
  /** The size limit of a batch before compression. A larger message is sent in its own batch. Default 512 KiB. */
  readonly batchBytes?: number;
  /** The total size of buffered batches. Further messages wait before they are added to a batch. Default 32 MiB. */
  readonly maxBufferedBytes?: number;
  /**
   * `gzip`, `zstd` or the name of a codec passed to the client. Default `none`.
   *
   * The leader decompresses and checks each batch before it stores it.
   *
   * A batch with a delayed job stays uncompressed, unless it is a single message larger than `batchBytes`.
   */
  readonly compression?: string;
  /**
   * Stores each message exactly once and in call order, even if responses are lost. If false, a
   * lost response fails the send immediately. Default true.
   */
  readonly idempotent?: boolean;
  /**
   * How long to wait for an acknowledgment before a message fails, in milliseconds. The lookup of a topic
   * before its first send has the same limit. Default 30 000.
   */
  readonly timeoutMs?: number;
}

const DEFAULTS: Required<ProducerOptions> = {
  lingerMs: 0,
  batchBytes: 512 << 10,
  maxBufferedBytes: 32 << 20,
  compression: "none",
  idempotent: true,
  timeoutMs: 30_000,
};

const MAX_MS = 0x7fff_ffff;
const RULES = {
  lingerMs: is.integer(0, MAX_MS),
  batchBytes: is.integer(1024, 1 << 30),
  maxBufferedBytes: is.integer(1024),
  timeoutMs: is.integer(1, MAX_MS),
  idempotent: is.boolean,
};

/** Throws DT_MQ_OPTIONS, listing every problem. */
export function resolveProducerOptions(
  input: ProducerOptions,
  codecs: BatchCodecs,
): ResolvedProducerOptions & { readonly timeoutMs: number } {
  const compression = is.oneOf("none", ...codecs.names);
  const options = resolveOptions(input, DEFAULTS, { ...RULES, compression });
  const codec = options.compression === "none" ? null : codecs.named(options.compression);
  return Object.freeze({ ...options, codec });
}
