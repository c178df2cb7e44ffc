// Hot path: per put of a busy client. Bench: dt bench kv.
import type { ByteReader, ByteWriter } from "@dt/codec";
import { rejectionFromWire, type Rejection } from "../../rejection.ts";
import type { PutBatch } from "./batch-put.ts";
import { decodeReply } from "../reply.ts";

/*
 * The request body is a batch of puts, and each put is checked as if it had been sent separately.
 * An empty batch probes whether the group supports joined puts.
 */

/** The largest request that this package's client sends. */
export const MAX_JOINED_BYTES: number = 100 << 10;

export function encodeJoinedPuts(
  writer: ByteWriter,
  { batch }: { readonly batch: PutBatch },
): void {
  batch.writeTo(writer);
}

export interface RejectedPut {
  readonly rejection: Rejection;
  /** Empty if the default reason for the rejection applies. */
  readonly reason: string;
}

/** The revision of a put, or its rejection. */
export type JoinedOutcome = number | RejectedPut;

/**
 * `u16 count`, then per put `u8 0 · u64 revision`, or
 * `u8 negated rejection · varint length · reason`. A numeric outcome may be a Rejection.
 */
export function encodeJoinedReply(writer: ByteWriter, outcomes: readonly JoinedOutcome[]): void {
  writer.u16(outcomes.length);
  for (const outcome of outcomes) {
    if (typeof outcome !== "number") {
      writer.u8(-outcome.rejection);
      writer.lenUtf8(outcome.reason);
    } else if (outcome < 0) {
      writer.u8(-outcome);
      writer.lenUtf8("");
    } else {
      writer.u8(0);
      writer.u64(outcome);
    }
  }
}

export function decodeJoinedReply(
  body: Buffer,
  start: number,
  end: number,
): readonly JoinedOutcome[] {
  return decodeReply(body, start, end, readOutcomes);
}

function readOutcomes(reader: ByteReader): readonly JoinedOutcome[] {
  const outcomes: JoinedOutcome[] = [];
  for (let left = reader.u16(); left > 0; left--) {
    const negated = reader.u8();
    outcomes.push(
      negated === 0
        ? reader.u64()
        : { rejection: rejectionFromWire(negated), reason: reader.utf8(reader.varint()) },
    );
  }
  return outcomes;
}
