// Hot path: per statement. Bench: apps/bench service.
import { Rejection, TOO_LARGE } from "../errors.ts";
import type { SqlValue } from "./database.ts";

const MAX_BYTES = 64 << 20;
const SEGMENT_BYTES = 256 << 10;
/** About what the numbers and the punctuation of a step or a value take. */
const ITEM_BYTES = 8;

/** In place of a row count. A statement that failed may have kept rows, as with `OR FAIL`, so it is logged and must fail again. */
export const FAILS = -1;
/** In place of a row count: a script or a change of the schema, which only has to succeed. */
export const SUCCEEDS = -2;
/** In place of a row count, from `EXACT_LEVEL`: a script of dt, which may set pragmas and write `sqlite_schema`. */
export const PRIVILEGED = -3;

/** JSON has no large integer, infinite real or blob. */
type Stored = string | number | boolean | null | readonly [type: "i" | "r" | "b", text: string];

/** One changing statement: the position of its text, the random values drawn before it, the rows that it changed, and its values. */
export type Step = readonly [text: number, draws: number, changes: number, ...values: Stored[]];

export type Segment = readonly [texts: readonly string[], steps: readonly Step[]];

interface SegmentSink {
  add(segment: Segment): void;
}

/** Collects the changing statements of one write or upgrade. */
export class Recording {
  readonly texts: string[] = [];
  readonly steps: Step[] = [];
  /** The steps and their changed rows so far, including those of earlier segments. */
  stepCount = 0;
  rowCount = 0;
  #positions: Map<string, number> | null = null;
  #bytes = 0;
  readonly #sink: SegmentSink | undefined;

  /** With a sink, the size has no limit, and `texts` and `steps` hold only the last segment. */
  constructor(sink?: SegmentSink) {
    this.#sink = sink;
  }

  add(text: string, draws: number, changes: number, values: readonly SqlValue[]): void {
    const step: [number, number, number, ...Stored[]] = [this.#positionOf(text), draws, changes];
    for (const value of values) {
      const stored = store(value);
      const content = typeof stored === "object" ? stored?.[1] : stored;
      this.#bytes += ITEM_BYTES + (typeof content === "string" ? content.length : 0);
      step.push(stored);
    }
    this.#bytes += ITEM_BYTES;
    this.steps.push(step);
    this.stepCount++;
    this.rowCount += Math.max(changes, 0);
  }

  /** Moves a full segment to the sink. Without one, throws DT_SERVICE_TOO_LARGE. */
  checkSize(): void {
    if (this.#sink !== undefined && this.#bytes > SEGMENT_BYTES) {
      this.flush();
    } else if (this.#bytes > MAX_BYTES) {
      const message =
        "the statements and their values exceed 64 MiB; split the work, or do it in one statement";
      throw new Rejection(TOO_LARGE, message);
    }
  }

  flush(): void {
    this.#sink?.add([this.texts, this.steps]);
    this.texts.length = this.steps.length = this.#bytes = 0;
    this.#positions = null;
  }

  #positionOf(text: string): number {
    // Most writes have one statement.
    if (this.texts.length > 0) {
      this.#positions ??= new Map([[this.texts[0] as string, 0]]);
    }
    const known = this.#positions?.get(text);
    if (known !== undefined) {
      return known;
    }
    this.#bytes += text.length;
    this.#positions?.set(text, this.texts.length);
    return this.texts.push(text) - 1;
  }
}

function store(value: SqlValue): Stored {
  if (typeof value === "bigint") {
    return Number.isSafeInteger(Number(value)) ? Number(value) : ["i", String(value)];
  }
  if (typeof value === "number" && !Number.isFinite(value)) {
    return ["r", String(value)];
  }
  return value instanceof Uint8Array
    ? ["b", Buffer.from(value).toString("base64")]
    : (value ?? null);
}

export function restore(value: Stored): SqlValue {
  if (typeof value !== "object" || value === null) {
    return value;
  }
  const [type, text] = value;
  if (type === "b") {
    return Buffer.from(text, "base64");
  }
  return type === "i" ? BigInt(text) : Number(text);
}
