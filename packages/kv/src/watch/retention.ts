import type { History } from "../store/history/history.ts";

/** The readers are reviewed whenever this much has been written. */
const REVIEW_BYTES = 4 << 20;
/** A reader that the floor has passed must catch up before this much more is written. Deletes do not count. */
export const MAX_LAG_BYTES: number = 32 << 20;
/** A reader that the floor has passed is dropped after this many periodic reviews without progress. */
export const MAX_IDLE_REVIEWS = 6;

/** Anything that reads the history at its own pace. */
export interface HistoryReader {
  /** The first revision that it still needs, or Infinity. */
  readonly position: number;
  /** Changes whenever it advances. */
  readonly progress: number;
  /** Its changes are no longer retained. */
  onOvertaken(): void;
}

/** A reader whose position is below the floor. */
interface Lag {
  readonly writtenBytes: number;
  progress: number;
  idleReviews: number;
}

/**
 * Keeps the changes that live readers still need in memory, even if one large write has pushed them out of the history.
 * It also keeps everything since the previous review, for a client that paused a watch to process such a write.
 */
export class Retention {
  readonly #history: History;
  readonly #lags = new WeakMap<HistoryReader, Lag>();
  /** The first retained revision. */
  #from = Infinity;
  /** The history's next revision, written bytes and compaction at the last review. */
  #reviewedRevision = 0;
  #reviewedBytes = 0;
  #compactedBelow = 0;

  constructor(history: History) {
    this.#history = history;
  }

  get isDue(): boolean {
    const { compactedBelow, writtenBytes } = this.#history;
    return (
      compactedBelow !== this.#compactedBelow || writtenBytes - this.#reviewedBytes >= REVIEW_BYTES
    );
  }

  /** Retains exactly the revisions from `revision` on. */
  reset(revision: number): void {
    this.#reviewedRevision = revision;
    this.#from = revision;
    this.#history.retain(revision);
  }

  /** Also retains the revisions from `revision` on, for a reader that has just started there. */
  extend(revision: number): void {
    if (revision < this.#from) {
      this.#from = revision;
      this.#history.retain(revision);
    }
  }

  /** Releases what no live reader needs. An explicit compaction overtakes the streams, but not the hub. */
  review(hub: HistoryReader, streams: Iterable<HistoryReader>, isPeriodic: boolean): void {
    const history = this.#history;
    const compactedBelow =
      history.compactedBelow === this.#compactedBelow ? 0 : history.compactedBelow;
    let from = Math.max(this.#reviewedRevision, compactedBelow);
    if (this.#isLive(hub, isPeriodic)) {
      from = Math.min(from, hub.position);
    }
    for (const stream of streams) {
      const { position } = stream;
      if (position >= compactedBelow && this.#isLive(stream, isPeriodic)) {
        from = Math.min(from, position);
      } else {
        stream.onOvertaken();
      }
    }
    this.reset(from);
    this.#reviewedRevision = history.revision + 1;
    this.#reviewedBytes = history.writtenBytes;
    this.#compactedBelow = history.compactedBelow;
  }

  #isLive(reader: HistoryReader, isPeriodic: boolean): boolean {
    const { floor, writtenBytes } = this.#history;
    const { position, progress } = reader;
    if (position >= floor) {
      this.#lags.delete(reader);
      return true;
    }
    const lag = this.#lags.get(reader) ?? { writtenBytes, progress, idleReviews: 0 };
    this.#lags.set(reader, lag);
    lag.idleReviews = progress === lag.progress ? lag.idleReviews + Number(isPeriodic) : 0;
    lag.progress = progress;
    return writtenBytes - lag.writtenBytes <= MAX_LAG_BYTES && lag.idleReviews <= MAX_IDLE_REVIEWS;
  }
}
