import { isDeepStrictEqual } from "node:util";
import { ANY, isCount } from "@dt/codec/internal";
import { malformed } from "../../client/client-check.ts";
import { checker } from "../../errors.ts";
import {
  positionOf,
  resolveRelease,
  type Assignment,
  type CanaryRule,
  type Instance,
} from "../records/canary-rule.ts";

/** How a rolling release proceeds. */
export interface RollingOptions {
  /** The percentage of the running instances that has the release in each wave. The last wave is always 100. Default 10, 50. */
  readonly waves?: readonly number[] | undefined;
  /** How long the instances of a wave must run the release before the next wave starts. Default 30,000. */
  readonly healthyMs?: number | undefined;
  /** How long the instances of a wave may take to load the release. Default 120,000. */
  readonly timeoutMs?: number | undefined;
  /**
   * How many instances may reject the release, stop or be late in a wave. A wave still needs one healthy instance. If all its
   * instances stop or are late, further ones join it. If they all reject the release, it fails. Default 0.
   */
  readonly maxFailures?: number | undefined;
}

/** The progress of a rolling release. While it runs, the first canary rule of the assignment is its current wave. */
export interface Rollout {
  readonly release: number;
  /** A rollout that has `failed` has restored the previous release. */
  readonly state: "running" | "done" | "failed";
  readonly waves: readonly number[];
  /** The current wave, counted from 1. A wave that would add no instance is skipped. */
  readonly wave: number;
  /** The number of instances that had the release assigned when the wave started. */
  readonly instances: number;
  readonly healthyMs: number;
  readonly timeoutMs: number;
  readonly maxFailures: number;
  /** The instances that stopped before further ones joined the current wave. They count against `maxFailures`. */
  readonly stopped?: number | undefined;
  /** Why the rollout failed. */
  readonly problems: readonly string[];
  /** The first failures of instances that `maxFailures` has allowed. Earlier versions omit it. */
  readonly tolerated?: readonly string[] | undefined;
}

export interface RollingAssignment extends Assignment {
  readonly rollout?: Rollout | undefined;
}

const MAX_WAVES = 100;

/** Returns a rollout before its first wave. Throws DT_KV_OPTIONS or DT_KV_REQUEST_MALFORMED. */
export function planRollout(release: number, options: RollingOptions): Rollout {
  checker.checkOptions(options, { waves: ANY, healthyMs: ANY, timeoutMs: ANY, maxFailures: ANY });
  const { waves = [10, 50], healthyMs = 30_000, timeoutMs = 120_000, maxFailures = 0 } = options;
  const isRising = (percent: unknown, i: number): boolean =>
    typeof percent === "number" && percent > (waves[i - 1] ?? 0) && percent <= 100;
  if (!Array.isArray(waves) || waves.length > MAX_WAVES || !waves.every(isRising)) {
    throw malformed(`waves must be up to ${MAX_WAVES} rising percentages above 0 and at most 100`);
  }
  if (![healthyMs, timeoutMs, maxFailures].every(isCount)) {
    throw malformed("healthyMs, timeoutMs and maxFailures must be non-negative integers");
  }
  return {
    release,
    state: "running",
    waves: [...new Set<number>([...waves, 100])],
    wave: 0,
    instances: 0,
    healthyMs,
    timeoutMs,
    maxFailures,
    problems: [],
  };
}

/**
 * Returns the assignment of the next wave, or the promotion after the last one. The rule's percentage is chosen to
 * select the wave's share of `running` exactly, because the hashes of a few instances are spread unevenly.
 * With `stopped`, the current wave is repeated if its share now includes further instances.
 */
export function nextWave(
  namespace: string,
  { release, rules }: Assignment,
  rollout: Rollout,
  running: readonly Instance[],
  stopped?: number,
): RollingAssignment {
  const [reached, others] = rollout.wave === 0 ? [0, rules] : [rules[0]?.percent, rules.slice(1)];
  if (reached === undefined || reached === 100) {
    return { release: rollout.release, rules: [], rollout: { ...rollout, state: "done" } };
  }
  const positions = [...new Set(running.map(({ id }) => id))]
    .map((id) => positionOf(namespace, id))
    .toSorted((a, b) => a - b);
  const lastOf = (share: number): number => Math.ceil((positions.length * share) / 100) - 1;
  const first = stopped === undefined ? rollout.wave : rollout.wave - 1;
  const at = rollout.waves.findIndex(
    (share, i) => i >= first && (positions[lastOf(share)] ?? 100) >= reached,
  );
  const last = lastOf(rollout.waves[at] ?? 100);
  const [included, excluded] = [positions[last], positions[last + 1]];
  const percent =
    included === undefined || excluded === undefined ? 100 : shortestAbove(included, excluded);
  const next = { release, rules: [{ release: rollout.release, percent }, ...others] };
  const wave = percent === 100 ? rollout.waves.length : at + 1;
  return withMembers(namespace, next, { ...rollout, wave, stopped }, running);
}

/** Returns the assignment with a rollout that counts all instances to which it gives the release. */
export function withMembers(
  namespace: string,
  next: Assignment,
  rollout: Rollout,
  running: readonly Instance[],
): RollingAssignment {
  const members = running.filter(
    (each) => resolveRelease(namespace, next, each) === rollout.release,
  );
  return { ...next, rollout: { ...rollout, instances: new Set(members.map(({ id }) => id)).size } };
}

/**
 * Returns what a manual change assigns while a rollout may be running. The rollout continues if the change only gives
 * its release to more instances. Otherwise nothing watches that release any more, so only the instances that the change
 * itself selects keep it.
 */
export function besideRollout(
  current: RollingAssignment | null,
  goal: Assignment,
): RollingAssignment {
  const { release, rules } = goal;
  if (current?.rollout?.state !== "running") {
    return { release, rules };
  }
  const { rollout } = current;
  const others = rules.filter((rule) => rule.release !== rollout.release);
  const isKnown = (rule: CanaryRule): boolean =>
    current.rules.some((each) => isDeepStrictEqual(each, rule));
  const selected = rules.filter((rule) => others.includes(rule) || !isKnown(rule));
  if (release !== current.release || !others.every(isKnown)) {
    return { release, rules: selected };
  }
  const reached = current.rules[0]?.percent ?? 100;
  const wave = rules.find(
    (rule) =>
      rule.release === rollout.release &&
      rule.addresses === undefined &&
      Object.keys(rule.labels ?? {}).length === 0 &&
      (rule.percent ?? 0) >= reached,
  );
  return wave === undefined
    ? { release, rules: rules.every(isKnown) ? rules : selected }
    : { release, rules: [wave, ...rules.filter((rule) => rule !== wave)], rollout };
}

/** Returns the assignment that takes the release from all instances. Other canary releases remain. */
export function failRollout(
  { release, rules }: Assignment,
  rollout: Rollout,
  problems: readonly string[],
): RollingAssignment {
  return {
    release,
    rules: rules.filter((rule) => rule.release !== rollout.release),
    rollout: { ...rollout, state: "failed", problems },
  };
}

/** Returns the number with the fewest decimals that is above `low` and at most `high`. */
function shortestAbove(low: number, high: number): number {
  for (let scale = 1; scale < 1e10; scale *= 10) {
    const number = (Math.floor(low * scale) + 1) / scale;
    if (number <= high) {
      return number;
    }
  }
  return low + 1e-10;
}
