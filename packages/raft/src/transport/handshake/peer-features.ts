import { KNOWN_LEVEL } from "../../entry/level-payload.ts";

/**
 * What a member may understand beyond the first release. Each is announced as `has:<name>` in the handshake and is
 * one bit of the link, so that asking for it costs nothing per message.
 */
export const Feature = {
  /** Bodies of messages may carry trailing fields; see message-tail.ts. */
  tails: 1,
  /** Node heartbeats of the node stand for the heartbeats of sleeping groups; see node/sleep. */
  beats: 2,
  // The name `bundles` is reserved: a21dfb20 sends bundles to a peer that announces it.
} as const;

const FEATURE = "has:";
const LEVEL = "level:";

/** What this build tells the other members about itself. */
export const BUILD_CAPABILITIES: readonly string[] = [
  ...Object.keys(Feature).map((name) => `${FEATURE}${name}`),
  `${LEVEL}${KNOWN_LEVEL}`,
];

/** The bits of the features that a peer announces. */
export function featuresOf(capabilities: readonly string[]): number {
  let bits = 0;
  for (const [name, bit] of Object.entries(Feature)) {
    if (capabilities.includes(`${FEATURE}${name}`)) {
      bits |= bit;
    }
  }
  return bits;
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
