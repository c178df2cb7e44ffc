import type { Logger } from "@dt/raft";
import { RepeatLog } from "@dt/rpc/internal";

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

/** Logs denied requests, and counts their repetitions. */
export class DenialLog {
  readonly #log: RepeatLog;

  constructor(logger: Logger) {
    this.#log = new RepeatLog((facts, message) => logger.warn(facts, message), {
      message: "denied",
      overflow: "further denials were not logged",
      windowMs: 10_000,
      maxKinds: 100,
    });
  }

  note(denial: Denial): void {
    const { user, right, groupId, action, key } = denial;
    this.#log.note(JSON.stringify([user, right, groupId, action, key]), denial);
  }
}
