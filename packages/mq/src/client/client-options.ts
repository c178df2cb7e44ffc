import { is } from "@dt/codec/internal";
import type { TracingOptions } from "@dt/rpc";
import type { BatchCodec } from "../batch/compression.ts";
import type { MqChannel } from "./channel.ts";
import { resolveOptions } from "./check-options.ts";

/** Options of an `MqClient`. */
export interface MqClientOptions {
  /** The raft group that stores topic metadata. Default 1, the config group of a `dt` cluster. */
  readonly groupId?: number;
  /**
   * Compression codecs in addition to the built-in gzip and zstd. Snappy and LZ4 are built in for reading
   * only.
   */
  readonly codecs?: readonly BatchCodec[];
  /**
   * Creates a span for each sent message and each call of a handler, with the hooks of `tracing` in
   * `dt/rpc`. Default: none.
   *
   * The `client` span `send TOPIC` ends when the send succeeds or fails. The `server` span `process TOPIC`
   * covers one call of a `run` handler. A `for await` loop creates no spans.
   *
   * An error in a hook becomes a process warning. Without this option, only messages with a `parent` get a
   * `traceparent` header.
   */
  readonly tracing?: TracingOptions | null;
}

const DEFAULTS: Required<MqClientOptions> = { groupId: 1, codecs: [], tracing: null };

const RULES = {
  groupId: is.integer(0, 0xffff_ffff),
  codecs: is.arrayOf(is.matching("{ id, name, compress, decompress } with an id of 1..4", isCodec)),
  tracing: is.nullable(is.matching("{ onSpan, sample } with optional functions", isTracing)),
};

/** Throws DT_MQ_OPTIONS, listing every problem. */
export function resolveClientOptions(
  channel: MqChannel,
  input: MqClientOptions,
): Required<MqClientOptions> {
  return resolveOptions(input, DEFAULTS, RULES, { channel });
}

function isTracing(hooks: unknown): boolean {
  const isHook = ([name, hook]: [string, unknown]): boolean =>
    (name === "onSpan" || name === "sample") && (hook === undefined || typeof hook === "function");
  return typeof hooks === "object" && Object.entries(hooks ?? {}).every(isHook);
}

/** A client that only reads or only writes needs one of the two functions. */
function isCodec(codec: Partial<BatchCodec> | null): boolean {
  const hasFunction =
    typeof codec?.compress === "function" || typeof codec?.decompress === "function";
  return hasFunction && [1, 2, 3, 4].includes(codec.id ?? 0);
}
