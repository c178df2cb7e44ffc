import { is } from "@dt/codec/internal";
import type { BatchCodecs } from "../../batch/compression.ts";
import { resolveOptions } from "../check-options.ts";
import type { ResolvedProducerOptions } from "./producer-parts.ts";

export interface ProducerOptions {
  /**
   * Milliseconds that a message may wait for others. Default 0: what is sent in one turn of the event loop goes together,
   * and what is sent while a batch is in flight follows it together.
   */
  readonly lingerMs?: number;
  /** A batch is full with so many bytes before compression; a larger message travels alone. Default 512 KiB. */
  readonly batchBytes?: number;
  /** Messages of more bytes than this wait before they are put into batches. Default 32 MiB. */
  readonly maxBufferedBytes?: number;
  /** `gzip`, `zstd`, or a codec that the client was given. Default `none`. */
  readonly compression?: string;
  /**
   * Each message is stored once and in the order of the calls, also when answers are lost. Default true; without it, a lost
   * answer is an error at once.
   */
  readonly idempotent?: boolean;
  /** Milliseconds until a message that was not acknowledged fails. Default 30 000. */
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
/** Smallest and largest of each number. */
const RULES = {
  lingerMs: is.integer(0, MAX_MS),
  batchBytes: is.integer(1024, 1 << 30),
  maxBufferedBytes: is.integer(1024),
  timeoutMs: is.integer(1, MAX_MS),
  idempotent: is.boolean,
};

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveProducerOptions(
  input: ProducerOptions,
  codecs: BatchCodecs,
): ResolvedProducerOptions & { readonly timeoutMs: number } {
  const compression = is.oneOf("none", ...codecs.names);
  const options = resolveOptions(input, DEFAULTS, { ...RULES, compression });
  const codec = options.compression === "none" ? null : codecs.named(options.compression);
  return Object.freeze({ ...options, codec });
}
