// Sessions store these outcomes; see docs/internals/log-format.md.
import { ServiceError, Status } from "@dt/rpc";
import { RAW } from "@dt/rpc/internal";
import { messageOf } from "@dt/codec/internal";
import { RaftError } from "../../errors.ts";
import { discountWrite } from "../../node/promises/handler-writes.ts";

const THROWN = "!";
const CRC_BYTES = 4;

type Rejection = [status: ServiceError["status"], code: string, message: string, detail: string];

/** The result of `apply` as JSON, or what it threw. */
export interface Outcome {
  readonly text: string;
  /** The CRC-32 of the command. */
  readonly commandCrc: number;
  /** An unexpected error. Its message may differ between replicas, so it is neither stored nor enumerable. */
  readonly cause?: unknown;
}

/** The outcome of an entry that has changed nothing, because it was prepared on another state. */
export const DECLINED: Outcome = { text: "declined", commandCrc: 0 };

export function outcomeOfThrown(thrown: unknown, commandCrc: number): Outcome {
  let cause = thrown;
  try {
    if (thrown instanceof ServiceError) {
      const { status, code, message, detail } = thrown;
      const encoded = Buffer.from(detail?.codec.encode(detail.message).finish() ?? []).toString(
        "base64",
      );
      return {
        text: THROWN + JSON.stringify([status, code, message, encoded] satisfies Rejection),
        commandCrc,
      };
    }
  } catch (error) {
    cause = error;
  }
  return withCause({ text: THROWN, commandCrc }, cause);
}

export function withCause({ text, commandCrc }: Outcome, cause: unknown): Outcome {
  return Object.defineProperty({ text, commandCrc }, "cause", { value: cause });
}

export function encodeOutcome({ text, commandCrc }: Outcome): Buffer {
  const bytes = Buffer.allocUnsafe(CRC_BYTES + Buffer.byteLength(text));
  bytes.write(text, bytes.writeUInt32BE(commandCrc));
  return bytes;
}

export function decodeOutcome(bytes: Buffer): Outcome {
  return { text: bytes.toString("utf8", CRC_BYTES), commandCrc: bytes.readUInt32BE() };
}

/** What replicas compare. A new version may reword a rejection. */
export function comparedPart({ text }: Outcome): string {
  return text.startsWith(THROWN) ? THROWN : text;
}

export function commandFailed(cause: unknown, taken: boolean): RaftError {
  const reason = messageOf(cause ?? "an earlier attempt threw");
  return new RaftError({ code: "DT_RAFT_COMMAND_FAILED", reason, taken }, { cause });
}

/** Returns the result, or throws the error. `taken` is true if a command that has thrown keeps its changes. */
export function resultOf({ text, cause }: Outcome, taken: boolean): unknown {
  if (!text.startsWith(THROWN)) {
    return text === "" ? undefined : JSON.parse(text);
  }
  if (text === THROWN) {
    throw commandFailed(cause, taken);
  }
  const [status, code, message, detail] = JSON.parse(text.slice(1)) as Rejection;
  // Only `internal` tells the client that its call has changed something.
  const rejection = new ServiceError(discountWrite() ? Status.internal : status, code, message);
  // `createGroupClient` recognizes the rejection by its empty detail.
  throw rejection.with(RAW, Buffer.from(detail, "base64"));
}
