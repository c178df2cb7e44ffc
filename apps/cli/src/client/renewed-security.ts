import { isDeepStrictEqual } from "node:util";
import type { RaftClient } from "@dt/raft";
import type { ClientOptions } from "@dt/rpc";
import { messageOf } from "../cli-error.ts";
import { printable, warn, type Terminal } from "../terminal.ts";
import { resolveSecurity, securityFiles, type SecurityFlags } from "./security-options.ts";

const CHECK_MS = 2000;

/** The TLS options and credentials of a command, which follow their files while the command runs. */
export class RenewedSecurity {
  readonly options: Pick<ClientOptions, "tls" | "auth">;
  readonly #flags: SecurityFlags;
  readonly #terminal: Terminal;
  #latest: Pick<ClientOptions, "tls" | "auth">;
  #files: readonly string[];
  #timer: NodeJS.Timeout | undefined;

  /** Throws like `resolveSecurity`. */
  constructor(flags: SecurityFlags, terminal: Terminal) {
    this.#flags = flags;
    this.#terminal = terminal;
    this.#files = securityFiles(flags, terminal);
    this.#latest = resolveSecurity(flags, terminal);
    const { auth } = this.#latest;
    const renewed = auth && { auth: { ...auth, start: () => (this.#latest.auth ?? auth).start() } };
    this.options = { ...this.#latest, ...renewed };
  }

  /** Changed files apply to the client's next connections. An unusable file, which may be half written, changes nothing. */
  follow(client: RaftClient): void {
    const renew = (): void => {
      const files = securityFiles(this.#flags, this.#terminal);
      if (isDeepStrictEqual(files, this.#files)) {
        return;
      }
      this.#files = files;
      try {
        this.#latest = resolveSecurity(this.#flags, this.#terminal);
        if (this.#latest.tls !== undefined) {
          client.reloadTls(this.#latest.tls);
        }
      } catch (error) {
        const reason = printable(messageOf(error));
        warn(this.#terminal.stderr, `dt: warning: keeping the previous credentials: ${reason}\n`);
      }
    };
    // A pipe can be read only once.
    if (this.#files.length > 0 && !this.#files.includes("")) {
      this.#timer = setInterval(renew, CHECK_MS).unref();
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
