import * as fc from "fast-check";
import { encodeBatchPut } from "../../src/command/write/batch-put.ts";
import { encodeCas, type CasExpectation } from "../../src/command/write/cas.ts";
import { encodeDelete } from "../../src/command/write/delete.ts";
import { encodeGrant, encodeNotes, encodeRevoke, LeaseAction } from "../../src/command/lease.ts";
import { encodeMkdir } from "../../src/command/write/mkdir.ts";
import { EntryKind } from "../../src/command/numbers.ts";
import { encodePut, type PutRequest } from "../../src/command/write/put.ts";
import { payload } from "../payload.ts";

/** One client write. */
export type Write =
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  | { readonly kind: "delete"; readonly key: string; readonly isRecursive: boolean }
  | { readonly kind: "mkdir"; readonly key: string }
  | { readonly kind: "batchPut"; readonly puts: readonly PutRequest[] }
  | {
      readonly kind: "cas";
      readonly key: string;
      readonly expected: CasExpectation;
      readonly value: string;
    };

export const leaseArbitrary: fc.Arbitrary<bigint> = fc.constantFrom(1n, 2n ** 63n);

/** A lease operation by a client, or by a leader that saw this generation of the lease in this term. */
export type LeaseWrite = { readonly id: bigint } & (
  | { readonly kind: "grant" | "revoke" }
  | { readonly kind: "expire" | "note"; readonly generation: number; readonly term: number }
);

export const leaseWriteArbitrary: fc.Arbitrary<LeaseWrite> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constantFrom("grant", "grant", "revoke" as const),
      id: leaseArbitrary,
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constantFrom("expire", "note" as const),
      id: leaseArbitrary,
      generation: fc.integer({ min: 1, max: 4 }),
      term: fc.nat({ max: 2 }),
    }),
  },
);

export function leaseEntryOf(write: LeaseWrite): Entry {
  return { kind: EntryKind.lease, payload: leasePayload(write) };
}

function leasePayload(write: LeaseWrite): Buffer {
  const { id } = write;
  switch (write.kind) {
    case "grant":
      return payload(encodeGrant, { id, ttlMs: 60_000 });
    case "revoke":
      return payload(encodeRevoke, { id });
    default: {
      const { generation, term } = write;
      const notes = [{ id, generation, remainingMs: 30_000 }];
      return payload((writer) => encodeNotes(writer, LeaseAction[write.kind], term, notes), null);
    }
  }
}

export interface Entry {
  readonly kind: number;
  readonly payload: Buffer;
}

// Few names, so that keys collide as values, directories and ancestors.
const name = fc.constantFrom("a", "b", "a-b", "ä", "🙂");
export const keyArbitrary: fc.Arbitrary<string> = fc
  .tuple(fc.boolean(), fc.array(name, { maxLength: 4 }))
  .map(([hasSlash, names]) => (hasSlash ? "/" : "") + names.join("/"));
export const valueArbitrary: fc.Arbitrary<string> = fc.constantFrom(
  "",
  "x",
  "ä",
  "long".repeat(1500),
);
const put = fc.record({ key: keyArbitrary, value: valueArbitrary });

export const writeArbitrary: fc.Arbitrary<Write> = fc.oneof(
  { weight: 4, arbitrary: put.map((each) => ({ kind: "put" as const, ...each })) },
  fc.record({ kind: fc.constant("delete" as const), key: keyArbitrary, isRecursive: fc.boolean() }),
  fc.record({ kind: fc.constant("mkdir" as const), key: keyArbitrary }),
  fc.record({ kind: fc.constant("batchPut" as const), puts: fc.array(put, { maxLength: 5 }) }),
  fc.record({
    kind: fc.constant("cas" as const),
    key: keyArbitrary,
    expected: fc.oneof(
      fc.record({ revision: fc.nat({ max: 20 }) }),
      fc.record({ value: fc.option(valueArbitrary) }),
    ),
    value: valueArbitrary,
  }),
);

export function entryOf(write: Write): Entry {
  switch (write.kind) {
    case "put":
      return { kind: EntryKind.put, payload: payload(encodePut, write) };
    case "delete":
      return { kind: EntryKind.delete, payload: payload(encodeDelete, write) };
    case "mkdir":
      return { kind: EntryKind.mkdir, payload: payload(encodeMkdir, write.key) };
    case "batchPut":
      return { kind: EntryKind.batchPut, payload: payload(encodeBatchPut, write.puts) };
    case "cas":
      return { kind: EntryKind.cas, payload: payload(encodeCas, write) };
  }
}
