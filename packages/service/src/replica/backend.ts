import type { AsyncStateMachine } from "@dt/raft";

/** The values that dt replicates beside the user's state. A backend stores them in every commit and snapshot. */
export interface Progress {
  save(): string;
  /** Null is the start. Throws DT_SERVICE_VERSION, and then changes nothing. */
  load(saved: string | null): void;
}

/** The members of a state machine that depend on where its state is. */
export type Storage = Partial<
  Pick<
    AsyncStateMachine,
    "appliesAsync" | "store" | "takeSnapshot" | "streamSnapshot" | "restoreSnapshot"
  >
>;

/** Holds the state of one replica: in memory, or in SQLite. */
export interface Backend {
  /** The first argument of a write, valid between `beginWrite` and `endWrite`. */
  readonly state: unknown;
  attach(progress: Progress): Storage;
  beginWrite(
    entry: { readonly index: number; readonly timestampMs: number },
    isMigration: boolean,
  ): void;
  migrate(state: unknown, migration: string | ((state: never) => void)): void;
  /** Throws a fault of the machine that occurred during the write, even if the method has caught it. */
  throwIfFaulty(): void;
  /** `failed` names the method if it threw. Returns `checksum`, extended by what is known of the change. */
  endWrite(failed: string | null, checksum: number): number;
  /** Throws DT_SERVICE_UNAVAILABLE for a fault of the machine. */
  read<T>(method: (state: unknown) => T): T;
  /** A checksum of about `budget` values of the state. `seed` selects them if there are more. */
  checksum(budget: number, seed: number): number;
  close(): void;
}
