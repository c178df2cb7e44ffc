import * as fc from "fast-check";
import { expect, it } from "vitest";
import { EntryKind, TXN_LEVEL } from "../../src/command/numbers.ts";
import { decodeTxns } from "../../src/command/txn/txn-response.ts";
import { encodeTxns } from "../../src/command/txn/txn-request.ts";
import { Rejection } from "../../src/rejection.ts";
import { KvStateMachine } from "../../src/state-machine.ts";
import { payload } from "../payload.ts";
import { entryOf, leaseEntryOf, leaseWriteArbitrary, writeArbitrary } from "./commands.ts";
import { describeNode } from "./history-model.ts";
import { MapModel } from "./map-model.ts";
import { applyTxn, writesTwice } from "./txn-model.ts";
import { txnArbitrary } from "./txns.ts";

const START_MS = 1_800_000_000_000;

it("transactions have the same results and effects as in the model", async () => {
  const step = fc.oneof(
    writeArbitrary.map((write) => ({ write })),
    leaseWriteArbitrary.map((lease) => ({ lease })),
    {
      weight: 3,
      arbitrary: fc.array(txnArbitrary, { minLength: 1, maxLength: 3 }).map((txns) => ({ txns })),
    },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const machine = new KvStateMachine();
      const model = new MapModel();
      for (const [i, each] of steps.entries()) {
        const nowMs = START_MS + i;
        if ("write" in each) {
          const { kind, payload: body } = entryOf(each.write);
          machine.apply(kind, body, 0, body.length, nowMs, TXN_LEVEL);
          model.apply(each.write, nowMs);
          continue;
        }
        if ("lease" in each) {
          const { kind, payload: body } = leaseEntryOf(each.lease);
          const result = machine.apply(kind, body, 0, body.length, nowMs, TXN_LEVEL);
          expect(result).toBe(model.lease(each.lease, 0));
          continue;
        }
        const body = payload(encodeTxns, each.txns);
        const before = machine.digest();
        const result = machine.apply(EntryKind.txn, body, 0, body.length, nowMs, TXN_LEVEL);
        if (typeof result === "number") {
          // An invalid transaction rejects its whole batch.
          expect(result).toBe(Rejection.keyWrittenTwice);
          expect(each.txns.some(writesTwice)).toBe(true);
          expect(machine.digest()).toBe(before);
          continue;
        }
        const expected = each.txns.map((txn) => applyTxn(model, txn, nowMs));
        expect(decodeTxns(result as Buffer, 0, (result as Buffer).length)).toEqual(expected);
      }
      expect(machine.tree.revision).toBe(model.revision);
      expect(machine.tree.nodeCount).toBe(model.nodes.size);
      for (const [key, node] of model.nodes) {
        const found = machine.tree.find(Buffer.from(key).toString("latin1") as never);
        expect(found === null ? null : describeNode(found)).toEqual(node);
      }
    }),
    { numRuns: 1000 },
  );
});
