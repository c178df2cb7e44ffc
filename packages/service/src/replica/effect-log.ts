// Hot path: per write. Bench: apps/bench service.
import { crc32 } from "@dt/codec";
import { decodeValue } from "../definition/values.ts";
import { Recording, type Step } from "../sqlite/recording.ts";
import type { SqliteBackend } from "../sqlite/sqlite-backend.ts";
import { DECLINED, encodeJson, type Entry, EntryKind, type Upgrade } from "./entries.ts";
import type { MethodRunner, Outcome } from "./method-runner.ts";
import type { Progress } from "./progress.ts";

/** What one write or upgrade did on the leader. It applies only directly after the effects whose seed is `after`. */
type Effects = readonly [
  after: string | null,
  seed: string,
  timestampMs: number,
  result: string,
  texts: readonly string[],
  steps: readonly Step[],
  upgrade?: Upgrade,
];

/** A write with its input, or an upgrade. */
export interface Work {
  readonly name: string;
  readonly upgrade?: Upgrade;
  readonly run?: (state: unknown, now: number) => unknown;
}

/** The outcome of `Work` on the leader, and its entry. */
export interface Prepared {
  readonly outcome: Outcome;
  readonly seed: string;
  readonly payload: Buffer;
}

/** The entry of a call whose result the session already has. It follows nothing, so it is declined if it is ever applied. */
export const NO_EFFECTS: Buffer = encodeJson([null]);

/** A part, and the entry that follows the parts, start with this byte and a line of `seed number`. */
const PART_MARK = "#";

/** Splits large effects into parts, and the payload that stands for them. */
export function splitEffects(
  { seed, payload }: Prepared,
  partBytes: number,
): { parts: Buffer[]; last: Buffer } {
  const head = (number: number): Buffer => Buffer.from(`${PART_MARK}${seed} ${number}\n`);
  const parts = Array.from({ length: Math.ceil(payload.length / partBytes) }, (_, at) =>
    Buffer.concat([head(at), payload.subarray(at * partBytes, (at + 1) * partBytes)]),
  );
  return { parts, last: head(parts.length) };
}

/** Prepares and applies the entries of a log that has the SQL of writes. Only the leader runs the user's code. */
export class EffectLog {
  readonly #progress: Progress;
  readonly #runner: MethodRunner;
  readonly #backend: SqliteBackend;
  readonly #onDifference = (what: string, cause?: unknown): void =>
    this.#runner.stop(this.#progress.diverged(what, this.#backend.remedy, cause));

  constructor(progress: Progress, runner: MethodRunner, backend: SqliteBackend) {
    this.#progress = progress;
    this.#runner = runner;
    this.#backend = backend;
  }

  /**
   * Lets `batch` run work on the applied state, each after the one before, and then undoes it. `run` throws only for a fault of
   * the machine. Returns false without calling `batch` while entries or a snapshot are being applied.
   */
  prepare(
    timestampMs: number,
    foreignKeys: boolean,
    batch: (run: (work: Work, seed: string) => Prepared) => void,
  ): boolean {
    let after = this.#progress.head;
    const run = ({ name, upgrade, run: write }: Work, seed: string): Prepared => {
      const recording = new Recording();
      const start = { seed, timestampMs };
      this.#backend.record(recording);
      // The method may have caught the error of a recording that is too large.
      const outcome =
        upgrade === undefined
          ? this.#runner.write(name, start, 0, (state) => {
              const result = write?.(state, timestampMs);
              recording.checkSize();
              return result;
            })
          : this.#runner.migrate(upgrade.enables, start, 0, () => recording.checkSize());
      const { texts, steps } = outcome.failure === null ? recording : { texts: [], steps: [] };
      const effects = [after, seed, timestampMs, outcome.result, texts, steps] as const;
      after = seed;
      return {
        outcome,
        seed,
        payload: encodeJson(upgrade === undefined ? effects : [...effects, upgrade]),
      };
    };
    return this.#backend.tryOut(() => batch(run), foreignKeys);
  }

  /** Runs no code of the service. Whether an entry is declined depends only on the log. */
  apply({ bizType, buf, start, end, index }: Entry): Buffer {
    const hasEffects = bizType === EntryKind.effects || bizType === EntryKind.migration;
    if (!hasEffects && bizType !== EntryKind.part) {
      return DECLINED;
    }
    if (buf[start] !== PART_MARK.codePointAt(0)) {
      return this.#applyEffects(buf, start, end, index);
    }
    const lineEnd = buf.indexOf("\n", start);
    const [seed = "", number] = buf.toString("latin1", start + 1, lineEnd).split(" ");
    if (!hasEffects) {
      this.#backend.parts.add(seed, Number(number), buf.subarray(lineEnd + 1, end));
      return DECLINED;
    }
    const whole = this.#backend.parts.join(seed, Number(number));
    const result = whole === null ? DECLINED : this.#applyEffects(whole, 0, whole.length, index);
    this.#backend.parts.clear();
    return result;
  }

  #applyEffects(buf: Buffer, start: number, end: number, index: number): Buffer {
    const progress = this.#progress;
    const effects = decodeValue(buf, start, end);
    // A migration that was tried before the switch to effects is no array.
    if (!Array.isArray(effects) || effects[0] !== progress.head) {
      return DECLINED;
    }
    const [, seed, timestampMs, result, texts, steps, upgrade] = effects as unknown as Effects;
    if (upgrade?.foreignKeys === false) {
      this.#backend.suspendForeignKeys();
    }
    this.#backend.replay(
      { seed, timestampMs },
      texts,
      steps,
      upgrade !== undefined,
      this.#onDifference,
    );
    progress.checksum = crc32(buf, start, end, progress.checksum);
    progress.head = seed;
    progress.index = index;
    if (upgrade !== undefined) {
      progress.enable(upgrade.enables);
    }
    return Buffer.from(result);
  }
}
