import { messageOf } from "@dt/codec/internal";
import type { Logger } from "@dt/rpc";
import { RepeatLog } from "@dt/rpc/internal";

/** Logs the unexpected errors of a service's methods. Each distinct error is logged, and its repetitions are counted. */
export class MethodErrors {
  readonly #service: string;
  readonly #log: RepeatLog;

  constructor(service: string, logger: Logger) {
    this.#service = service;
    this.#log = new RepeatLog((facts, message) => logger.error(facts, message), {
      message: "method failed",
    });
  }

  note(method: string, err: unknown): void {
    // Numbers in a message usually come from the input.
    const kind = `${method} ${messageOf(err).replaceAll(/\d+/gu, "")}`;
    this.#log.note(kind, { service: this.#service, method, err });
  }

  flush(): void {
    this.#log.flush();
  }
}
