import { is } from "@dt/codec/internal";
import type { SeekTarget } from "../../command/find.ts";
import { FETCH_BYTES, isSeekTarget, resolveOptions } from "../check-options.ts";
import { warnOfOutage } from "../outage.ts";

export interface ConsumerOptions {
  /** Where to begin: `earliest`, `latest`, `{ offset }` or `{ timestampMs }`. Default `latest`: only what is to come. */
  readonly from?: SeekTarget | { readonly offset: number };
  /** Only these. Default: all partitions of each topic. */
  readonly partitions?: readonly number[];
  /** About how much a request brings, at most 4 MiB; twice that is held for each node. Default 1 MiB. */
  readonly fetchBytes?: number;
  /**
   * Called when a request fails because the cluster is unavailable. The consumer keeps retrying until it is closed; an error thrown here
   * ends its loop instead. Default: a process warning, at most one a minute.
   */
  readonly onError?: (error: unknown) => void;
}

export interface ResolvedConsumerOptions {
  readonly from: SeekTarget | { readonly offset: number };
  /** Null for all. */
  readonly partitions: readonly number[] | null;
  readonly fetchBytes: number;
  readonly onError: (error: unknown) => void;
}

const DEFAULTS: ResolvedConsumerOptions = {
  from: "latest",
  partitions: null,
  fetchBytes: 1 << 20,
  onError: warnOfOutage,
};

const RULES = {
  from: is.matching("earliest, latest, { offset } or { timestampMs }", isSeekTarget),
  partitions: is.nullable(is.arrayOf(is.integer(0))),
  fetchBytes: FETCH_BYTES,
  onError: is.func,
};

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveConsumerOptions(
  topics: readonly string[],
  input: ConsumerOptions,
): ResolvedConsumerOptions {
  const options = resolveOptions(input, DEFAULTS, RULES, { topics });
  const { from, partitions } = options;
  return { ...options, from: structuredClone(from), partitions: partitions?.slice() ?? null };
}
