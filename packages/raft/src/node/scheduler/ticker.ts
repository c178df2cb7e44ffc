// Hot path: for each group that is awake, many times a second. Bench: dt bench groups --kill-node.
import type { Clock, TimerHandle } from "@dt/fiber";

/** A group, as long as it needs to know that time passes. */
export interface Ticking {
  /** Milliseconds between two ticks; may change. */
  readonly tickMs: number;
  /** Returns the time before which it needs no other tick, unless it is added again; 0 = it needs the next one. */
  onTick(nowMs: number, wallMs: number): number;
}

/** Tells the groups of a node that time passes, all of them at once: a timer for each would cost more than most ticks. */
export class Ticker {
  readonly #clock: Clock;
  readonly #rounds = new Map<number, Round>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The group gets the next tick, also one that is there already and rests. */
  add(group: Ticking): void {
    const { tickMs } = group;
    let round = this.#rounds.get(tickMs);
    if (round === undefined) {
      round = new Round(this.#clock, tickMs, (moved) => this.add(moved));
      this.#rounds.set(tickMs, round);
    }
    round.add(group);
  }

  remove(group: Ticking): void {
    for (const round of this.#rounds.values()) {
      round.remove(group);
    }
  }
}

/** Those with the same time between two ticks. */
class Round {
  /** With the time until which each rests: those that do are not even looked at. */
  readonly #groups = new Map<Ticking, number>();
  readonly #clock: Clock;
  readonly #tickMs: number;
  /** Gets those that want another time. */
  readonly #move: (group: Ticking) => void;
  #timer: TimerHandle | null = null;
  /** The timer has fired. */
  #isTurnDue = false;
  /** What has arrived meanwhile is read from the sockets first: it counts before time is held against its sender. */
  readonly #onTimer = (): void => {
    this.#timer = null;
    this.#isTurnDue = true;
    this.#clock.defer(this.#onTurn);
  };
  readonly #onTurn = (): void => {
    this.#isTurnDue = false;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    this.#groups.forEach((untilMs, group) => {
      if (untilMs <= nowMs) {
        this.#tick(group, nowMs, wallMs);
      }
    });
    this.#arm();
  };

  constructor(clock: Clock, tickMs: number, move: (group: Ticking) => void) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#move = move;
  }

  add(group: Ticking): void {
    this.#groups.set(group, 0);
    this.#arm();
  }

  remove(group: Ticking): void {
    this.#groups.delete(group);
    if (this.#groups.size === 0 && this.#timer !== null) {
      this.#clock.clearTimer(this.#timer);
      this.#timer = null;
    }
  }

  #tick(group: Ticking, nowMs: number, wallMs: number): void {
    if (group.tickMs !== this.#tickMs) {
      this.#groups.delete(group);
      this.#move(group);
      return;
    }
    const untilMs = group.onTick(nowMs, wallMs);
    if (untilMs > 0 && this.#groups.has(group)) {
      this.#groups.set(group, Math.floor(untilMs));
    }
  }

  #arm(): void {
    if (this.#timer === null && !this.#isTurnDue && this.#groups.size > 0) {
      this.#timer = this.#clock.setTimer(this.#clock.nowMs() + this.#tickMs, this.#onTimer);
    }
  }
}
