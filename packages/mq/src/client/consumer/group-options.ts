import { is } from "@dt/codec/internal";
import type { SeekTarget } from "../../command/find.ts";
import { FETCH_BYTES, isSeekTarget, resolveOptions, SHORT_STRING } from "../check-options.ts";
import { warnOfOutage } from "../outage.ts";
import type { MemberPosition } from "./assigned-partition.ts";
import type { SkippedMessages } from "./partition-position.ts";
import type { UnreadableError } from "./read-messages.ts";

/** Options of `MqClient.group`. */
export interface GroupConsumerOptions {
  /**
   * Where the group starts in a partition without a committed offset: `earliest`, `latest` or
   * `{ timestampMs }`. With `latest`, a partition that is created after the group's start is read from its
   * first message. The group commits its start position before the first
   * delivery, so it misses nothing during a restart. Default `earliest`.
   */
  readonly from?: SeekTarget;
  /**
   * A static member id that survives restarts. The member keeps its partitions if it returns within
   * `sessionTimeoutMs`, even after `close()`. A new member with this id replaces the previous one, which
   * fails with DT_MQ_MEMBER_FENCED. Default: none.
   */
  readonly instanceId?: string;
  /** A label shown when the group is described. Default: empty. */
  readonly clientId?: string;
  /** A member is evicted after this long without a heartbeat. Default 10 000. */
  readonly sessionTimeoutMs?: number;
  /**
   * The auto-commit interval. With 0, only `commit()` commits processed messages: neither a rebalance nor `close()` does.
   * `onRevoked` runs before both, and can call it. A message counts as processed once the loop asks for the next one. Default 1000.
   */
  readonly commitEveryMs?: number;
  /**
   * Committed offsets expire after the group has been empty for this long. Default: the longest retention of the group's topics,
   * at least 7 days. A topic without a time limit counts as 366 days. Exactly 7 days selects the default.
   */
  readonly forgetAfterMs?: number;
  /** Approximate size of a fetch response, at most 4 MiB. Up to twice this is buffered per node. Default 1 MiB. */
  readonly fetchBytes?: number;
  /**
   * Called when a request fails because the cluster is unavailable. The consumer keeps retrying until it is closed; an error thrown here
   * ends its loop instead. Default: a process warning, at most one a minute.
   */
  readonly onError?: (error: unknown) => void;
  /**
   * Called with DT_MQ_CODEC for a stored batch that cannot be read, and with DT_MQ_VALUE_INVALID for a value that a typed topic
   * rejects. If it returns, the batch or message is skipped. Default: none, so the error ends the loop, and the group commits
   * only the earlier messages.
   */
  readonly onUnreadable?: (error: UnreadableError) => void;
  /**
   * Called when retention or a trim has deleted the group's next messages. If it returns, the member
   * continues with the oldest remaining message; an error thrown here ends its loop instead. Gaps that
   * compaction leaves are not reported. Default: a process warning.
   */
  readonly onSkipped?: (skipped: SkippedMessages) => void;
  /**
   * Called with the partitions that the member has gained. Their delivery starts when it has resolved, so it can load
   * state and call `seek`. An error closes the member and ends its loop. Default: none.
   */
  readonly onAssigned?: (partitions: readonly MemberPosition[]) => Promise<void> | void;
  /**
   * Called with the partitions that the member gives up in a rebalance or in `close()`, after their
   * handlers have ended. The member commits and releases them when it has resolved. With `isLost`, another
   * member may own them already, and their handlers may still be running. An error prevents the commit, and
   * closes the member. Default: none.
   *
   * The member waits at most 60 seconds for it. `isLost` means that the member was evicted, fenced or cut
   * off for `sessionTimeoutMs`, or that the topic was deleted.
   *
   * The loop rejects with an error of either callback, or `close()` does if it was called first.
   */
  readonly onRevoked?: (
    partitions: readonly MemberPosition[],
    details: { readonly isLost: boolean },
  ) => Promise<void> | void;
}

type Optional = "forgetAfterMs" | "onUnreadable" | "onAssigned" | "onRevoked";

export type ResolvedGroupOptions = Required<Omit<GroupConsumerOptions, Optional>> & {
  readonly [K in Optional]: Required<GroupConsumerOptions>[K] | null;
};

const DEFAULTS: ResolvedGroupOptions = {
  from: "earliest",
  instanceId: "",
  clientId: "",
  sessionTimeoutMs: 10_000,
  commitEveryMs: 1000,
  forgetAfterMs: null,
  fetchBytes: 1 << 20,
  onError: warnOfOutage,
  onUnreadable: null,
  onSkipped: warnOfSkip,
  onAssigned: null,
  onRevoked: null,
};

const RULES = {
  from: is.matching(
    "earliest, latest or { timestampMs }",
    (from: object) => isSeekTarget(from) && !("offset" in Object(from)),
  ),
  instanceId: SHORT_STRING,
  clientId: SHORT_STRING,
  sessionTimeoutMs: is.integer(100, 3_600_000),
  commitEveryMs: is.integer(0, 3_600_000),
  forgetAfterMs: is.nullable(is.integer(1)),
  fetchBytes: FETCH_BYTES,
  onError: is.func,
  onUnreadable: is.nullable(is.func),
  onSkipped: is.func,
  onAssigned: is.nullable(is.func),
  onRevoked: is.nullable(is.func),
};

function warnOfSkip({ topic, partition, offset, nextOffset }: SkippedMessages): void {
  process.emitWarning(
    `offsets ${offset} to ${nextOffset - 1} of partition ${partition} of topic ${JSON.stringify(topic)} were deleted before the consumer group read them`,
    "MqWarning",
  );
}

/** Throws DT_MQ_OPTIONS, listing every problem. */
export function resolveGroupOptions(
  group: string,
  topics: readonly string[],
  input: GroupConsumerOptions,
): ResolvedGroupOptions {
  const options = resolveOptions(input, DEFAULTS, RULES, { group, topics });
  return { ...options, from: structuredClone(options.from) };
}
