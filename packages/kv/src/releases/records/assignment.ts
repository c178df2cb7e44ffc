import { isDeepStrictEqual } from "node:util";
import { malformed } from "../../client/client-check.ts";
import {
  checkNewRule,
  checkTarget,
  matchesTraits,
  type Assignment,
  type CanaryRule,
  type CanaryTarget,
} from "./canary-rule.ts";

/** The assignment of a namespace without a release. */
export const UNASSIGNED: Assignment = { release: 0, rules: [] };

/** Options of `canaryAssignment`. */
export interface CanaryChange {
  /** Default: the release of the canary in progress. */
  readonly release?: number | undefined;
  /** The instances that also get the release. Default: all instances, which ends every canary. */
  readonly only?: CanaryTarget | undefined;
  /** Removes the other rules of the release, so that only the instances in `only` have it. Default false. */
  readonly replace?: boolean | undefined;
}

/**
 * Returns the assignment that widens or promotes a canary release. Instances that have the release keep it, unless
 * `only` lowers the percentage of their rule. Throws DT_KV_REQUEST_MALFORMED if `release` is omitted and there is not
 * exactly one canary release.
 */
export function canaryAssignment(
  current: Assignment,
  { release = soleCanary(current), only, replace = false }: CanaryChange,
): Assignment {
  if (only === undefined) {
    return { release, rules: [] };
  }
  const isReplaced = ({ addresses, labels = {} }: CanaryTarget): boolean =>
    replace ||
    (isDeepStrictEqual(new Set(addresses), new Set(only.addresses)) &&
      isDeepStrictEqual({ ...labels }, { ...only.labels }));
  const rules = reachable(current.rules).filter(
    (rule) => rule.release !== release || !isReplaced(rule),
  );
  return withRule({ release: current.release, rules }, { ...only, release });
}

function soleCanary({ rules }: Assignment): number {
  const [release, ...others] = new Set(reachable(rules).map((rule) => rule.release));
  if (release === undefined) {
    throw malformed("no canary release is in progress, so the release number is required");
  }
  if (others.length > 0) {
    const numbers = [release, ...others].join(" and ");
    throw malformed(`releases ${numbers} are canary releases, so the release number is required`);
  }
  return release;
}

/** Puts a rule first, and drops the rules that it hides. */
export function withRule({ release, rules }: Assignment, first: CanaryRule): Assignment {
  checkNewRule(first);
  checkTarget(first);
  return { release, rules: reachable([first, ...rules]) };
}

/** Returns each pair of different releases between which an instance can move, whether or not such an instance runs. */
export function movesBetween(before: Assignment, after: Assignment): [from: number, to: number][] {
  const [old, next] = [withDefault(before), withDefault(after)];
  const moves = new Map<string, [number, number]>();
  for (const [i, from] of old.entries()) {
    for (const [j, to] of next.entries()) {
      const earlier = [...old.slice(0, i), ...next.slice(0, j)];
      if (from.release !== to.release && canMatch(from, to, earlier)) {
        moves.set(`${from.release} ${to.release}`, [from.release, to.release]);
      }
    }
  }
  return [...moves.values()].toSorted(([a, b], [c, d]) => a - c || b - d);
}

/** The default release is a last rule that matches every instance. */
function withDefault({ release, rules }: Assignment): CanaryRule[] {
  return [...rules, { release }];
}

function reachable(rules: readonly CanaryRule[]): CanaryRule[] {
  return rules.filter((rule, i) => canMatch(rule, rule, rules.slice(0, i)));
}

/**
 * Whether an instance can match both targets and none of `excluded`. It suffices to test the instances that match the
 * fewest targets: those with only the required labels and addresses, and the highest position.
 */
function canMatch(a: CanaryTarget, b: CanaryTarget, excluded: readonly CanaryTarget[]): boolean {
  const labels = { ...a.labels, ...b.labels };
  const position = Math.min(a.percent ?? 100, b.percent ?? 100) * (1 - Number.EPSILON);
  const selects = (target: CanaryTarget): boolean =>
    matchesTraits(target, { labels, addresses: target.addresses ?? [] }, position);
  const blocking = excluded.filter(selects);
  // One address is enough for a match, so each target needs one that is not excluded.
  const blocked = new Set(blocking.flatMap(({ addresses = [] }) => addresses));
  return (
    selects(a) &&
    blocking.every(({ addresses }) => addresses !== undefined) &&
    [a, b].every(({ addresses }) => addresses?.some((each) => !blocked.has(each)) ?? true)
  );
}
