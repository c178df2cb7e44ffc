/**
 * Where the groups of a node store bundles, see entry/bundle.ts: one write makes new entries of many groups durable, and their
 * own logs get them later. After a crash, each of these logs opens with the bundled entries that continue it by index and chain.
 */
export interface BundleLog {
  /** Whether it takes bundles now. The first question may begin to make it. */
  hasRoom(): boolean;

  /**
   * Stores `[start, end)`, copied before it returns, while a hold is taken for each group in it. `done` is called in the order of
   * the writes, and never before `write` returns. When one fails, so do all later ones.
   */
  write(bundle: Buffer, start: number, end: number, done: (error: Error | null) => void): void;

  /** The bundles from now on have entries that the log of this group lacks: they are kept until the hold is released. */
  hold(groupId: number): BundleHold;
}

export interface BundleHold {
  /** How much it keeps, from 0 on: at 1 the log has no room any more. */
  readonly fill: number;
  release(): void;
}
