// Hot path: per write. Bench: dt bench groups.

/** So many groups that wait for the disk at one time are a crowd. */
export const CROWD_GROUPS = 32;
/** Writes come in waves: between two, few groups wait. */
const LASTS_MS = 1000;

/**
 * Tells the groups of a node when many of them write at once. Each then has few entries at a time, and the node spends its
 * time on going from one to the next. So they put off what nobody waits for, and do it for many entries at once.
 */
export class Crowd {
  readonly #groups: number;
  #writingGroups = 0;
  #untilMs = -Infinity;

  constructor(groups: number = CROWD_GROUPS) {
    this.#groups = groups;
  }

  /** So many groups have a write under way, and had none. */
  enter(nowMs: number, groups = 1): void {
    this.#writingGroups += groups;
    if (this.#writingGroups >= this.#groups) {
      this.#untilMs = nowMs + LASTS_MS;
    }
  }

  /** They have none any more. */
  leave(groups = 1): void {
    this.#writingGroups -= groups;
  }

  isThere(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }
}
