// Hot path: per call. Bench: bench/echo.bench.ts.
import { withoutStack, type RpcError } from "../errors.ts";
import { isPromise } from "../util/is-promise.ts";
import type { CallCompletion } from "./call-completion.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";

/** Delivers outcomes to completions, and contains their errors so that they do not affect other calls. */
export class CompletionRunner {
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;

  constructor(counters: Counters, errorLog: ErrorLog) {
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  /** If `onNote` fails, the completion still receives the response. */
  note(completion: CallCompletion, note: Buffer): void {
    try {
      const result: unknown = completion.onNote?.(note);
      if (result !== undefined && isPromise(result)) {
        result.then(undefined, (thrown: unknown) => this.#onThrown(thrown, "note"));
      }
    } catch (thrown) {
      this.#onThrown(thrown, "note");
    }
  }

  reply(completion: CallCompletion, body: Buffer, start: number, end: number): void {
    try {
      const result: unknown = completion.onReply(body, start, end);
      if (result !== undefined && isPromise(result)) {
        result.then(undefined, (error: unknown) => this.#onBadReply(completion, error));
      }
    } catch (error) {
      this.#onBadReply(completion, error);
    }
  }

  fail(completion: CallCompletion, error: RpcError): void {
    try {
      const result: unknown = completion.onFail(error);
      if (result !== undefined && isPromise(result)) {
        result.then(undefined, (thrown: unknown) => this.#onThrown(thrown, error.code));
      }
    } catch (thrown) {
      this.#onThrown(thrown, error.code);
    }
  }

  #onBadReply(completion: CallCompletion, cause: unknown): void {
    this.fail(completion, withoutStack({ code: "DT_RPC_BAD_REPLY" }, { cause }));
  }

  #onThrown(thrown: unknown, outcome: string): void {
    this.#counters.completionErrors++;
    this.#errorLog.report(thrown, { outcome }, "call completion failed");
  }
}
