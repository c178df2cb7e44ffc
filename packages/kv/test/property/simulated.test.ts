import { simulateStateMachine } from "@dt/raft/testing";
import type { EntryCursor } from "@dt/raft";
import fc from "fast-check";
import { expect, it } from "vitest";
import { EntryKind, TXN_LEVEL } from "../../src/command/numbers.ts";
import { encodeRevision } from "../../src/command/write/put.ts";
import { decodeTxns } from "../../src/command/txn/txn-response.ts";
import { encodeTxns, type Txn } from "../../src/command/txn/txn-request.ts";
import { Rejection } from "../../src/rejection.ts";
import { KvStateMachine, type KvResult } from "../../src/state-machine.ts";
import { toByteKey } from "../../src/store/byte-key.ts";
import { payload } from "../payload.ts";
import {
  entryOf,
  leaseEntryOf,
  leaseWriteArbitrary,
  writeArbitrary,
  type Entry,
  type LeaseWrite,
  type Write,
} from "./commands.ts";
import { describeNode } from "./history-model.ts";
import { MapModel } from "./map-model.ts";
import { applyTxn, writesTwice } from "./txn-model.ts";
import { txnArbitrary } from "./txns.ts";

interface Applied {
  readonly command: string;
  readonly timestampMs: number;
  readonly level: number;
  readonly term: number;
  readonly result: KvResult;
}

/** The entries applied by any member, by index. */
class AppliedLog {
  readonly applied: Applied[] = [];
  last: KvStateMachine | null = null;
}

class NotedMachine extends KvStateMachine {
  readonly #appliedLog: AppliedLog;
  #entries: EntryCursor | null = null;

  constructor(appliedLog: AppliedLog) {
    super();
    this.#appliedLog = appliedLog;
    appliedLog.last = this;
  }

  override applyBatch(entries: EntryCursor, results: KvResult[]): void {
    this.#entries = entries;
    super.applyBatch(entries, results);
  }

  override apply(...entry: Parameters<KvStateMachine["apply"]>): KvResult {
    const [kind, buf, start, end, timestampMs, level = 0, term = 0] = entry;
    const command = `${kind} ${buf.toString("hex", start, end)}`;
    const result = super.apply(...entry);
    this.#appliedLog.applied[this.#entries?.index ?? 0] = {
      command,
      timestampMs,
      level,
      term,
      result,
    };
    return result;
  }
}

type Step =
  | { readonly write: Write }
  | { readonly lease: LeaseWrite }
  | { readonly txn: Txn }
  | { readonly floor: number };

const stepArbitrary: fc.Arbitrary<Step> = fc.oneof(
  { weight: 4, arbitrary: writeArbitrary.map((write) => ({ write })) },
  { weight: 3, arbitrary: txnArbitrary.map((txn) => ({ txn })) },
  leaseWriteArbitrary.map((lease) => ({ lease })),
  fc.record({ floor: fc.nat({ max: 1000 }) }),
);

function stepEntry(step: Step): Entry {
  if ("write" in step) {
    return entryOf(step.write);
  }
  if ("lease" in step) {
    return leaseEntryOf(step.lease);
  }
  return "txn" in step
    ? { kind: EntryKind.txn, payload: payload(encodeTxns, [step.txn]) }
    : { kind: EntryKind.compact, payload: payload(encodeRevision, step.floor) };
}

/** Applies a step to the model and checks the store's result. */
function check(model: MapModel, step: Step, { result, term, timestampMs }: Applied): void {
  if ("write" in step) {
    expect(result).toEqual(model.apply(step.write, timestampMs));
  } else if ("lease" in step) {
    expect(result).toBe(model.lease(step.lease, term));
  } else if ("txn" in step) {
    if (writesTwice(step.txn)) {
      expect(result).toBe(Rejection.keyWrittenTwice);
    } else {
      const response = result as Buffer;
      const expected = [applyTxn(model, step.txn, timestampMs)];
      expect(decodeTxns(response, 0, response.length)).toEqual(expected);
    }
  } else {
    expect(result).toBeLessThanOrEqual(model.revision + 1);
  }
}

it("matches the model across crashes, leader changes and snapshots", async () => {
  let restores = 0;
  const kinds = new Set<string | undefined>();
  for (let seed = 1; seed <= 3; seed++) {
    const steps = fc.sample(stepArbitrary, { seed, numRuns: 1000 });
    const written = new Map<string, Step>();
    const appliedLog = new AppliedLog();
    const report = await simulateStateMachine(seed, {
      create: () => new NotedMachine(appliedLog),
      command: (random) => {
        const step = random.pick(steps);
        const { kind, payload: body } = stepEntry(step);
        written.set(`${kind} ${body.toString("hex")}`, step);
        return { bizType: kind, payload: body };
      },
      state: (machine) => machine.digest(),
    });
    restores += report.restores;

    const model = new MapModel();
    for (const applied of appliedLog.applied.filter(Boolean)) {
      const step = written.get(applied.command) as Step;
      if ("write" in step || applied.level >= TXN_LEVEL) {
        check(model, step, applied);
        kinds.add(Object.keys(step)[0]);
      } else {
        expect(applied.result).toBe(Rejection.unknownCommand);
      }
    }
    const tree = appliedLog.last?.tree;
    expect([tree?.revision, tree?.nodeCount]).toEqual([model.revision, model.nodes.size]);
    for (const [key, expected] of model.nodes) {
      const node = tree?.find(toByteKey(key)) ?? null;
      expect(node === null ? null : describeNode(node)).toEqual(expected);
    }
  }
  expect(restores).toBeGreaterThan(0);
  expect(kinds.size).toBe(4);
});
