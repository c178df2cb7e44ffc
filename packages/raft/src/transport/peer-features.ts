import { MAX_BUNDLE_BYTES } from "../entry/bundle.ts";
import { KNOWN_LEVEL } from "../entry/level-payload.ts";

/**
 * What a member may understand beyond the first release. Each is announced as `has:<name>` in the handshake and is
 * one bit of the link, so that asking for it costs nothing per message.
 */
export const Feature = {
  /** Bodies of messages may carry trailing fields; see message-tail.ts. */
  tails: 1,
  /** Beats of the node stand for the heartbeats of sleeping groups; see node/sleep. */
  beats: 2,
  /** Bundles stand for the appends of cruising groups; see node/cruise. */
  bundles: 4,
} as const;

const BUNDLE_FRAME_BYTES = MAX_BUNDLE_BYTES + 1024;

const FEATURE = "has:";
const LEVEL = "level:";

/** What this build tells the other members about itself. */
export const BUILD_CAPABILITIES: readonly string[] = [
  ...Object.keys(Feature).map((name) => `${FEATURE}${name}`),
  `${LEVEL}${KNOWN_LEVEL}`,
];

/** The bits of the features that a peer announces, and that fit its frames. */
export function featuresOf(capabilities: readonly string[], maxFrameBytes = Infinity): number {
  let bits = 0;
  for (const [name, bit] of Object.entries(Feature)) {
    if (capabilities.includes(`${FEATURE}${name}`)) {
      bits |= bit;
    }
  }
  return maxFrameBytes < BUNDLE_FRAME_BYTES ? bits & ~Feature.bundles : bits;
}

/** The highest level that a peer knows; 0 for the first release, which announces none. */
export function levelOf(capabilities: readonly string[]): number {
  const announced = capabilities.find((each) => each.startsWith(LEVEL));
  const level = Number(announced?.slice(LEVEL.length) ?? 0);
  return Number.isSafeInteger(level) && level > 0 ? level : 0;
}

/** Every version that announces a level compares histories, see history-check.ts. */
export function comparesHistories(capabilities: readonly string[]): boolean {
  return capabilities.some((each) => each.startsWith(LEVEL));
}
