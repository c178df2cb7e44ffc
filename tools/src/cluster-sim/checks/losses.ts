export interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}

interface Loss {
  readonly subject: string | null;
  readonly fromMs: number;
  /** When the operator finished. */
  untilMs: number;
  /** When every client had been served again. */
  noticedMs: number;
}

/** The writes that confirmed plans and restores have discarded. Every other acknowledged write must survive. */
export class Losses {
  readonly #all: Loss[] = [];

  /** Permits the loss of what a subject's groups acknowledged since `fromMs`. See `Group.subject`; null means all. */
  permit(subject: string | null, fromMs: number): void {
    this.#all.push({ subject, fromMs, untilMs: Infinity, noticedMs: Infinity });
  }

  /** The operator has finished, so later writes must survive. */
  end(nowMs: number): void {
    this.#all.forEach((loss) => (loss.untilMs = Math.min(loss.untilMs, nowMs)));
  }

  /** Every client has been served since the losses, so they excuse nothing that happens later. */
  onNoticed(nowMs: number): void {
    this.#all.forEach((loss) => (loss.noticedMs = Math.min(loss.noticedMs, nowMs)));
  }

  /** The number of recoveries of a subject's groups, and of restores of a backup that began before `readMs`. */
  count(subject: string, readMs: number): number {
    return this.#of(subject).filter((each) => each.subject !== null || each.fromMs <= readMs)
      .length;
  }

  /** Whether the effect of a call may be lost. */
  covers(subject: string, { startMs, endMs }: Interval): boolean {
    return this.#of(subject).some((each) => endMs >= each.fromMs && startMs <= each.untilMs);
  }

  /** Whether a client may meet the effects of a loss in this interval. */
  affects(subject: string, { startMs, endMs }: Interval): boolean {
    return this.#of(subject).some((each) => endMs >= each.fromMs && startMs <= each.noticedMs);
  }

  #of(subject: string): Loss[] {
    return this.#all.filter((each) => (each.subject ?? subject) === subject);
  }
}
