import type { SeekTarget } from "../../command/find.ts";
import {
  checkFunction,
  checkIntegers,
  checkTopics,
  isSeekTarget,
  rejectProblems,
  withDefaults,
} from "../check-options.ts";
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

const RANGES = {
  sessionTimeoutMs: [100, 3_600_000],
  commitEveryMs: [0, 3_600_000],
  forgetAfterMs: [1, Number.MAX_SAFE_INTEGER],
  fetchBytes: [1, 0x4000_0000],
} as const;

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveGroupOptions(
  group: string,
  topics: readonly string[],
  input: GroupConsumerOptions,
): Required<GroupConsumerOptions> {
  const problems: string[] = [];
  const options = withDefaults(input, DEFAULTS, problems);
  if (typeof group !== "string" || group === "" || group.length > 249) {
    problems.push("group: 1 to 249 characters");
  }
  checkTopics(topics, problems);
  const { from } = options;
  if (!isSeekTarget(from) || (typeof from === "object" && "offset" in from)) {
    problems.push("from: is none of earliest, latest, { timestampMs }");
  }
  for (const name of ["instanceId", "clientId"] as const) {
    if (typeof options[name] !== "string" || options[name].length > 249) {
      problems.push(`${name}: no text of up to 249 characters`);
    }
  }
  checkIntegers(options, RANGES, problems);
  checkFunction("onError", options.onError, problems);
  rejectProblems(problems);
  return { ...options, from: structuredClone(from) };
}
