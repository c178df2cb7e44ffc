// Hot path: per write. Bench: apps/bench service.
import { crc32 } from "@dt/codec";
import { type ChangeBatch, StateCheck } from "@dt/raft/internal";
import { encodeResult } from "../definition/values.ts";
import { Fit, isMigration } from "../replica/capabilities.ts";
import type { Prepared, Work } from "../replica/effect-log.ts";
import { DECLINED, type Entry, EntryKind, NO_RESULT, type Upgrade } from "../replica/entries.ts";
import type { MethodRunner, Outcome } from "../replica/method-runner.ts";
import type { Progress } from "../replica/progress.ts";
import type { MemoryBackend, Note } from "./memory-backend.ts";

type Batch = ChangeBatch<object, Note>;

/** Like `EffectLog`, for state in memory: the log has the changes of each write, and the whole state after migrations. */
export class ChangeEffects {
  readonly #progress: Progress;
  readonly #runner: MethodRunner;
  readonly #backend: MemoryBackend;

  constructor(progress: Progress, runner: MethodRunner, backend: MemoryBackend) {
    this.#progress = progress;
    this.#runner = runner;
    this.#backend = backend;
  }

  /** The log has no state yet, or one without the fields that this version adds. Any upgrade logs them. */
  get needsUpgrade(): boolean {
    return this.#progress.head === "" || this.#lacksFields();
  }

  /** False if a logged input has stored what a snapshot cannot hold. The first entry would then fail, and with it every write. */
  canStart(): boolean {
    return new StateCheck(this.#backend.state).step(Infinity) === null;
  }

  /** See `EffectLog.prepare`. */
  prepare(
    timestampMs: number,
    _foreignKeys: boolean,
    fill: (run: (work: Work, seed: string) => Prepared) => void,
  ): boolean {
    this.#backend.log.prepare((batch) =>
      fill((work, seed) =>
        work.upgrade === undefined
          ? this.#write(batch, work, seed, timestampMs)
          : this.#upgrade(batch, work.upgrade, seed, timestampMs),
      ),
    );
    return true;
  }

  /** Runs the migrations among these capabilities on a copy, and returns their result. */
  rehearse(enables: readonly string[]): Buffer {
    let result = "";
    const work = { name: "a migration", upgrade: { enables, foreignKeys: true } };
    this.prepare(0, true, (run) => void (result = run(work, "").outcome.result));
    return Buffer.from(result);
  }

  /** See `EffectLog.apply`. */
  apply({ bizType, buf, start, end, index }: Entry): Buffer {
    const { log } = this.#backend;
    const progress = this.#progress;
    if (bizType === EntryKind.part) {
      log.applyPart(buf, start, end);
    }
    const hasEffects = bizType === EntryKind.effects || bizType === EntryKind.migration;
    const note = hasEffects ? log.apply(buf, start, end) : null;
    if (note === null) {
      return DECLINED;
    }
    progress.checksum = crc32(buf, start, end, progress.checksum);
    progress.head = log.head;
    progress.index = index;
    if (typeof note === "string") {
      return Buffer.from(note);
    }
    progress.enable(note[0]);
    log.fields = note[1];
    return NO_RESULT;
  }

  /** A pending migration may still create them. */
  #lacksFields(): boolean {
    return this.#backend.log.hasNewFields && this.#progress.fit !== Fit.newer;
  }

  #write(batch: Batch, { name, run }: Work, seed: string, timestampMs: number): Prepared {
    const outcome = this.#runner.write(
      name,
      { seed, timestampMs },
      0,
      () => batch.run((state) => run?.(state, timestampMs), encodeResult),
      String,
    );
    return { outcome, seed, payload: batch.entry(seed, outcome.result) };
  }

  #upgrade(batch: Batch, { enables }: Upgrade, seed: string, timestampMs: number): Prepared {
    const backend = this.#backend;
    const { log } = backend;
    if (log.head !== "" && !enables.some((each) => isMigration(each))) {
      let { fields } = log;
      if (this.#lacksFields()) {
        batch.run((state) => void (fields = log.addNewFields(state)), encodeResult);
      }
      const outcome: Outcome = { result: "", failure: null, checksum: 0 };
      return { outcome, seed, payload: batch.entry(seed, [enables, fields]) };
    }
    let payload = NO_RESULT;
    const outcome = backend.onCopy(() =>
      this.#runner.migrate(enables, { seed, timestampMs }, 0, () => {
        payload = batch.wholeEntry(seed, [enables, log.fields], backend.state);
      }),
    );
    return { outcome, seed, payload };
  }
}
