import type { Logger } from "pino";
import { endingSoon, invalidity, type CertificateValidity } from "./certificate-validity.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Logs once a day which certificates in use have expired or expire soon. */
export class CertificateWatch {
  readonly #validities: () => readonly CertificateValidity[];
  readonly #logger: Logger;
  readonly #timer: NodeJS.Timeout;
  /** When each certificate was last reported, by its state at that time. */
  readonly #reported = new Map<string, number>();

  constructor(validities: () => readonly CertificateValidity[], logger: Logger) {
    this.#validities = validities;
    this.#logger = logger;
    this.#timer = setInterval(() => this.check(Date.now()), HOUR_MS).unref();
    this.check(Date.now());
  }

  check(nowMs: number): void {
    for (const validity of endingSoon(this.#validities(), nowMs)) {
      const { file, subject, toMs } = validity;
      const isValid = invalidity(validity, nowMs) === null;
      const key = `${file} ${toMs} ${isValid}`;
      if (nowMs - (this.#reported.get(key) ?? -Infinity) < DAY_MS) {
        continue;
      }
      this.#reported.set(key, nowMs);
      const facts = { file, subject, endsAt: new Date(toMs).toISOString() };
      if (isValid) {
        this.#logger.warn(facts, "a certificate expires soon");
      } else {
        this.#logger.error(facts, "a certificate is not valid: peers and clients reject this node");
      }
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
