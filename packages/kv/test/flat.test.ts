import * as fc from "fast-check";
import { expect, it } from "vitest";
import { encodeGrant } from "../src/command/lease.ts";
import { EntryKind, TXN_LEVEL } from "../src/command/numbers.ts";
import { decodeTxns } from "../src/command/txn/txn-response.ts";
import { encodeTxns, type Txn } from "../src/command/txn/txn-request.ts";
import { Rejection } from "../src/rejection.ts";
import { KvStateMachine } from "../src/state-machine.ts";
import { FLAT_KEYS } from "../src/store/key-rules.ts";
import { MAX_NODES, Tree } from "../src/store/tree.ts";
import { complete } from "../src/store/work.ts";
import { payload } from "./payload.ts";

// A slash has no special meaning here.
const NAMES = ["a", "/a", "a/", "a//b", "a/b", "a-b", "//", "\0", "ä"];
const name = fc.constantFrom(...NAMES);

function flatMachine(): KvStateMachine {
  return new KvStateMachine(new Tree(MAX_NODES, FLAT_KEYS));
}

function carryOut(machine: KvStateMachine, txn: Txn): ReturnType<typeof decodeTxns>[number] {
  const body = payload(encodeTxns, [txn]);
  const response = machine.apply(EntryKind.txn, body, 0, body.length, 1, TXN_LEVEL) as Buffer;
  const [result] = decodeTxns(response, 0, response.length);
  if (result === undefined) {
    throw new Error("no response");
  }
  return result;
}

function listed(machine: KvStateMachine, from = "", to = ""): string[] {
  const result = carryOut(machine, { success: [{ op: "list", range: { from, to } }] });
  const [list] = result.isOk ? result.results : [];
  return list?.op === "list" ? list.entries.map(({ key }) => key) : [];
}

async function copyOf(machine: KvStateMachine): Promise<KvStateMachine> {
  const source = machine.takeSnapshot(TXN_LEVEL);
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let part = source.next(50); part !== null; part = source.next(50)) {
      yield Buffer.from(part);
    }
    source.close();
  }
  const copy = flatMachine();
  await copy.restoreSnapshot(chunks(), TXN_LEVEL);
  return copy;
}

it("a flat store accepts any bytes as a key, sorts by bytes and keeps the same history", async () => {
  const step = fc.record({ key: name, isDelete: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), name, name, async (steps, from, to) => {
      const machine = flatMachine();
      const states: string[][] = [[]];
      const keys = new Set<string>();
      for (const { key, isDelete } of steps) {
        const wasThere = keys.has(key);
        carryOut(machine, {
          success: [isDelete ? { op: "delete", key } : { op: "put", key, value: key }],
        });
        if (isDelete) {
          keys.delete(key);
        } else {
          keys.add(key);
        }
        if (!isDelete || wasThere) {
          states.push([...keys].toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b))));
        }
      }
      const copy = await copyOf(machine);
      expect(copy.digest()).toBe(machine.digest());
      const last = states.at(-1) ?? [];
      expect(listed(copy)).toEqual(last);
      const isIn = (key: string): boolean =>
        Buffer.compare(Buffer.from(key), Buffer.from(from)) >= 0 &&
        Buffer.compare(Buffer.from(key), Buffer.from(to)) < 0;
      expect(listed(copy, from, to)).toEqual(last.filter(isIn));
      for (const [revision, state] of states.entries()) {
        const reader = copy.tree.at(revision);
        const found = NAMES.filter(
          (key) => reader?.find(Buffer.from(key).toString("latin1") as never) !== null,
        );
        expect(new Set(found)).toEqual(new Set(state));
      }
    }),
    { numRuns: 200 },
  );
});

it("flat keys can have leases and need not be UTF-8", () => {
  const machine = flatMachine();
  const grant = payload(encodeGrant, { id: 5n, ttlMs: 1000 });
  machine.apply(EntryKind.lease, grant, 0, grant.length, 1, TXN_LEVEL);
  const body = payload(encodeTxns, [
    { success: [{ op: "put", key: "k?", value: "v", lease: 5n }] },
  ]);
  body[body.indexOf("?")] = 0xff;
  machine.apply(EntryKind.txn, body, 0, body.length, 1, TXN_LEVEL);
  expect(machine.tree.find("k\u00ff" as never)).toMatchObject({ createRevision: 1 });
  const lease = machine.tree.leases.find(5n);
  expect(lease !== null && complete(machine.tree.endLease(lease, 2), machine.tree.slice)).toBe(2);
  expect(machine.tree.nodeCount).toBe(0);
});

it("a flat store has no directories and rejects directory entries", () => {
  const machine = flatMachine();
  const body = payload(encodeTxns, [{ success: [{ op: "mkdir", key: "a" }] }]);
  expect(machine.apply(EntryKind.txn, body, 0, body.length, 1, TXN_LEVEL)).toBe(
    Rejection.notDirectory,
  );
  expect(machine.accepts(EntryKind.txn, TXN_LEVEL)).toBe(true);
  expect(machine.accepts(EntryKind.put, TXN_LEVEL)).toBe(false);
});
