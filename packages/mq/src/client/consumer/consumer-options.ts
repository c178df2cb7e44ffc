import { is } from "@dt/codec/internal";
import type { SeekTarget } from "../../command/find.ts";
import { FETCH_BYTES, isSeekTarget, resolveOptions } from "../check-options.ts";
import { warnOfOutage } from "../outage.ts";
import type { SkipCallbacks, SkippedMessages } from "./partition-position.ts";
import type { UnreadableError } from "./read-messages.ts";

/** Options of `MqClient.consumer`. */
export interface ConsumerOptions {
  /**
   * Where to start: `earliest`, `latest`, `{ offset }` or `{ timestampMs }`. Default `latest`,
   * which reads only new messages.
   */
  readonly from?: SeekTarget | { readonly offset: number };
  /** The partitions to read. Default: all partitions of each topic. */
  readonly partitions?: readonly number[];
  /** Approximate size of a fetch response, at most 4 MiB. Up to twice this is buffered per node. Default 1 MiB. */
  readonly fetchBytes?: number;
  /**
   * Called when a request fails because the cluster is unavailable. The consumer keeps retrying until it is closed; an error thrown here
   * ends its loop instead. Default: a process warning, at most one a minute.
   */
  readonly onError?: (error: unknown) => void;
  /**
   * Called with DT_MQ_CODEC for a stored batch that cannot be read, and with DT_MQ_VALUE_INVALID for a value that a typed topic
   * rejects. If it returns, the batch or message is skipped. To skip just one, seek to the error's `fault.nextOffset`.
   * Default: none, so the error ends the loop.
   */
  readonly onUnreadable?: (error: UnreadableError) => void;
  /**
   * Called when retention or a trim has deleted the next messages. If it returns, the consumer continues with the oldest
   * remaining message. Default: none, so DT_MQ_OFFSET_TRIMMED ends the loop.
   */
  readonly onSkipped?: (skipped: SkippedMessages) => void;
}

export interface ResolvedConsumerOptions extends SkipCallbacks {
  readonly from: SeekTarget | { readonly offset: number };
  /** Null means all partitions. */
  readonly partitions: readonly number[] | null;
  readonly fetchBytes: number;
  readonly onError: (error: unknown) => void;
}

const DEFAULTS: ResolvedConsumerOptions = {
  from: "latest",
  partitions: null,
  fetchBytes: 1 << 20,
  onError: warnOfOutage,
  onUnreadable: null,
  onSkipped: null,
};

const RULES = {
  from: is.matching("earliest, latest, { offset } or { timestampMs }", isSeekTarget),
  partitions: is.nullable(is.arrayOf(is.integer(0))),
  fetchBytes: FETCH_BYTES,
  onError: is.func,
  onUnreadable: is.nullable(is.func),
  onSkipped: is.nullable(is.func),
};

/** Throws DT_MQ_OPTIONS, listing every problem. */
export function resolveConsumerOptions(
  topics: readonly string[],
  input: ConsumerOptions,
): ResolvedConsumerOptions {
  const options = resolveOptions(input, DEFAULTS, RULES, { topics });
  const { from, partitions } = options;
  return { ...options, from: structuredClone(from), partitions: partitions?.slice() ?? null };
}
