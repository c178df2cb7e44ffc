import { KNOWN_LEVEL } from "../../entry/level-payload.ts";

/**
 * Protocol features added after the first release. Each is announced as `has:<name>` in the
 * handshake and stored as a bit on the link, so a check per message is cheap.
 */
export const Feature = {
  /** Message bodies may carry trailing fields; see message-tail.ts. */
  tails: 1,
  /** Node heartbeats replace the heartbeats of quiescent groups; see node/quiesce. */
  beats: 2,
  // The name `bundles` is reserved: a21dfb20 sends bundles to a peer that announces it.
} as const;

const FEATURE = "has:";
const LEVEL = "level:";

/** The capabilities that this build announces to other members. */
export const BUILD_CAPABILITIES: readonly string[] = [
  ...Object.keys(Feature).map((name) => `${FEATURE}${name}`),
  `${LEVEL}${KNOWN_LEVEL}`,
];

/** Returns the bit set of the features that a peer announces. */
export function featuresOf(capabilities: readonly string[]): number {
  let bits = 0;
  for (const [name, bit] of Object.entries(Feature)) {
    if (capabilities.includes(`${FEATURE}${name}`)) {
      bits |= bit;
    }
  }
  return bits;
}

/** Returns the highest feature level that a peer supports. The first release announces none, which means 0. */
export function levelOf(capabilities: readonly string[]): number {
  const announced = capabilities.find((each) => each.startsWith(LEVEL));
  const level = Number(announced?.slice(LEVEL.length) ?? 0);
  return Number.isSafeInteger(level) && level > 0 ? level : 0;
}

/** Every version that announces a feature level also compares histories; see history-check.ts. */
export function comparesHistories(capabilities: readonly string[]): boolean {
  return capabilities.some((each) => each.startsWith(LEVEL));
}
