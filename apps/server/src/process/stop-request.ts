import type { RaftError } from "@dt/raft";
import { onLauncherGone } from "./launcher.ts";

/** Why a server stops. */
export type StopCause =
  | { readonly kind: "signal"; readonly signal: NodeJS.Signals }
  | { readonly kind: "launcher" }
  | { readonly kind: "group"; readonly error: RaftError };

const SIGNALS = ["SIGTERM", "SIGINT"] as const;

/** One Ctrl-C may arrive twice: from the terminal and from the parent process. */
const REPEATED_SIGNAL_MS = 1000;

/**
 * Collects stop requests. The first one resolves `cause`. A later signal calls `onForced`, because
 * its sender does not want to wait.
 */
export class StopRequest {
  readonly cause: Promise<StopCause>;
  readonly #resolve: (cause: StopCause) => void;
  readonly #onForced: (signal: NodeJS.Signals) => void;
  readonly #nowMs: () => number;
  /** Time of the first request, or null. */
  #requestedAtMs: number | null = null;

  constructor(
    onForced: (signal: NodeJS.Signals) => void,
    nowMs: () => number = () => performance.now(),
  ) {
    const { promise, resolve } = Promise.withResolvers<StopCause>();
    this.cause = promise;
    this.#resolve = resolve;
    this.#onForced = onForced;
    this.#nowMs = nowMs;
    for (const signal of SIGNALS) {
      process.on(signal, this.#onSignal);
    }
    onLauncherGone(() => this.request({ kind: "launcher" }));
  }

  request(cause: StopCause): void {
    this.#requestedAtMs ??= this.#nowMs();
    this.#resolve(cause);
  }

  /** Restores the default signal handling. */
  release(): void {
    for (const signal of SIGNALS) {
      process.off(signal, this.#onSignal);
    }
  }

  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (this.#requestedAtMs === null) {
      this.request({ kind: "signal", signal });
    } else if (this.#nowMs() - this.#requestedAtMs >= REPEATED_SIGNAL_MS) {
      this.#onForced(signal);
    }
  };
}
