// Hot path: per field of a message. Bench: dt bench load rounds.
// A DataView moves a field in one instruction. A Buffer takes one access and one bounds check for each byte.
import { checkUnsigned } from "@dt/codec/internal";
import { type ByteWriter, joinUint64 } from "@dt/codec";

/** Enough for the fixed and the trailing fields of any message. */
const STAGED_BYTES = 128;
const STAGED = new DataView(new ArrayBuffer(STAGED_BYTES));
/** The start of `STAGED`, by length. */
const PREFIXES = Array.from(
  { length: STAGED_BYTES + 1 },
  (_, length) => new Uint8Array(STAGED.buffer, 0, length),
);

/** Collects big-endian fields, and copies them to a writer in one call. */
class FieldWriter {
  #length = 0;

  /** Starts a message with the common header. Discards the fields of a message that failed to encode. */
  begin(from: number, to: number, term: number, tailBytes: number): void {
    this.#length = 0;
    this.u32(from);
    this.u32(to);
    this.u64(term);
    STAGED.setUint8(8, tailBytes);
  }

  flag(value: boolean): void {
    STAGED.setUint8(this.#length++, value ? 1 : 0);
  }

  u32(value: number): void {
    STAGED.setUint32(this.#length, value);
    this.#length += 4;
  }

  /** Throws DT_CODEC_UINT64_RANGE unless `value` is an integer in 0..2^53-1. */
  u64(value: number): void {
    checkUnsigned(value);
    this.u32(value / 2 ** 32);
    this.u32(value);
  }

  double(value: number): void {
    STAGED.setFloat64(this.#length, value);
    this.#length += 8;
  }

  flushTo(writer: ByteWriter): void {
    writer.bytes(PREFIXES[this.#length] as Uint8Array);
    this.#length = 0;
  }
}

/** Encoding is synchronous, so all messages share one writer. */
export const fields: FieldWriter = new FieldWriter();

let viewed: Buffer | null = null;
let lastView: DataView = STAGED;

/** Returns a view of `buf`. The last one is kept, because the messages of one socket read share a buffer. */
export function viewOf(buf: Buffer): DataView {
  if (buf !== viewed) {
    viewed = buf;
    lastView = new DataView(buf.buffer, buf.byteOffset, buf.length);
  }
  return lastView;
}

/** Throws DT_CODEC_UINT64_RANGE above 2^53-1. */
export function getUint64(view: DataView, at: number): number {
  return joinUint64(view.getUint32(at), view.getUint32(at + 4));
}
