import type { ReplicatedService } from "../definition/service.ts";
import { DIVERGED, MethodError, VERSION } from "../errors.ts";
import {
  capabilitiesOf,
  CHECKED,
  EFFECTS,
  type Fit,
  fitOf,
  isMethod,
  isMigration,
  missingIn,
  parseVersion,
} from "./capabilities.ts";

/** The checksum of all results up to an entry. */
export type Mark = readonly [index: number, checksum: number];

type Saved = [
  format: number,
  checksum: number,
  index: number,
  enabled: string[],
  // 0.3.0 ignores this element. It cannot open data that depends on it, because it lacks an enabled capability.
  more?: { head: string; mark: Mark; upgradeIndex: number; suspectIndex?: number },
];

/** The values that dt replicates beside the user's state. A backend stores them in every commit and snapshot. */
export class Progress {
  /** What this version of the service supports. */
  readonly capabilities: readonly string[];
  /** The capabilities that the group may use. */
  enabled: ReadonlySet<string> = new Set();
  isChecked = false;
  hasEffects = false;
  fit: Fit;
  /** A running checksum of all results, or of all effects. */
  checksum = 0;
  /** The last entry that may have changed the state. */
  index = 0;
  /** The seed of the last applied effects. */
  head = "";
  /** The checksum at the last check entry, which the next one confirms. */
  mark: Mark = [0, 0];
  /**
   * The last entry that changed how writes are applied. At least 1 after a load, because another version may have applied the
   * earlier entries, so that a new member starts from a snapshot.
   */
  upgradeIndex = 0;
  /**
   * The last write that this replica may have lost, until a check covers it; otherwise 0. Its text differs from the leader's.
   * A follower serves no linearizable read meanwhile, and stops if the check fails.
   */
  suspectIndex = 0;
  /** The newest enabled version of each method, by its capability. See `parseVersion`. */
  readonly versions: Map<string, number> = new Map();
  readonly #service: ReplicatedService;

  constructor(service: ReplicatedService, shard: number) {
    this.#service = service;
    this.capabilities = capabilitiesOf(service, shard);
    this.fit = fitOf(this.capabilities, this.enabled);
  }

  /** No method or migration has been enabled, so the state is still the initial one. */
  get isNew(): boolean {
    return ![...this.enabled].some((each) => isMethod(each) || isMigration(each));
  }

  /** The capabilities of this version that are not enabled, in their order. */
  pending(): string[] {
    return this.capabilities.filter((capability) => !this.enabled.has(capability));
  }

  enable(capabilities: readonly string[]): void {
    const added = capabilities.filter((capability) => !this.enabled.has(capability));
    const needsCode = !this.hasEffects && added.some((each) => !each.startsWith("read "));
    if (needsCode && !this.isNew) {
      this.upgradeIndex = this.index;
    }
    if (added.includes(CHECKED) || added.includes(EFFECTS)) {
      // Replicas that already differed must not stop at the first check.
      this.checksum = 0;
      // No check follows the switch to effects.
      this.suspectIndex = 0;
    }
    this.#setEnabled([...this.enabled, ...added]);
  }

  save(): string {
    const { checksum, index, enabled, head, mark, upgradeIndex, suspectIndex } = this;
    const more = { head, mark, upgradeIndex, ...(suspectIndex > 0 && { suspectIndex }) };
    return JSON.stringify([1, checksum, index, [...enabled], more] satisfies Saved);
  }

  /** Null is the start. Throws DT_SERVICE_VERSION, and then changes nothing. */
  load(saved: string | null): void {
    const [format, checksum, index, enabled, more] = JSON.parse(saved ?? "[1,0,0,[]]") as Saved;
    if (format !== 1) {
      throw this.otherVersion(`format ${format} of dt/service`);
    }
    this.checkKnown(enabled);
    this.checksum = checksum;
    this.index = index;
    this.head = more?.head ?? "";
    this.mark = more?.mark ?? [0, 0];
    this.upgradeIndex = Math.max(more?.upgradeIndex ?? 0, Math.sign(index));
    this.suspectIndex = more?.suspectIndex ?? 0;
    this.#setEnabled(enabled);
  }

  /** Throws DT_SERVICE_VERSION unless this version can use data for which these capabilities are enabled. */
  checkKnown(capabilities: readonly string[]): void {
    const missing = missingIn(this.capabilities, capabilities);
    if (missing.length > 0) {
      const mayHaveFailed =
        missing.some((each) => isMigration(each)) && !capabilities.includes(EFFECTS);
      const remedy =
        "Start a version that has it. If the migration had failed, stop that version cleanly, and then start this one";
      throw this.otherVersion(missing.join(", "), mayHaveFailed ? remedy : undefined);
    }
  }

  otherVersion(what: string, remedy: string = "Start a version that has it"): MethodError {
    const message = `the data of ${this.#service.name} needs ${what}, which this version lacks or has changed. ${remedy}`;
    return new MethodError(VERSION, message, { mayHaveExecuted: true });
  }

  /** `remedy` is the way out that loses nothing. */
  diverged(what: string, remedy: string, cause?: unknown): MethodError {
    const message =
      `this replica of ${this.#service.name} differs from the leader: ${what}. ${remedy}. ` +
      "If most replicas have stopped, restore a backup from the data directory of one that has not, saved with allowIncomplete. " +
      "If all have stopped, stop the nodes, pass their data directories to saveBackup, and start all of them once with the last resort. " +
      "The last resort for a stopped replica is ignoreDivergence: true in defineService, which can lose acknowledged writes";
    return new MethodError(DIVERGED, message, { cause, mayHaveExecuted: true });
  }

  #setEnabled(capabilities: readonly string[]): void {
    this.enabled = new Set(capabilities);
    this.versions.clear();
    for (const [number, method] of capabilities.filter(isMethod).map(parseVersion)) {
      this.versions.set(method, Math.max(number, this.versions.get(method) ?? 0));
    }
    this.isChecked = this.enabled.has(CHECKED);
    this.hasEffects = this.enabled.has(EFFECTS);
    this.fit = fitOf(this.capabilities, this.enabled);
  }
}
