/** The writes that confirmed plans and restores have discarded. Every other acknowledged write must survive. */
export class Losses {
  readonly #periods: { subject: string | null; fromMs: number; untilMs: number }[] = [];

  /** Permits the loss of what a subject's groups acknowledged since `fromMs`. See `Group.subject`; null means all. */
  permit(subject: string | null, fromMs: number): void {
    this.#periods.push({ subject, fromMs, untilMs: Infinity });
  }

  /** The operator has finished, so later writes must survive. */
  end(nowMs: number): void {
    this.#periods.forEach((period) => (period.untilMs = Math.min(period.untilMs, nowMs)));
  }

  /** The number of recoveries of a subject's groups. Restores do not count. */
  count(subject: string): number {
    return this.#periods.filter((each) => each.subject === subject).length;
  }

  /** Whether the effect of a call may be lost. Without a call, whether anything may be. */
  covers(subject: string, { startMs, endMs }: Interval = { startMs: 0, endMs: Infinity }): boolean {
    return this.#periods.some(
      (each) =>
        (each.subject ?? subject) === subject && endMs >= each.fromMs && startMs <= each.untilMs,
    );
  }
}

export interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}
