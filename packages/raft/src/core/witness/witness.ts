import type { WitnessCall, WitnessRecord, WitnessState } from "./witness-record.ts";

/** A leader that has to take the witness back soon after it has let it go waits longer the next time, up to this. */
const MAX_PAUSE_MS = 60_000;

/** What this node wants of a witness. */
export const WitnessAim = {
  nothing: 0,
  /** Its pre-vote: a look at the record. */
  look: 1,
  /** Its vote, or that it follows this leader. */
  follow: 2,
  /** That it follows no more. */
  release: 3,
} as const;
export type WitnessAim = (typeof WitnessAim)[keyof typeof WitnessAim];

/** What a node knows of a witness of its group. */
export class Witness {
  aim: WitnessAim = WitnessAim.nothing;
  /** The last swap to this leader was proven, and it was not let go since. */
  isFollowing = false;
  followingSinceMs = 0;
  /** Of the newest call; answers to earlier ones say nothing. */
  callNumber = 0;
  /** The newest call has no answer yet. */
  isCalling = false;
  /** What the store has said last; null = it has to be read. */
  seen: WitnessState | null = null;
  /** This node has tried to make the record its own since it was opened: one with its name is its own. */
  hasClaimed = false;
  /** Of the round before this one: nobody else had answered it in time. */
  hasPreVoted = false;
  /** It says no to this candidate, in this round. */
  hasRejected = false;
  /** Index that it is let go with. */
  releaseIndex = 0;
  /** Of a former leader that still has to let it go: the term that it led in. */
  releaseTerm = 0;
  /** Leader: since when the others would do without it; -1 = they would not. */
  needlessSinceMs = -1;
  /** Leader: since when committing gets on. */
  progressMs = 0;
  progressIndex = 0;
  /** How long it has to be needless before it is let go; 0 = as the options say. */
  pauseMs = 0;
  releasedMs = -Infinity;

  /** Another round or term: what was asked before has no meaning any more. */
  forget(): void {
    this.aim = WitnessAim.nothing;
    this.isFollowing = false;
    this.isCalling = false;
    this.callNumber++;
    this.hasRejected = false;
    this.needlessSinceMs = -1;
  }

  /**
   * A leader that cannot be elected again steps down: what it has not let go yet, it does as a follower. Its successor needs only
   * what is committed, which ends with an entry of `term`.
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

  /** The next question on the way to the aim. */
  call(witness: number, record: WitnessRecord | null): WitnessCall {
    this.isCalling = true;
    this.callNumber++;
    const isSwap = record !== null && this.seen !== null;
    this.hasClaimed ||= isSwap;
    const swap = isSwap && this.seen !== null ? { version: this.seen.version, record } : null;
    return { witness, number: this.callNumber, swap };
  }

  /** Leader: it follows, or is asked to. */
  get isTaken(): boolean {
    return this.isFollowing || this.aim === WitnessAim.follow;
  }

  /** Leader: no other log gets its vote, or perhaps none does yet. */
  get keepsOthersOut(): boolean {
    return this.isFollowing || this.aim === WitnessAim.release;
  }

  follow(nowMs: number): void {
    this.isFollowing = true;
    this.followingSinceMs = nowMs;
    this.needlessSinceMs = -1;
  }

  /** The leader goes without it from now on. */
  released(nowMs: number, lastIndex: number): void {
    if (!this.isFollowing) {
      // It was asked to follow, and may have done so.
      this.followingSinceMs = nowMs;
    }
    this.isFollowing = false;
    this.aim = WitnessAim.release;
    this.releaseIndex = lastIndex;
    this.releasedMs = nowMs;
    this.needlessSinceMs = -1;
  }

  /** The leader needs it again; soon after it was let go the next pause is longer. */
  wanted(nowMs: number, firstPauseMs: number): void {
    const pauseMs = this.pauseMs === 0 ? firstPauseMs : this.pauseMs;
    const isSoon = nowMs - this.releasedMs < 2 * pauseMs;
    this.pauseMs = isSoon ? Math.min(2 * pauseMs, MAX_PAUSE_MS) : firstPauseMs;
    this.aim = WitnessAim.follow;
  }

  clone(): Witness {
    return Object.assign(new Witness(), this);
  }

  values(): (number | string | boolean)[] {
    const { aim, isFollowing, callNumber, isCalling, hasClaimed, hasPreVoted, hasRejected } = this;
    const {
      followingSinceMs,
      releaseIndex,
      needlessSinceMs,
      progressMs,
      progressIndex,
      pauseMs,
      releasedMs,
    } = this;
    const flags = [aim, isFollowing, callNumber, isCalling, hasClaimed, hasPreVoted, hasRejected];
    const times = [
      followingSinceMs,
      needlessSinceMs,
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
