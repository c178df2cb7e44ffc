// Hot path: per write. Bench: apps/bench service.
import type { Logger } from "@dt/raft";
import type { ServiceError } from "@dt/rpc";
import type { ReplicatedService } from "../definition/service.ts";
import { encodeResult } from "../definition/values.ts";
import { asRejection, isUnexpected, type MethodError, Rejection, UNAVAILABLE } from "../errors.ts";
import { MethodErrors } from "../method-errors.ts";
import { NO_KEY } from "../watchdog/protocol.ts";
import type { Watchdog } from "../watchdog/watchdog.ts";
import type { Backend, Migration, WriteStart } from "./backend.ts";
import { migrationCapability } from "./capabilities.ts";
import { encodeFailure } from "./entries.ts";

/** Half of the default election timeout. */
const SLOW_MS = 750;

/** What a write or a migration did. */
export interface Outcome {
  /** The encoded result or failure. */
  readonly result: string;
  readonly failure: ServiceError | null;
  /** The given checksum, extended by what the backend knows of the change. */
  readonly checksum: number;
}

/** Runs the user's writes and migrations on a backend, and turns their errors into results. */
export class MethodRunner {
  /** The last unexpected error of each method. */
  readonly lastErrors: Map<string, unknown> = new Map();
  /** Null in a simulation, and for a replica that is opened offline. */
  watchdog: Watchdog | null = null;
  readonly #service: ReplicatedService;
  readonly #backend: Backend;
  readonly #logger: Logger;
  readonly #errors: MethodErrors;
  #hasIgnored = false;

  constructor(service: ReplicatedService, backend: Backend, logger: Logger) {
    this.#service = service;
    this.#backend = backend;
    this.#logger = logger;
    this.#errors = new MethodErrors(service.name, logger);
  }

  /** Throws only for a fault of the machine. */
  write(
    name: string,
    start: WriteStart,
    checksum: number,
    method: (state: unknown) => unknown,
    encode: (result: unknown) => string = encodeResult,
  ): Outcome {
    this.#backend.beginWrite(start, false);
    this.watchdog?.enter(name, NO_KEY);
    try {
      return this.#run(name, checksum, method, encode);
    } finally {
      this.leave(name);
    }
  }

  /** Like `Watchdog.leave`, and logs a slow run. */
  leave(method: string): number {
    const ms = this.watchdog?.leave() ?? 0;
    if (ms >= SLOW_MS) {
      const facts = { service: this.#service.name, method, ms };
      this.#logger.warn(facts, "a method has blocked the node; all calls waited for it");
    }
    return ms;
  }

  /** Runs the migrations among these capabilities as one change. `check` may fail it afterwards. */
  migrate(
    capabilities: readonly string[],
    start: WriteStart,
    checksum: number,
    check?: () => void,
  ): Outcome {
    const { migrations } = this.#service;
    const isListed = (at: number): boolean =>
      capabilities.includes(migrationCapability(migrations[at], at));
    let number = 0;
    function* listed(): Generator<Migration> {
      for (const [at, migration] of migrations.entries()) {
        if (isListed(at)) {
          number = at + 1;
          yield migration;
        }
      }
    }
    const context = { includesLast: isListed(migrations.length - 1), logger: this.#logger };
    this.#backend.beginWrite(start, true);
    const migrate = (): void => {
      this.#backend.migrate(listed(), context);
      check?.();
    };
    const outcome = this.#run(() => `migration ${number}`, checksum, migrate);
    const { failure } = outcome;
    // The message of an unexpected error already names the migration.
    return failure === null || isUnexpected(failure.code)
      ? outcome
      : {
          ...outcome,
          result: encodeFailure(failure.code, `${failure.message} (migration ${number})`),
        };
  }

  /** Converts what a method threw, and logs it if it is a bug. */
  reject(error: unknown, method: string): ServiceError {
    const rejection = asRejection(error, method);
    if (isUnexpected(rejection.code) || rejection.code === UNAVAILABLE) {
      this.#errors.note(method, error);
      this.lastErrors.set(method, error);
    }
    return rejection;
  }

  /** Throws `err`, which stops the replica, unless the service ignores divergence. */
  stop(err: MethodError): void {
    if (this.#service.ignoreDivergence !== true) {
      throw err;
    }
    if (!this.#hasIgnored) {
      this.#hasIgnored = true;
      this.#logger.error(
        { service: this.#service.name, err },
        "ignoring a divergence, which can lose acknowledged writes; remove ignoreDivergence to stop instead",
      );
    }
  }

  close(): void {
    this.watchdog?.close();
    this.#errors.flush();
  }

  #run(
    name: string | (() => string),
    checksum: number,
    method: (state: unknown) => unknown,
    encode: (result: unknown) => string = encodeResult,
  ): Outcome {
    const backend = this.#backend;
    let result: string;
    let failed: string | null = null;
    let failure: ServiceError | null = null;
    try {
      result = encode(method(backend.state));
    } catch (error) {
      backend.throwIfFaulty();
      failed = typeof name === "string" ? name : name();
      failure = this.reject(error, failed);
      result = encodeFailure(
        failure.code,
        failure.message,
        failure instanceof Rejection ? failure.data : undefined,
      );
    }
    return {
      result,
      failure,
      checksum: backend.endWrite(failed, checksum),
    };
  }
}
