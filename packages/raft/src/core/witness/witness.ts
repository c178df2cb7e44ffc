import type { WitnessCall, WitnessRecord, WitnessState } from "./witness-record.ts";

/** The limit of the release delay, which doubles whenever the leader needs the witness again soon after a release. */
const MAX_PAUSE_MS = 60_000;

/** The operation in progress on a witness. */
export const WitnessAim = {
  nothing: 0,
  /** Read the record for a pre-vote. */
  read: 1,
  /** Get its vote, or make it follow this leader. */
  follow: 2,
  /** Make it stop following this leader. */
  release: 3,
} as const;
export type WitnessAim = (typeof WitnessAim)[keyof typeof WitnessAim];

/** A node's local state for a witness of its group. */
export class Witness {
  aim: WitnessAim = WitnessAim.nothing;
  /** The last swap to this leader was confirmed, and no release has started since. */
  isFollowing = false;
  /** Since when the witness follows. Until a swap is confirmed, since when it may follow. */
  followingSinceMs = 0;
  /** The number of the newest call. Responses to earlier calls are ignored. */
  callNumber = 0;
  /** The newest call is in flight. */
  isCalling = false;
  /** The last state that the store returned; null = it must be read. */
  seen: WitnessState | null = null;
  /** This run has tried to write the record, so a record with this store's id is its own. */
  hasClaimed = false;
  /** The witness granted the preceding pre-vote, in which no replica responded in time. */
  hasPreVoted = false;
  /** The witness rejected this candidate in this round. */
  hasRejected = false;
  /** The index to record when the witness is released. */
  releaseIndex = 0;
  /** Former leader with a pending release: the term in which it led. */
  releaseTerm = 0;
  /** Leader: since when the replicas have been a quorum without the witness; -1 = they are not. */
  unneededSinceMs = -1;
  /** Leader: the first such time since the witness follows; -1 = none. The release delay counts from it. */
  firstUnneededMs = -1;
  /** Leader: when the commit index last advanced or was up to date, and its value then. */
  progressMs = 0;
  progressIndex = 0;
  /** The release delay; 0 = the default from the options. */
  pauseMs = 0;
  releasedMs = -Infinity;

  /** Invalidates all earlier calls when a new round or term starts. */
  forget(): void {
    this.aim = WitnessAim.nothing;
    this.isFollowing = false;
    this.isCalling = false;
    this.callNumber++;
    this.hasRejected = false;
    this.unneededSinceMs = -1;
  }

  /**
   * Called when a leader that cannot be re-elected steps down. It completes a pending release as a
   * follower. Its successor needs only the committed entries, which end in `term`.
   */
  part(term: number, commitIndex: number): void {
    const isDue = this.isTaken || this.aim === WitnessAim.release;
    this.forget();
    if (isDue) {
      this.aim = WitnessAim.release;
      this.releaseTerm = term;
      this.releaseIndex = commitIndex;
    }
  }

  /** Creates the next call: a swap to `record` if the version is known, and otherwise a read. */
  call(witness: number, record: WitnessRecord | null): WitnessCall {
    this.isCalling = true;
    this.callNumber++;
    const isSwap = record !== null && this.seen !== null;
    this.hasClaimed ||= isSwap;
    const swap = isSwap && this.seen !== null ? { version: this.seen.version, record } : null;
    return { witness, number: this.callNumber, swap };
  }

  /** Leader: whether the witness follows it or is being asked to. */
  get isTaken(): boolean {
    return this.isFollowing || this.aim === WitnessAim.follow;
  }

  /** Leader: whether the witness denies, or may deny, its vote to every other replica. */
  get keepsOthersOut(): boolean {
    return this.isTaken || this.aim === WitnessAim.release;
  }

  follow(nowMs: number): void {
    this.isFollowing = true;
    this.followingSinceMs = nowMs;
    this.unneededSinceMs = -1;
    this.firstUnneededMs = -1;
  }

  /** The leader stops counting the witness and starts to release it. */
  released(nowMs: number, lastIndex: number): void {
    this.isFollowing = false;
    this.aim = WitnessAim.release;
    this.releaseIndex = lastIndex;
    this.releasedMs = nowMs;
    this.unneededSinceMs = -1;
  }

  /** The leader needs the witness again. If it was released recently, the next release delay doubles. */
  wanted(nowMs: number, firstPauseMs: number): void {
    const pauseMs = this.pauseMs === 0 ? firstPauseMs : this.pauseMs;
    const isSoon = nowMs - this.releasedMs < 2 * pauseMs;
    this.pauseMs = isSoon ? Math.min(2 * pauseMs, MAX_PAUSE_MS) : firstPauseMs;
    this.aim = WitnessAim.follow;
    // The leader reads first. One that can send but not receive would otherwise keep the other replica from taking over.
    this.seen = null;
    this.followingSinceMs = nowMs;
  }

  clone(): Witness {
    return Object.assign(new Witness(), this);
  }

  values(): (number | string | boolean)[] {
    const { aim, isFollowing, callNumber, isCalling, hasClaimed, hasPreVoted, hasRejected } = this;
    const {
      followingSinceMs,
      releaseIndex,
      unneededSinceMs,
      progressMs,
      progressIndex,
      pauseMs,
      releasedMs,
    } = this;
    const flags = [aim, isFollowing, callNumber, isCalling, hasClaimed, hasPreVoted, hasRejected];
    const times = [
      followingSinceMs,
      unneededSinceMs,
      this.firstUnneededMs,
      progressMs,
      progressIndex,
      pauseMs,
      releasedMs,
    ];
    const seen = JSON.stringify(this.seen, (_key, value: unknown) =>
      value === Infinity ? "all" : value,
    );
    return [...flags, releaseIndex, this.releaseTerm, ...times, seen];
  }
}
