import type { SeekTarget } from "../../command/find.ts";
import {
  checkFunction,
  checkTopics,
  isCount,
  isSeekTarget,
  rejectProblems,
  withDefaults,
} from "../check-options.ts";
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

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveConsumerOptions(
  topics: readonly string[],
  input: ConsumerOptions,
): ResolvedConsumerOptions {
  const problems: string[] = [];
  const options = withDefaults(input, DEFAULTS, problems);
  const { from, partitions, fetchBytes } = options;
  checkTopics(topics, problems);
  if (!isSeekTarget(from)) {
    problems.push("from: is none of earliest, latest, { offset }, { timestampMs }");
  }
  if (partitions !== null && !(Array.isArray(partitions) && partitions.every(isCount))) {
    problems.push("partitions: not all of them are numbers of partitions");
  }
  if (!isCount(fetchBytes) || fetchBytes < 1 || fetchBytes > 0x4000_0000) {
    problems.push(`fetchBytes: ${String(fetchBytes)} is not an integer within 1..2^30`);
  }
  checkFunction("onError", options.onError, problems);
  rejectProblems(problems);
  return { ...options, from: structuredClone(from), partitions: partitions?.slice() ?? null };
}
