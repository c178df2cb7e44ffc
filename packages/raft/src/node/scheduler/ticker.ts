// Hot path: per active group, many times a second. Bench: dt bench groups --kill-node.
import type { Clock, TimerHandle } from "@dt/fiber";

/** A group that needs ticks. */
export interface Ticking {
  /** The tick interval in milliseconds. May change. */
  readonly tickMs: number;
  /** Returns the time until which the group needs no tick, unless it is added again. 0 requests the next tick. */
  onTick(nowMs: number, wallMs: number): number;
}

/** The period over which the delay of the event loop is averaged. */
const DELAY_WINDOW_MS = 2000;

/** Ticks a node's groups from shared timers, because a timer per group would cost more than most ticks. */
export class Ticker {
  readonly #clock: Clock;
  readonly #rounds = new Map<number, Round>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How late the recent ticks were on average, because the event loop was busy. */
  get delayMs(): number {
    let delayMs = 0;
    for (const round of this.#rounds.values()) {
      delayMs = Math.max(delayMs, round.delayMs);
    }
    return delayMs;
  }

  /** Schedules the group for the next tick, even if it is already registered and skipping ticks. */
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

/** The groups that share a tick interval. */
class Round {
  /** Maps each group to the time until which it is skipped. */
  readonly #groups = new Map<Ticking, number>();
  readonly #clock: Clock;
  readonly #tickMs: number;
  /** Receives the groups whose interval has changed. */
  readonly #move: (group: Ticking) => void;
  #timer: TimerHandle | null = null;
  #dueMs = 0;
  #delayMs = 0;
  /** The timer has fired. */
  #isTurnDue = false;
  /** Defers the tick so that sockets are read first. Otherwise a sender whose message has arrived could time out. */
  readonly #onTimer = (): void => {
    this.#timer = null;
    this.#isTurnDue = true;
    this.#clock.defer(this.#onTurn);
  };
  readonly #onTurn = (): void => {
    this.#isTurnDue = false;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    const lateMs = nowMs - this.#dueMs;
    const weight = Math.min(1, (this.#tickMs + lateMs) / DELAY_WINDOW_MS);
    this.#delayMs += (lateMs - this.#delayMs) * weight;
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

  get delayMs(): number {
    return this.#groups.size > 0 ? this.#delayMs : 0;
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
      this.#dueMs = this.#clock.nowMs() + this.#tickMs;
      this.#timer = this.#clock.setTimer(this.#dueMs, this.#onTimer);
    }
  }
}
