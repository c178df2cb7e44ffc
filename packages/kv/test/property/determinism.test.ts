import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodePut } from "../../src/command/write/put.ts";
import { EntryKind } from "../../src/command/numbers.ts";
import { KvStateMachine, type KvResult } from "../../src/state-machine.ts";
import { payload } from "../payload.ts";
import { entryOf, writeArbitrary, type Entry } from "./commands.ts";

function applyAll(stateMachine: KvStateMachine, entries: readonly Entry[]): KvResult[] {
  return entries.map((entry, i) =>
    stateMachine.apply(entry.kind, entry.payload, 0, entry.payload.length, 1000 + i),
  );
}

/** Valid commands, truncated or mutated commands, and random bytes. */
const entryArbitrary: fc.Arbitrary<Entry> = fc.oneof(
  { weight: 5, arbitrary: writeArbitrary.map(entryOf) },
  fc
    .tuple(writeArbitrary.map(entryOf), fc.nat(), fc.nat({ max: 255 }), fc.boolean())
    .map(([entry, at, byte, isCut]) => damage(entry, at, byte, isCut)),
  fc.record({
    kind: fc.nat({ max: 7 }),
    payload: fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)),
  }),
);

function damage(entry: Entry, at: number, byte: number, isCut: boolean): Entry {
  const changed = Buffer.from(entry.payload);
  const location = changed.length === 0 ? 0 : at % changed.length;
  if (isCut) {
    return { kind: entry.kind, payload: changed.subarray(0, location) };
  }
  changed[location] = byte;
  return { kind: entry.kind, payload: changed };
}

describe("two state machines", () => {
  it("return the same results and reach the same state for any entries", async () => {
    await fc.assert(
      fc.property(fc.array(entryArbitrary, { maxLength: 80 }), (entries) => {
        const [one, other] = [new KvStateMachine(), new KvStateMachine()];
        expect(applyAll(one, entries)).toEqual(applyAll(other, entries));
        expect(one.digest()).toBe(other.digest());
      }),
      { numRuns: 300 },
    );
  });

  it("differ in their digest after any difference in what was applied", () => {
    const base = { kind: EntryKind.put, payload: payload(encodePut, { key: "a/b", value: "x" }) };
    const digests = [
      [],
      [base],
      [base, base],
      [{ ...base, payload: payload(encodePut, { key: "a/b", value: "y" }) }],
      [{ ...base, payload: payload(encodePut, { key: "a/c", value: "x" }) }],
      [{ kind: EntryKind.mkdir, payload: Buffer.from("a/b") }],
      [{ kind: EntryKind.mkdir, payload: Buffer.from("a") }, base],
      [
        { kind: EntryKind.mkdir, payload: Buffer.from("a") },
        { kind: EntryKind.delete, payload: Buffer.from("\0a") },
      ],
    ].map((entries) => {
      const stateMachine = new KvStateMachine();
      applyAll(stateMachine, entries);
      return stateMachine.digest();
    });
    expect(new Set(digests).size).toBe(digests.length);
  });

  it("differ in their digest when the entries' timestamps differ", () => {
    const body = payload(encodePut, { key: "a", value: "x" });
    const [one, other] = [new KvStateMachine(), new KvStateMachine()];
    one.apply(EntryKind.put, body, 0, body.length, 1);
    other.apply(EntryKind.put, body, 0, body.length, 2);
    expect(one.digest()).not.toBe(other.digest());
  });
});
