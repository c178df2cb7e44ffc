import type { Report } from "./audit-record.ts";

/** The parts of one action arrive within this time of each other. */
const PART_MS = 10_000;
/** More than a person clicks in a row. */
const BURST = 300;
/** After a burst, a series gets one record in this time. */
const REFILL_MS = 60_000;
const MAX_SERIES = 10_000;

/** Returns the entry of a report's login, action and target. Beyond the limit, all entries start anew. */
function seriesOf<T>(all: Map<string, T>, { user, action, target }: Report, create: () => T): T {
  if (all.size >= MAX_SERIES) {
    all.clear();
  }
  return all.getOrInsertComputed(JSON.stringify([user, action, target]), create);
}

/** Recognizes an action that reaches several partitions or nodes, such as the drain of a queue. It reaches each of them once. */
export class ActionParts {
  readonly #last = new Map<string, { detail: string; lastMs: number; parts: Set<number> }>();

  /** Whether this is the first part of its action. */
  isFirst(report: Report, part: number): boolean {
    const nowMs = performance.now();
    const last = seriesOf(this.#last, report, () => ({
      detail: "",
      lastMs: -Infinity,
      parts: new Set<number>(),
    }));
    const isFirst =
      last.detail !== report.detail || nowMs - last.lastMs >= PART_MS || last.parts.has(part);
    if (isFirst) {
      last.parts.clear();
    }
    last.parts.add(part);
    last.detail = report.detail;
    last.lastMs = nowMs;
    return isFirst;
  }
}

/** Applications may trim or cancel all the time, which must not push other records out of the trail. */
export class FloodLimit {
  readonly #series = new Map<string, { credit: number; atMs: number; dropped: number }>();
  readonly #send: (report: Report) => void;

  constructor(send: (report: Report) => void) {
    this.#send = send;
  }

  /** Sends a report, or counts it in a later one. */
  add(report: Report): void {
    const nowMs = performance.now();
    const series = seriesOf(this.#series, report, () => ({
      credit: BURST,
      atMs: nowMs,
      dropped: 0,
    }));
    series.credit = Math.min(BURST, series.credit + (nowMs - series.atMs) / REFILL_MS);
    series.atMs = nowMs;
    if (series.credit >= 1 && series.dropped === 0) {
      series.credit--;
      this.#send(report);
    } else if (series.dropped++ === 0) {
      series.credit--;
      setTimeout(() => {
        this.#send(omissionOf(report, series.dropped));
        series.dropped = 0;
      }, REFILL_MS).unref();
    }
  }
}

/** The record that stands for `count` actions like `first`. */
export function omissionOf({ user, address, action, target }: Report, count: number): Report {
  const detail = `${count} more such actions, which have no record of their own`;
  return { user, address, action, target, detail, outcome: "ok" };
}
