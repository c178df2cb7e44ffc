import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { errorCodeOf } from "@dt/codec/internal";
import type { Logger } from "pino";
import type { SecurityConfig } from "./security-config.ts";

/**
 * Reloads the files of `tls` and `auth` when their contents have changed, and then stayed the same for one interval. It polls,
 * because Kubernetes replaces a directory link, which no watch on the files would report.
 */
export class FileWatch {
  readonly #files: readonly string[];
  readonly #logger: Logger;
  #timer: NodeJS.Timeout | undefined;
  #loaded: string;
  #seen: string;
  #reported = "";

  constructor({ tls, auth }: SecurityConfig, logger: Logger) {
    const files = [tls?.certFile, tls?.keyFile, tls?.caFile, auth?.usersFile, auth?.tokensFile];
    this.#files = files.filter((file) => typeof file === "string");
    this.#logger = logger;
    this.#loaded = this.#digest();
    this.#seen = this.#loaded;
  }

  /** `reload` throws if a file is invalid, and then changes nothing. */
  start(everyMs: number, reload: () => void): void {
    if (this.#files.length > 0) {
      this.#timer = setInterval(() => this.check(reload), everyMs).unref();
    }
  }

  /** Reloads at once, so that the next check does not load the same files again. */
  reloadNow(reload: () => void): void {
    const digest = this.#digest();
    reload();
    this.#loaded = digest;
  }

  check(reload: () => void): void {
    const [before, digest] = [this.#seen, this.#digest()];
    this.#seen = digest;
    if (digest === this.#loaded || digest !== before) {
      return;
    }
    try {
      reload();
      this.#loaded = digest;
      this.#logger.info({}, "reloaded certificates, users and tokens");
    } catch (error) {
      // The reload is tried again, because a new certificate may not be valid yet.
      if (digest !== this.#reported) {
        this.#reported = digest;
        this.#logger.error(
          { error },
          "reload failed; keeping the previous certificates, users and tokens",
        );
      }
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #digest(): string {
    const digests = this.#files.map((file) => {
      try {
        return createHash("sha256").update(readFileSync(file)).digest("hex");
      } catch (error) {
        // The reload reports it.
        return errorCodeOf(error);
      }
    });
    return digests.join(",");
  }
}
