import type { BatchCodec } from "../batch/compression.ts";
import type { MqChannel } from "./channel.ts";
import { checkIntegers, rejectProblems, withDefaults } from "./check-options.ts";

export interface MqClientOptions {
  /** The group that keeps the topics. Default 1, that of a `dt` cluster. */
  readonly groupId?: number;
  /** Others than those of Node, gzip and zstd. */
  readonly codecs?: readonly BatchCodec[];
}

const DEFAULTS: Required<MqClientOptions> = { groupId: 1, codecs: [] };

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveClientOptions(
  channel: MqChannel,
  input: MqClientOptions,
): Required<MqClientOptions> {
  const problems: string[] = [];
  if (typeof channel?.call !== "function") {
    problems.push("channel: has no call(), as the RaftClient of @dt/raft does");
  }
  const options = withDefaults(input, DEFAULTS, problems);
  checkIntegers(options, { groupId: [0, 0xffff_ffff] }, problems);
  if (!(Array.isArray(options.codecs) && options.codecs.every(isCodec))) {
    problems.push("codecs: is not an array of { id, name, compress, decompress } with ids 1..4");
  }
  rejectProblems(problems);
  return options;
}

/** A client that only reads or only writes needs one of the two functions. */
function isCodec(codec: Partial<BatchCodec> | null): boolean {
  const hasFunction =
    typeof codec?.compress === "function" || typeof codec?.decompress === "function";
  return hasFunction && [1, 2, 3, 4].includes(codec.id ?? 0);
}
