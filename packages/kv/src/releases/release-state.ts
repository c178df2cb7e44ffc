import type { DraftEntry } from "./draft.ts";
import type { CanaryTarget } from "./canary-rule.ts";
import type { InstanceReport, Release, ReleaseChange } from "./release-records.ts";
import type { StoredValues } from "./stored-values.ts";

/** The author and reason of a change. The name is not verified; key permissions control access. */
export interface ReleaseNote {
  readonly author: string;
  readonly comment?: string | undefined;
}

/** Options of `Releases.publish` and `Releases.replace`. */
export interface PublishNote extends ReleaseNote {
  /**
   * Publishes a canary release to these instances only. The others keep their release. Default: all
   * instances get the release, and all canary rules are removed.
   */
  readonly only?: CanaryTarget | undefined;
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
  /** Mod revisions of the `current` and `draft` keys, or 0 if absent. */
  readonly currentRevision: number;
  readonly draftRevision: number;
}

/** A running instance. `due` is its assigned release. */
export interface RunningInstance extends InstanceReport {
  readonly due: number;
}
