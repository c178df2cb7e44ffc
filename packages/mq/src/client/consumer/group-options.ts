import { is } from "@dt/codec/internal";
import type { SeekTarget } from "../../command/find.ts";
import { FETCH_BYTES, isSeekTarget, resolveOptions, SHORT_STRING } from "../check-options.ts";
import { warnOfOutage } from "../outage.ts";

export interface GroupConsumerOptions {
  /**
   * Where the group starts in a partition without a committed offset: `earliest`, `latest` or `{ timestampMs }`. With `latest`, a
   * partition that is created after the group's start is read from its first message. Default `earliest`.
   */
  readonly from?: SeekTarget;
  /**
   * A name that this member keeps over restarts: it has its partitions again at once when it is back within
   * `sessionTimeoutMs`, also after `close()`. Default none.
   */
  readonly instanceId?: string;
  /** For those who look at the group. Default empty. */
  readonly clientId?: string;
  /** The others take over from a member that was not heard for so long. Default 10 000. */
  readonly sessionTimeoutMs?: number;
  /** How often the group notes up to where messages were dealt with; 0: only by `commit()`. Default 1000. */
  readonly commitEveryMs?: number;
  /** The group forgets where it stands when it had no members for so long. Default 7 days. */
  readonly forgetAfterMs?: number;
  /** About how much a request brings, at most 4 MiB; twice that is held for each node. Default 1 MiB. */
  readonly fetchBytes?: number;
  /**
   * Called when a request fails because the cluster is unavailable. The consumer keeps retrying until it is closed; an error thrown here
   * ends its loop instead. Default: a process warning, at most one a minute.
   */
  readonly onError?: (error: unknown) => void;
}

const DEFAULTS: Required<GroupConsumerOptions> = {
  from: "earliest",
  instanceId: "",
  clientId: "",
  sessionTimeoutMs: 10_000,
  commitEveryMs: 1000,
  forgetAfterMs: 7 * 24 * 3_600_000,
  fetchBytes: 1 << 20,
  onError: warnOfOutage,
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
  forgetAfterMs: is.integer(1),
  fetchBytes: FETCH_BYTES,
  onError: is.func,
};

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveGroupOptions(
  group: string,
  topics: readonly string[],
  input: GroupConsumerOptions,
): Required<GroupConsumerOptions> {
  const options = resolveOptions(input, DEFAULTS, RULES, { group, topics });
  return { ...options, from: structuredClone(options.from) };
}
