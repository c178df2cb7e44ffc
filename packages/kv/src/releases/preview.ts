import { movesBetween, UNASSIGNED } from "./records/assignment.ts";
import {
  matches,
  resolveRelease,
  type Assignment,
  type CanaryRule,
  type CanaryTarget,
  type Instance,
} from "./records/canary-rule.ts";
import type { ReleaseState } from "./records/release-state.ts";
import type { RollingAssignment, Rollout } from "./rollouts/rollout.ts";
import { maskChanges } from "./values/secrets.ts";
import { diffValues, type StoredValues, type ValueChange } from "./values/stored-values.ts";

/** A new release, as `Releases.publish` or `Releases.replace` would create it. */
export interface PublishProposal {
  /** Default: the draft. */
  readonly values?: StoredValues | undefined;
  /** Default: all instances. */
  readonly only?: CanaryTarget | undefined;
  /** Keys to mask in addition to the namespace's secret keys. */
  readonly secrets?: readonly string[] | undefined;
  /** The secrets to delete if `values` lacks them. Default: all are kept. */
  readonly deleteSecrets?: readonly string[] | undefined;
}

/** The instances that move from one release to another. Release 0 has no values. */
export interface Audience {
  readonly from: number;
  readonly to: number;
  /** The differences between the two releases. Secret values are masked unless they were revealed. */
  readonly changes: readonly ValueChange[];
  /** The sorted IDs of the running instances in this audience. Instances that do not report are missing. */
  readonly instances: readonly string[];
}

/** The effect of a publish or an assignment. */
export interface Preview {
  /** The assignment after the change. */
  readonly assignment: Assignment;
  /** Every move that the rules allow, ordered by `from`. No other instance changes its release. */
  readonly audiences: readonly Audience[];
  /** The keys that the draft inherits from a canary release and gives to instances outside that canary. */
  readonly canaryKeys: readonly string[];
  /** The secret keys that the proposed values lack, and that keep their current values. */
  readonly keptSecrets: readonly string[];
  /** The secret keys to which the proposed values give other values than their current ones. */
  readonly replacedSecrets: readonly string[];
  /** The new or changed rules that match no running instance. */
  readonly unmatched: readonly CanaryRule[];
  /** The running rollout, if it continues after the change. */
  readonly rollout?: Rollout | undefined;
  /** The release whose running rollout the change ends. */
  readonly endedRollout?: number | undefined;
  /** What becomes of that release, as a sentence for the user. */
  readonly rolloutWarning?: string | undefined;
  /** The violations of the namespace's schema. If there are any, the change will be rejected. */
  readonly violations: readonly string[];
}

interface PreviewInput {
  readonly namespace: string;
  readonly seen: ReleaseState;
  readonly assignment: RollingAssignment;
  readonly isDraft: boolean;
  readonly secrets: readonly string[];
  readonly instances: readonly Instance[];
  readonly valuesOf: (release: number) => Promise<StoredValues>;
}

export async function makePreview(
  input: PreviewInput,
): Promise<Omit<Preview, "violations" | "keptSecrets" | "replacedSecrets">> {
  const { namespace, seen, assignment, instances, valuesOf } = input;
  const before = seen.current ?? UNASSIGNED;
  const audiences: Audience[] = [];
  for (const [from, to] of movesBetween(before, assignment)) {
    const moving = instances.filter(
      (instance) =>
        resolveRelease(namespace, before, instance) === from &&
        resolveRelease(namespace, assignment, instance) === to,
    );
    const changes = maskChanges(
      diffValues(await valuesOf(from), await valuesOf(to)),
      input.secrets,
    );
    audiences.push({ from, to, changes, instances: moving.map(({ id }) => id).toSorted() });
  }
  const known = new Set(before.rules.map((rule) => JSON.stringify(rule)));
  const unmatched = assignment.rules.filter(
    (rule) =>
      !known.has(JSON.stringify(rule)) &&
      !instances.some((instance) => matches(namespace, rule, instance)),
  );
  const canaryKeys = input.isDraft ? inheritedKeys(seen, audiences) : [];
  const { release, rules, rollout } = assignment;
  const last = seen.current?.rollout;
  const isEnding = last?.state === "running" && rollout === undefined;
  return {
    assignment: { release, rules },
    audiences,
    canaryKeys,
    unmatched,
    ...(rollout !== undefined && { rollout }),
    ...(isEnding && {
      endedRollout: last.release,
      rolloutWarning: `this ends the rollout of release ${last.release}; ${await effectOn(last.release, before.release, input)}`,
    }),
  };
}

/** Says who has the changes of the release `rolling` after its rollout has been ended. */
async function effectOn(
  rolling: number,
  stable: number,
  { assignment: { release, rules }, valuesOf }: PreviewInput,
): Promise<string> {
  const unwatched = "without further waves or an automatic rollback";
  if (release === rolling) {
    return `all instances get it now, ${unwatched}`;
  }
  if (rules.some((rule) => rule.release === rolling)) {
    return `only the selected instances have it, as a canary release ${unwatched}`;
  }
  if (rules.length > 0) {
    return `its instances return to release ${release}, unless a canary release selects them`;
  }
  const values = await valuesOf(rolling);
  const replaced = new Set(diffValues(values, await valuesOf(release)).map(({ key }) => key));
  const changed = diffValues(await valuesOf(stable), values);
  const kept = changed.filter(({ key }) => !replaced.has(key)).length;
  return kept === 0
    ? `release ${release} replaces it`
    : `all instances get ${kept < changed.length ? "some of " : ""}its changes now with release ${release}, ${unwatched}`;
}

/** Returns the changed keys that the draft does not edit. Only a canary release can be their origin. */
function inheritedKeys({ base, values }: ReleaseState, audiences: readonly Audience[]): string[] {
  const edited = new Set(diffValues(base?.values ?? new Map(), values).map(({ key }) => key));
  const changed = new Set(audiences.flatMap(({ changes }) => changes.map(({ key }) => key)));
  return [...changed].filter((key) => !edited.has(key));
}
