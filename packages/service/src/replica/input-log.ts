// Hot path: per write. Bench: apps/bench service.
import { crc32 as crc32OfText } from "node:zlib";
import { crc32 } from "@dt/codec";
import { commandOf } from "../definition/description.ts";
import type { ReplicatedService, WriteContext } from "../definition/service.ts";
import { decodeValue } from "../definition/values.ts";
import { FAILED } from "../errors.ts";
import type { Backend, WriteStart } from "./backend.ts";
import { Fit, isMigration, methodCapability, parseVersion } from "./capabilities.ts";
import { DECLINED, encodeJson, type Entry, EntryKind, NO_RESULT, type Upgrade } from "./entries.ts";
import type { MethodRunner, Outcome } from "./method-runner.ts";
import type { Mark, Progress } from "./progress.ts";

export type Write = (state: unknown, input: unknown, context: WriteContext) => unknown;

/** The payload of a write once inputs are checked. Before that, it is `[caller, input]`. */
interface CheckedInput {
  /** The caller. */
  readonly c: string;
  /** The version of the write, and the checksum of its source text on the leader. */
  readonly v: number;
  readonly f: number;
  /** The random seed. */
  readonly s: string;
  /** The input. */
  readonly i?: unknown;
}

/** The payload of a migration. It applies only directly after the entry `after`, where the leader has tried it. */
interface TriedUpgrade extends Upgrade {
  readonly after: number;
  readonly seed: string;
}

interface KnownWrite {
  readonly name: string;
  readonly capability: string;
  readonly run: Write;
  /** The checksum of its source text. */
  readonly source: number;
  /** This process has run it for an entry. */
  hasRun: boolean;
}

/** A changed write that has thrown before its migration. */
interface Thrown {
  readonly index: number;
  readonly name: string;
  readonly cause: unknown;
}

/** How long and how often a database waits for the leader's result before it stores a failure. */
const WAIT_MS = 100;
const MAX_WAITS = 20;

const FAILS_EARLY = "has changed, and fails before the migrations of this version have run";
const ON_THE_LEADER =
  "Start the version that wrote the log, and change writes only after all nodes have the new version of dt";
const FOLD_VERSIONS = "Start dt 0.6.0 with the version that wrote the log, and stop it cleanly";

/** Encodes and applies the entries of a log that has the inputs of writes, as it may below feature level 7. Every replica runs the user's code. */
export class InputLog {
  /** The results up to this entry are known to match the leader's. */
  confirmedIndex = 0;
  readonly #progress: Progress;
  readonly #runner: MethodRunner;
  readonly #backend: Backend;
  readonly #isStrict: boolean;
  readonly #writes = new Map<number, KnownWrite[]>();
  /** The first one, until a check covers it. */
  #thrown: Thrown | null = null;
  /** The last one whose error `suggestsOldSchema`. Each needs its own check, because different causes share a message. */
  #doubtful: Thrown | null = null;
  /** The entry for whose check the current batch waits, and how often it has waited. */
  readonly #awaited = { index: 0, waits: 0 };
  /** The position and the capabilities of the last trial, if it has succeeded. */
  #trial = "";

  constructor(
    service: ReplicatedService,
    progress: Progress,
    runner: MethodRunner,
    backend: Backend,
  ) {
    this.#progress = progress;
    this.#runner = runner;
    this.#backend = backend;
    this.#isStrict = service.ignoreDivergence !== true;
    for (const [name, method] of Object.entries(service.methods)) {
      if (method.kind === "write") {
        const command = commandOf(service.name, name, method);
        const writes = this.#writes.get(command) ?? [];
        this.#writes.set(command, writes);
        writes.push({
          name,
          capability: methodCapability(name, method),
          run: method.run as Write,
          source: crc32OfText(String(method.run)),
          hasRun: false,
        });
      }
    }
  }

  /** Whether this write shares its command with another one. An input names only the command, so the write must wait for effects. */
  isAmbiguous(capability: string): boolean {
    return [...this.#writes.values()].some(
      (writes) => writes.length > 1 && writes.some((each) => each.capability === capability),
    );
  }

  /** `input` is the output of `encodeValue`. `seed` needs no escaping. */
  encodeWrite(command: number, caller: string, input: string, seed: string): Buffer {
    const who = JSON.stringify(caller);
    if (!this.#progress.isChecked) {
      return Buffer.from(`[${who}${input === "" ? "" : ","}${input}]`);
    }
    const rest = input === "" ? "" : `,"i":${input}`;
    const { capability, source } = this.#writeOf(command) as KnownWrite;
    const version = this.#progress.versions.get(capability) ?? 1;
    return Buffer.from(`{"c":${who},"v":${version},"f":${source},"s":"${seed}"${rest}}`);
  }

  /** Under load, later writes precede the entry, so it also confirms the mark that the previous check has left. */
  encodeCheck(): Buffer {
    const { mark, index, checksum } = this.#progress;
    return encodeJson([mark, [index, checksum]]);
  }

  /** Keeps a failure out of the database until its check, so that a rollback of the code is enough if the leader has succeeded. */
  postponeBatchMs(canGrow: boolean): number {
    const index = this.#thrown?.index ?? 0;
    const last = this.#awaited;
    // A batch waits only for its first failure, and for doubtful ones. Otherwise a stream of bad calls would postpone it forever.
    const isWaiting = index === last.index ? last.waits > 0 : index > 0 && last.waits === 0;
    last.waits = canGrow && (isWaiting || this.isDoubtful) ? (last.waits + 1) % MAX_WAITS : 0;
    last.index = index;
    if (last.waits === 0) {
      this.stopIfDoubtful();
    }
    return last.waits > 0 ? WAIT_MS : 0;
  }

  /** A write has failed here that may have succeeded on the leader, and no check has covered it. */
  get isDoubtful(): boolean {
    return this.#progress.suspectIndex > 0 && (this.#doubtful?.index ?? 0) > this.confirmedIndex;
  }

  /** Call it when no check will arrive in time. Continuing could then lose an acknowledged write. */
  stopIfDoubtful(): void {
    if (this.isDoubtful) {
      const { name, cause } = this.#doubtful as Thrown;
      const what = `the replica has received no result, and ${name} ${FAILS_EARLY}`;
      this.#runner.stop(this.#progress.diverged(what, ON_THE_LEADER, cause));
    }
  }

  /**
   * Runs the migrations of an upgrade and undoes them. Returns their outcome with the entry to propose. A state that cannot be
   * copied is not tried, and gets the entry of 0.3.0, which may fail.
   */
  tryUpgrade(
    upgrade: Upgrade,
    seed: string,
    timestampMs: number,
    level: number = 0,
  ): { outcome: Outcome | null; bizType: number; payload: Buffer } {
    const { isChecked, index } = this.#progress;
    const start = { seed: isChecked ? seed : index, timestampMs, level };
    let outcome = null as Outcome | null;
    const isTried = this.#backend.tryOut(
      () => void (outcome = this.#runner.migrate(upgrade.enables, start, 0)),
      upgrade.foreignKeys || !isChecked,
    );
    this.#trial = outcome?.failure === null ? [index, ...upgrade.enables].join() : "";
    const tried: TriedUpgrade = { ...upgrade, after: index, seed };
    return isTried && isChecked
      ? { outcome, bizType: EntryKind.migration, payload: encodeJson(tried) }
      : { outcome, bizType: EntryKind.upgrade, payload: encodeJson(upgrade.enables) };
  }

  apply(entry: Entry): Buffer {
    const payload = decodeValue(entry.buf, entry.start, entry.end);
    switch (entry.bizType) {
      case EntryKind.upgrade:
        return this.#upgrade(entry, payload as string[]);
      case EntryKind.migration:
        return this.#migrate(entry, payload as TriedUpgrade);
      case EntryKind.check:
        return this.#check(payload as Mark[]);
      default:
        return this.#write(entry, payload as CheckedInput | [string, unknown]);
    }
  }

  #write(
    { bizType, index, timestampMs, level }: Entry,
    payload: CheckedInput | [string, unknown],
  ): Buffer {
    const progress = this.#progress;
    const isOld = Array.isArray(payload);
    const number = isOld ? 1 : payload.v;
    const write = this.#writeOf(bizType);
    if (write === undefined) {
      throw progress.otherVersion(`the write with the number ${bizType}`);
    }
    const { name, capability, run } = write;
    if (number < (progress.versions.get(capability) ?? 1)) {
      throw progress.otherVersion(`version ${number} of ${capability}`, FOLD_VERSIONS);
    }
    write.hasRun = true;
    const input = isOld ? payload[1] : payload.i;
    const context = { caller: isOld ? payload[0] : payload.c, now: timestampMs };
    const start = { seed: isOld ? index : payload.s, timestampMs, level };
    const outcome = this.#runner.write(name, start, this.#checksumBefore(index), (state) =>
      run(state, input, context),
    );
    const premature = progress.fit === Fit.newer ? outcome.failure : null;
    const isSuspect = premature !== null || this.#isStrict;
    if (isSuspect && !isOld && payload.f !== write.source) {
      if (premature?.code === FAILED) {
        this.#onThrown({ index, name, cause: premature.cause });
      }
      progress.suspectIndex = index;
    }
    return this.#record(index, outcome);
  }

  #writeOf(command: number): KnownWrite | undefined {
    const writes = this.#writes.get(command) ?? [];
    return writes.length > 1
      ? writes.find(({ capability }) => this.#progress.versions.has(capability))
      : writes[0];
  }

  #onThrown(thrown: Thrown): void {
    this.#thrown ??= thrown;
    this.#doubtful = suggestsOldSchema(thrown.cause) ? thrown : this.#doubtful;
  }

  /** Enables capabilities. If it lists migrations and one fails, nothing is enabled. */
  #upgrade({ index, timestampMs }: Entry, capabilities: readonly string[]): Buffer {
    const progress = this.#progress;
    progress.checkKnown(capabilities);
    // A leader lists a migration again only after it has failed.
    const repeated = capabilities.find((each) => isMigration(each) && progress.enabled.has(each));
    if (repeated !== undefined) {
      const remedy = "Start the version in which it failed, and stop it cleanly";
      this.#runner.stop(progress.diverged(`${repeated} had failed, and has now succeeded`, remedy));
    }
    const added = capabilities.filter((capability) => !progress.enabled.has(capability));
    const outcome = added.some((each) => isMigration(each))
      ? this.#runMigrations(index, added, { seed: index, timestampMs })
      : { result: "", failure: null, checksum: this.#checksumBefore(index) };
    return this.#enable(index, added, outcome);
  }

  #migrate(
    { index, timestampMs, level }: Entry,
    { enables, foreignKeys, after, seed }: TriedUpgrade,
  ): Buffer {
    const progress = this.#progress;
    if (after !== progress.index) {
      return DECLINED;
    }
    progress.checkKnown(enables);
    if (!foreignKeys) {
      this.#backend.suspendForeignKeys();
    }
    const outcome = this.#runMigrations(index, enables, { seed, timestampMs, level });
    if (outcome.failure !== null) {
      const what = "a migration that had succeeded has failed here";
      this.#runner.stop(
        progress.diverged(what, "Start the version that wrote the log", outcome.failure),
      );
    }
    return this.#enable(index, enables, outcome);
  }

  /** Keeps the result of the trial if it can, because a second run would see what the first has changed outside the state. */
  #runMigrations(index: number, enables: readonly string[], start: WriteStart): Outcome {
    const isTried = this.#trial === [this.#progress.index, ...enables].join();
    const hasRun = isTried && this.#backend.keepTrial?.() === true;
    return this.#runner.migrate(hasRun ? [] : enables, start, this.#checksumBefore(index));
  }

  #enable(index: number, capabilities: readonly string[], outcome: Outcome): Buffer {
    const result = this.#record(index, outcome);
    if (outcome.failure === null) {
      this.#checkVersions(capabilities);
      this.#progress.enable(capabilities);
    }
    return result;
  }

  /** The code has only the newest version of a write, which must not have run in place of an earlier one. */
  #checkVersions(capabilities: readonly string[]): void {
    for (const [number, method] of capabilities.map(parseVersion)) {
      const isNewer = number > (this.#progress.versions.get(method) ?? 1);
      if (
        isNewer &&
        [...this.#writes.values()].flat().some((w) => w.hasRun && w.capability === method)
      ) {
        throw this.#progress.otherVersion(`an earlier version of ${method}`, FOLD_VERSIONS);
      }
    }
  }

  #check(marks: readonly Mark[]): Buffer {
    const progress = this.#progress;
    for (const [index, checksum] of marks) {
      const own = [[progress.index, progress.checksum] as const, progress.mark].find(
        ([at]) => at === index,
      );
      if (own === undefined) {
        continue;
      }
      const thrown = this.#thrown;
      const isCovered = thrown !== null && thrown.index <= index;
      if (own[1] !== checksum) {
        const reason = isCovered
          ? `${thrown.name} ${FAILS_EARLY}`
          : "a write has changed or is not deterministic";
        const what = `the results up to entry ${index} are not the acknowledged ones, so ${reason}`;
        const remedy = `${ON_THE_LEADER}. ${this.#backend.remedy}`;
        const error = progress.diverged(what, remedy, thrown?.cause);
        this.#runner.stop(error);
        // Later checks pass again if the later results match.
        progress.checksum = (progress.checksum + checksum - own[1]) >>> 0;
      }
      this.#thrown = isCovered ? null : thrown;
      this.confirmedIndex = index;
      if (index >= progress.suspectIndex) {
        progress.suspectIndex = 0;
      }
    }
    progress.mark = [progress.index, progress.checksum];
    return NO_RESULT;
  }

  /** Checked results are added up, so that a replica can adopt the leader's sum. Earlier ones are chained, as in 0.3.0. */
  #checksumBefore(index: number): number {
    return this.#progress.isChecked ? index >>> 0 : this.#progress.checksum;
  }

  #record(index: number, { result, failure, checksum }: Outcome): Buffer {
    const progress = this.#progress;
    const bytes = Buffer.from(result);
    // Messages may differ between versions of Node and SQLite.
    const sum =
      failure === null
        ? crc32(bytes, 0, bytes.length, checksum)
        : crc32OfText(failure.code, checksum);
    progress.checksum = progress.isChecked ? (progress.checksum + sum) >>> 0 : sum;
    progress.index = index;
    return bytes;
  }
}

/**
 * Whether an error, or its direct cause, is what a missing table, column or field produces. It decides only if the leader's result
 * is unknown. Stopping for every error would break services whose writes throw on purpose.
 */
function suggestsOldSchema(error: unknown): boolean {
  return [error, error instanceof Error ? error.cause : undefined].some(
    (each) => each instanceof TypeError || (each instanceof Error && "errcode" in each),
  );
}
