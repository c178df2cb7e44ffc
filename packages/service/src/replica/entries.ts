// The entries of a service's log. docs/internals/service.md gives their formats, which must never change.
import type { EntryCursor } from "@dt/raft";
import { decodeValue } from "../definition/values.ts";

/** The `bizType` of dt's own entries. That of an input is the command of its write, which is at least 32768. */
export const EntryKind = { upgrade: 0, migration: 1, check: 2, effects: 3, part: 4 } as const;

/** The fields of an entry that a replica reads. */
export type Entry = Pick<
  EntryCursor,
  "bizType" | "buf" | "start" | "end" | "index" | "timestampMs"
> & { readonly level?: number; readonly term?: number };

/** The result of an entry that was prepared on another state. It has changed nothing, and no session keeps it. */
export const DECLINED: Buffer = Buffer.from("declined");
export const NO_RESULT: Buffer = Buffer.alloc(0);

/** A result is JSON, or this character and `[code, message, data?]` as JSON. `data` is the text of JSON. */
const FAILURE_MARK = "!";

export function encodeFailure(code: string, message: string, data?: string): string {
  return (
    FAILURE_MARK + JSON.stringify(data === undefined ? [code, message] : [code, message, data])
  );
}

/** Returns the code, the message and the data of a failed entry, or null for a success. */
export function failureOf(result: Buffer): [code: string, message: string, data?: string] | null {
  return result[0] === FAILURE_MARK.codePointAt(0)
    ? (decodeValue(result, 1, result.length) as [string, string])
    : null;
}

export function encodeJson(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** Capabilities that are enabled together, because the migrations among them have succeeded on the leader. */
export interface Upgrade {
  readonly enables: readonly string[];
  /** False turns off foreign key actions for the migrations. */
  readonly foreignKeys: boolean;
}
