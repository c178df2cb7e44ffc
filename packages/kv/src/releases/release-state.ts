import type { DraftEntry } from "./draft.ts";
import type { CanaryTarget } from "./canary-rule.ts";
import type { InstanceReport, Release, ReleaseChange } from "./release-records.ts";
import type { StoredValues } from "./stored-values.ts";

/** Who changes something, and why. Nobody checks the name: rights to the keys say who may. */
export interface ReleaseNote {
  readonly author: string;
  readonly comment?: string | undefined;
}

export interface PublishNote extends ReleaseNote {
  /** Only these instances get the release; the others keep theirs. Default: all get it, and there are no rules any more. */
  readonly only?: CanaryTarget | undefined;
}

/** A namespace as somebody has seen it. What is changed on its grounds is refused when it has become another one. */
export interface ReleaseState {
  /** Who is to run what; null before the first release. */
  readonly current: ReleaseChange | null;
  /** What the draft changes: the release that was published last, unless it was taken back. Null before the first one. */
  readonly base: Release | null;
  readonly draft: readonly DraftEntry[];
  /** The base with the draft, which is what a publish would release. */
  readonly values: StoredValues;
  /** Revisions of the two keys, 0 for none. */
  readonly currentRevision: number;
  readonly draftRevision: number;
}

/** Somebody who runs, with the release that it should. */
export interface RunningInstance extends InstanceReport {
  readonly due: number;
}
