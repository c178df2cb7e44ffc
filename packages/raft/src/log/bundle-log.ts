/** @deprecated No group writes bundles. Every entry goes through its group's `RaftLog`. */
export interface BundleLog {
  hasRoom(): boolean;
  write(bundle: Buffer, start: number, end: number, done: (error: Error | null) => void): void;
  hold(groupId: number): BundleHold;
}

/** @deprecated See `BundleLog`. */
export interface BundleHold {
  readonly fill: number;
  release(): void;
}
