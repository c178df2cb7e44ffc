// Hot path: per write. Bench: apps/bench service.
import { crc32 as crc32OfText } from "node:zlib";
import { crc32 } from "@dt/codec";
import type { EntryCursor, Logger, StateMachine } from "@dt/raft";
import type { ServiceError } from "@dt/rpc";
import { RepeatLog } from "@dt/rpc/internal";
import { commandOf } from "../definition/description.ts";
import type { Method, ReplicatedService, WriteContext } from "../definition/service.ts";
import { decodeValue, encodeValue } from "../definition/values.ts";
import { asRejection, isUnexpected, MethodError, UNAVAILABLE, VERSION } from "../errors.ts";
import type { Backend, Progress } from "./backend.ts";
import { capabilitiesOf, isRequired, migrationCapability } from "./capabilities.ts";

/** The `bizType` of the entry that enables capabilities and runs their migrations. Its payload lists them as JSON. */
export const UPGRADE = 0;
/** A result is JSON, or this byte and `[code, message]` as JSON. */
const FAILURE_MARK = "!";
const DIGEST_BUDGET = 20_000;

/** The fields of an entry that a replica reads. A write's payload is `[caller, input]` as JSON. */
export type Entry = Pick<
  EntryCursor,
  "bizType" | "buf" | "start" | "end" | "index" | "timestampMs"
>;

type Write = (state: unknown, input: unknown, context: WriteContext) => unknown;

/** Encodes the payload of a write. `input` is the output of `encodeValue`. */
export function encodeWrite(caller: string, input: string): Buffer {
  return Buffer.from(`[${JSON.stringify(caller)}${input === "" ? "" : ","}${input}]`);
}

/** Returns the code and the message of a failed entry, or null for a success. */
export function failureOf(result: Buffer): [code: string, message: string] | null {
  return result[0] === FAILURE_MARK.codePointAt(0)
    ? (decodeValue(result, 1, result.length) as [string, string])
    : null;
}

/** Applies the entries of one shard to its state, and keeps what dt replicates beside that state. */
export class Replica implements Progress {
  readonly service: ReplicatedService;
  readonly backend: Backend;
  /** What this version of the service supports. */
  readonly capabilities: readonly string[];
  readonly stateMachine: StateMachine<Buffer>;
  /** The capabilities that the group may use. */
  enabled: ReadonlySet<string> = new Set();
  /** Whether the group has found this replica to differ. */
  isDiverged = (): boolean => false;
  readonly #writes = new Map<number, { readonly name: string; readonly run: Write }>();
  readonly #errors: RepeatLog;
  /** A running checksum of all results. */
  #checksum = 0;
  /** The index of the last entry, which selects the part of a large state that is compared. */
  #index = 0;

  constructor(service: ReplicatedService, shard: number, backend: Backend, logger: Logger) {
    this.service = service;
    this.backend = backend;
    this.capabilities = capabilitiesOf(service, shard);
    this.#errors = new RepeatLog((facts, message) => logger.error(facts, message), {
      message: "method failed",
    });
    for (const [name, method] of Object.entries<Method>(service.methods)) {
      if (method.kind === "write") {
        this.#writes.set(commandOf(service.name, name, method), { name, run: method.run as Write });
      }
    }
    this.stateMachine = {
      ...backend.attach(this),
      replicaCapabilities: this.capabilities,
      servesStaleReads: true,
      accepts: (bizType) => bizType === UPGRADE || this.#writes.has(bizType),
      applyBatch: (entries, results) => {
        while (entries.next()) {
          results.push(this.apply(entries));
        }
      },
      // Another part of the state may match, but the replica stays wrong.
      replicaDigest: () => (this.isDiverged() ? crypto.randomUUID() : this.digest(DIGEST_BUDGET)),
      encodeResult: (result) => result,
      decodeResult: (bytes) => bytes,
    };
  }

  /** Returns the entry's result. Throws only for a fault of the machine, or an entry of another version. */
  apply(entry: Entry): Buffer {
    const { bizType, timestampMs: now } = entry;
    const payload = decodeValue(entry.buf, entry.start, entry.end);
    this.#index = entry.index;
    if (bizType === UPGRADE) {
      return this.#upgrade(entry, payload as string[]);
    }
    const write = this.#writes.get(bizType);
    if (write === undefined) {
      throw this.#otherVersion(`the write with the number ${bizType}`);
    }
    const [caller, input] = payload as [string, unknown];
    return this.#run(write.name, entry, false, (state) => write.run(state, input, { caller, now }));
  }

  /** Converts what a method threw, and logs it if it is a bug. */
  reject(error: unknown, method: string): ServiceError {
    const rejection = asRejection(error, method);
    if (isUnexpected(rejection.code) || rejection.code === UNAVAILABLE) {
      this.#errors.note(method, {
        address: undefined,
        service: this.service.name,
        method,
        err: error,
      });
    }
    return rejection;
  }

  /** Covers all results so far, and about `budget` values of the state. */
  digest(budget: number): string {
    return `${this.#checksum}/${this.backend.checksum(budget, this.#index)}`;
  }

  save(): string {
    return JSON.stringify([1, this.#checksum, this.#index, [...this.enabled]]);
  }

  load(saved: string | null): void {
    const [version, checksum, index, enabled] = JSON.parse(saved ?? "[1,0,0,[]]") as [
      number,
      number,
      number,
      string[],
    ];
    if (version !== 1) {
      throw this.#otherVersion(`format ${version} of dt/service`);
    }
    this.#checkKnown(enabled);
    this.#checksum = checksum;
    this.#index = index;
    this.enabled = new Set(enabled);
  }

  close(): void {
    this.#errors.flush();
    this.backend.close();
  }

  /** Runs the new migrations as one change. If one fails, nothing is enabled. */
  #upgrade(entry: Entry, capabilities: readonly string[]): Buffer {
    this.#checkKnown(capabilities);
    const added = capabilities.filter((capability) => !this.enabled.has(capability));
    const migrations = this.service.migrations.filter((migration, at) =>
      added.includes(migrationCapability(migration, at)),
    );
    const result = this.#run("a migration", entry, true, (state) => {
      migrations.forEach((migration) => this.backend.migrate(state, migration));
    });
    if (failureOf(result) === null) {
      this.enabled = new Set([...this.enabled, ...added]);
    }
    return result;
  }

  #run(
    name: string,
    entry: Entry,
    isMigration: boolean,
    method: (state: unknown) => unknown,
  ): Buffer {
    const { backend } = this;
    backend.beginWrite(entry, isMigration);
    let result: Buffer;
    let failure: ServiceError | null = null;
    try {
      result = Buffer.from(encodeValue(method(backend.state), "the result"));
    } catch (error) {
      backend.throwIfFaulty();
      failure = this.reject(error, name);
      result = Buffer.from(FAILURE_MARK + JSON.stringify([failure.code, failure.message]));
    }
    const checksum = backend.endWrite(failure === null ? null : name, this.#checksum);
    // Messages may differ between versions of Node and SQLite.
    this.#checksum =
      failure === null
        ? crc32(result, 0, result.length, checksum)
        : crc32OfText(failure.code, checksum);
    return result;
  }

  #checkKnown(capabilities: readonly string[]): void {
    const unknown = capabilities.filter(
      (each) => isRequired(each) && !this.capabilities.includes(each),
    );
    if (unknown.length > 0) {
      throw this.#otherVersion(unknown.join(", "));
    }
  }

  #otherVersion(what: string): MethodError {
    const message = `the data of ${this.service.name} needs ${what}, which this version lacks or has changed`;
    return new MethodError(VERSION, message, { mayHaveExecuted: true });
  }
}
