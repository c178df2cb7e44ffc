import { singleEntry } from "../../entry/batch-builder.ts";
import { encodeLevel, WITNESS_LEVEL } from "../../entry/level-payload.ts";
import { EntryType } from "../../entry/record.ts";
import { appendOwn } from "./append-own.ts";
import type { CoreState } from "../core-state.ts";
import { isReadable } from "../read/readable.ts";
import { nextTimestamp } from "./timestamp.ts";

/**
 * Leader, once a heartbeat: raises the level to the highest one that every member goes along with, observers and those
 * to come included. All have said so in this term, and lately: one that is down may come back as an older version. Only
 * beside a witness it may not be older than witnesses are, so the first replica that is lost can always be replaced.
 */
export function raiseLevel(s: CoreState): void {
  const { maxLevel = 0 } = s.options;
  const leastLevel = s.peers.some((peer) => peer.witness !== null) ? WITNESS_LEVEL : 0;
  let level = maxLevel;
  for (const peer of s.peers) {
    if (peer.witness !== null) {
      continue;
    }
    const isHeard = s.nowMs - peer.heardMs < s.options.electionTimeoutMinMs;
    level = Math.min(level, isHeard ? peer.maxLevel : leastLevel);
  }
  if (level <= s.levels.level || !isReadable(s) || s.transferTo !== 0) {
    return;
  }
  appendLevel(s, level);
}

/**
 * The level that the first leader of a group writes as its first entry; 0 for none. A member that responded to the election
 * counts with the level that it reported, which is 0 for a version that reports none. The others count with `assumedLevel`.
 */
export function initialLevel(s: CoreState): number {
  const { assumedLevel } = s.config;
  if (assumedLevel === undefined || s.log.lastIndex > 0) {
    return 0;
  }
  let level = s.options.maxLevel ?? 0;
  for (const peer of s.peers) {
    if (peer.witness === null) {
      level = Math.min(level, peer.voteLevel < 0 ? assumedLevel : peer.voteLevel);
    }
  }
  return level;
}

export function appendLevel(s: CoreState, level: number): void {
  const { version = "" } = s.config;
  const index = s.log.lastIndex + 1;
  const payload = encodeLevel({ level, version });
  const { lastChain } = s.log;
  appendOwn(s, singleEntry(EntryType.level, payload, index, s.term, nextTimestamp(s), lastChain));
  s.levels.append({ index, level });
  s.out.hasLevelChange = true;
}
