import type { Logger } from "pino";
import type { RunningServer } from "../start-server.ts";

/**
 * Handles SIGHUP for the life of the process, so that it never terminates it. A signal during
 * startup is deferred, because files may have changed since they were read.
 */
export class ReloadSignal {
  readonly #logger: Logger;
  #server: RunningServer | null = null;
  #isKept = false;

  constructor(logger: Logger) {
    this.#logger = logger;
    process.on("SIGHUP", this.#onSignal);
  }

  /** From now on, SIGHUP makes `server` reload its files. */
  serve(server: RunningServer): void {
    this.#server = server;
    if (this.#isKept) {
      this.#reload(server);
    }
  }

  /** Restores the default signal handling. */
  release(): void {
    process.off("SIGHUP", this.#onSignal);
  }

  readonly #onSignal = (): void => {
    if (this.#server === null) {
      this.#isKept = true;
    } else {
      this.#reload(this.#server);
    }
  };

  /** Invalid files leave the node unchanged. */
  #reload(server: RunningServer): void {
    try {
      server.reloadSecurity();
      this.#logger.info({}, "reloaded certificates, users and tokens");
    } catch (error) {
      this.#logger.error(
        { error },
        "reload failed; keeping the previous certificates, users and tokens",
      );
    }
  }
}
