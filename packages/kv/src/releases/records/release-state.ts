import type { DraftEntry } from "./draft.ts";
import type { CanaryTarget } from "./canary-rule.ts";
import type { InstanceReport, Policy, Release, ReleaseChange } from "./release-records.ts";
import type { RollingOptions } from "../rollouts/rollout.ts";
import type { StoredValues } from "../values/stored-values.ts";

/** The author and reason of a change. The cluster does not verify the name; key permissions control access. */
export interface ReleaseNote {
  readonly author: string;
  /** A second name for the history, such as the person who started a pipeline. */
  readonly onBehalfOf?: string | undefined;
  readonly comment?: string | undefined;
}

/** Options of `Releases.assign`. */
export interface AssignNote extends ReleaseNote {
  /**
   * Gives the release to all instances in waves, and restores the previous release if a wave fails. The cluster's leader
   * advances the waves. A first release has nothing to restore, and goes to all instances at once. Default: no waves.
   */
  readonly rolling?: RollingOptions | undefined;
}

/** Options of `Releases.publish` and `Releases.replace`. */
export interface PublishNote extends AssignNote {
  /**
   * Publishes a canary release to these instances only. The others keep their release. Default: all
   * instances get the release, and all canary rules are removed.
   */
  readonly only?: CanaryTarget | undefined;
  /** Marks these keys secret in the same transaction. Default: none. */
  readonly secrets?: readonly string[] | undefined;
  /** For `replace`: the secrets at and below these keys are deleted if the new values lack them. Default: all are kept. */
  readonly deleteSecrets?: readonly string[] | undefined;
}

/** The state of a namespace when it was read. A change based on it is rejected if the namespace has changed since. */
export interface ReleaseState {
  /** The current assignment, or null before the first release. */
  readonly current: ReleaseChange | null;
  /**
   * The release that the draft modifies: the last published one, unless it was rolled back. Null
   * before the first release.
   */
  readonly base: Release | null;
  readonly draft: readonly DraftEntry[];
  /** The base with the draft applied. `publish` releases these values. */
  readonly values: StoredValues;
  /** The schema and the secret keys. The values in this state are not masked. */
  readonly policy: Policy;
  /**
   * The secret keys of the namespaces that Spring combines with this one: its parent, the shared `application`, and the same application without
   * a label. They are masked here too. The client needs no permission on those namespaces.
   */
  readonly relatedSecrets?: readonly string[] | undefined;
  /** The policy keys that `relatedSecrets` omits, because the leader runs 0.6.0 and the client may not read them. `replace` then rejects. */
  readonly deniedPolicies?: readonly string[] | undefined;
  /** Mod revisions of the `current`, `draft` and `policy` keys, or 0 if absent. */
  readonly currentRevision: number;
  readonly draftRevision: number;
  readonly policyRevision: number;
}

/** A running instance. `due` is its assigned release. */
export interface RunningInstance extends InstanceReport {
  readonly due: number;
  /** Whether the instance runs its assigned release, has not loaded it yet, or has rejected it. */
  readonly status: "current" | "pending" | "rejected";
}
