import type { Logger } from "@dt/raft";

/** Repeated denials are counted for this long, and then logged as one line. */
const WINDOW_MS = 10_000;
/** The maximum number of distinct denials logged per window. */
const MAX_LOGGED = 100;

export interface Denial {
  /** In the form `kind:name`. */
  readonly user: string;
  readonly right: string;
  readonly key?: string;
  /** What an administrative command does. */
  readonly action?: string;
  readonly groupId: number;
  readonly address?: string | undefined;
}

/**
 * Logs denied requests. The first denial is logged immediately and repetitions are counted, so that
 * a client cannot fill the disk.
 */
export class DenialLog {
  readonly #logger: Logger;
  #counts = new Map<string, { readonly denial: Denial; repeats: number }>();
  #others = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  note(denial: Denial): void {
    const { user, right, key, groupId } = denial;
    const kind = JSON.stringify([user, right, key, groupId]);
    const known = this.#counts.get(kind);
    if (known !== undefined) {
      known.repeats++;
    } else if (this.#counts.size >= MAX_LOGGED) {
      this.#others++;
    } else {
      if (this.#counts.size === 0) {
        setTimeout(() => this.#sum(), WINDOW_MS).unref();
      }
      this.#counts.set(kind, { denial, repeats: 0 });
      this.#logger.warn(denial, "denied");
    }
  }

  #sum(): void {
    const counts = this.#counts;
    const others = this.#others;
    this.#counts = new Map();
    this.#others = 0;
    for (const { denial, repeats } of counts.values()) {
      if (repeats > 0) {
        this.#logger.warn({ ...denial, repeats }, "denied repeatedly");
      }
    }
    if (others > 0) {
      this.#logger.warn({ calls: others }, "further denials were not logged");
    }
  }
}
