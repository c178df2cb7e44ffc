import { ProcessClock, SimNetwork, simulateStateMachine } from "@dt/raft/testing";
import { SIM_EPOCH_MS } from "@dt/raft/testing/internal";
import { scheduler } from "@dt/rpc/internal";
import type { EntryCursor } from "@dt/raft";
import { RUN_FACTOR, SEED } from "@dt/test-kit";
import * as fc from "fast-check";
import { expect, it, onTestFinished, vi } from "vitest";
import { EntryKind, TXN_LEVEL } from "../../src/command/numbers.ts";
import { encodeRevision } from "../../src/command/write/put.ts";
import { decodeTxns } from "../../src/command/txn/txn-response.ts";
import { encodeTxns, type Txn } from "../../src/command/txn/txn-request.ts";
import { Rejection } from "../../src/rejection.ts";
import { KvStateMachine, type KvResult } from "../../src/state-machine.ts";
import { toByteKey } from "../../src/store/byte-key.ts";
import { digestNext } from "../../src/store/part-digest.ts";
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
  /** The digests of what readers saw during partly applied entries, with their revisions. */
  readonly seen: (readonly [number, string])[] = [];
  restoresWhilePaused = 0;
  /** The last `applyBatch` of any member left an entry partly applied. */
  hasJustPaused = false;
  /** The virtual time since the start. */
  elapsedMs = 0;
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

/** Node 3 receives nothing during this time, so it needs a snapshot afterwards. */
const CUT_OFF = { fromMs: 1500, toMs: 5000 };

/** Pauses within entries, at points that depend on the index. A slow one stays paused until well after `CUT_OFF`. */
class PausingMachine extends KvStateMachine {
  readonly #appliedLog: AppliedLog;
  readonly #isSlow: boolean;
  /** The entries that have no result yet. */
  #open: (Omit<Applied, "result"> & { readonly index: number })[] = [];
  #idleUntilMs = 0;

  constructor(appliedLog: AppliedLog, isSlow: boolean) {
    super();
    this.#appliedLog = appliedLog;
    this.#isSlow = isSlow;
    appliedLog.last = this;
  }

  override get yieldsTurns(): boolean {
    return true;
  }

  override applyBatch(entries: EntryCursor, results: KvResult[]): void {
    const { tree } = this;
    const { applied, elapsedMs, seen } = this.#appliedLog;
    if (tree.isPaused && elapsedMs < this.#idleUntilMs) {
      this.#appliedLog.hasJustPaused = true;
      return;
    }
    // The simulator replaces `next` for each call, and restores it afterwards.
    const next = entries.next.bind(entries);
    entries.next = () => {
      const isThere = next();
      if (isThere) {
        const { bizType, buf, start, end, index, timestampMs, level, term } = entries;
        const command = `${bizType} ${buf.toString("hex", start, end)}`;
        this.#open.push({ command, index, timestampMs, level, term });
        tree.slice.left = (index * 37) % 160;
      }
      return isThere;
    };
    const before = results.length;
    tree.slice.left = Infinity;
    super.applyBatch(entries, results);
    for (const result of results.slice(before)) {
      const { index, ...entry } = this.#open.shift()!;
      expect(result).toEqual((applied[index] ??= { ...entry, result }).result);
    }
    this.#appliedLog.hasJustPaused = tree.isPaused;
    if (tree.isPaused) {
      this.#idleUntilMs = this.#isSlow ? 2 * CUT_OFF.toMs : elapsedMs + (entries.index % 3) * 10;
      seen.push([tree.revision, digestNext(tree, "", Infinity).digest]);
    }
  }

  override async restoreSnapshot(chunks: AsyncIterable<Buffer>, level?: number): Promise<void> {
    this.#appliedLog.restoresWhilePaused += Number(this.tree.isPaused);
    await super.restoreSnapshot(chunks, level);
    this.#open = [];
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

/** Runs one seed, and checks every result and the final tree against the model. */
async function simulate(seed: number, create: (appliedLog: AppliedLog) => KvStateMachine) {
  const steps = await fc.sample(stepArbitrary, { seed, numRuns: 1000 });
  const written = new Map<string, Step>();
  const appliedLog = new AppliedLog();
  const { restores } = await simulateStateMachine(seed, {
    create: () => create(appliedLog),
    command: (random) => {
      const step = random.pick(steps);
      const { kind, payload: body } = stepEntry(step);
      written.set(`${kind} ${body.toString("hex")}`, step);
      return { bizType: kind, payload: body };
    },
    state: (machine) => machine.digest(),
  });

  const kinds: (string | undefined)[] = [];
  const model = new MapModel();
  for (const applied of appliedLog.applied.filter(Boolean)) {
    const step = written.get(applied.command) as Step;
    if ("write" in step || applied.level >= TXN_LEVEL) {
      check(model, step, applied);
      kinds.push(Object.keys(step)[0]);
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
  return { appliedLog, kinds, restores };
}

/** Applies the entries whole, and returns the tree's digest at each revision. */
function digestsOf({ applied }: AppliedLog): Map<number, string> {
  const machine = new KvStateMachine();
  const { tree } = machine;
  const digests = new Map([[0, digestNext(tree, "", Infinity).digest]]);
  for (const { command, timestampMs, level, term } of applied.filter(Boolean)) {
    const [kind, hex = ""] = command.split(" ");
    const body = Buffer.from(hex, "hex");
    machine.apply(Number(kind), body, 0, body.length, timestampMs, level, term);
    digests.set(tree.revision, digestNext(tree, "", Infinity).digest);
  }
  return digests;
}

it("matches the model across crashes, leader changes and snapshots", async () => {
  let restores = 0;
  const kinds = new Set<string | undefined>();
  for (let seed = 1; seed <= 3; seed++) {
    const run = await simulate(seed, (appliedLog) => new NotedMachine(appliedLog));
    restores += run.restores;
    run.kinds.forEach((kind) => kinds.add(kind));
  }
  expect(restores).toBeGreaterThan(0);
  expect(kinds.size).toBe(4);
});

it("matches the model when faults strike partly applied entries", async () => {
  let current = new AppliedLog();
  // Every entry pauses at the end of its slice, whatever the real time is.
  vi.spyOn(scheduler, "admitUrgent").mockReturnValue(false);
  // The turn that continues an entry takes virtual time, so that other events fall in between.
  vi.spyOn(ProcessClock.prototype, "defer").mockImplementation(function (
    this: ProcessClock,
    callback,
  ) {
    const nowMs = this.nowMs();
    this.setTimer(current.hasJustPaused ? 50 * Math.floor(nowMs / 50 + 1) : nowMs, callback);
    current.hasJustPaused = false;
    current.elapsedMs = this.wallMs() - SIM_EPOCH_MS;
  });
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its network
  const { send } = SimNetwork.prototype;
  vi.spyOn(SimNetwork.prototype, "send").mockImplementation(function (this: SimNetwork, message) {
    if (
      message.to !== 3 ||
      current.elapsedMs < CUT_OFF.fromMs ||
      current.elapsedMs > CUT_OFF.toMs
    ) {
      send.call(this, message);
    }
  });
  onTestFinished(() => void vi.restoreAllMocks());
  let pauses = 0;
  let restoresWhilePaused = 0;
  const firstSeed = SEED;
  const runs = 3 * RUN_FACTOR;
  // About one seed in four installs a snapshot during an entry, so more seeds run until one has.
  for (let run = 0; run < runs + (restoresWhilePaused === 0 ? 30 : 0); run++) {
    let created = 0;
    const { appliedLog } = await simulate(firstSeed + run, (log) => {
      current = log;
      // The simulator creates one unused machine per node first, so the sixth belongs to node 3.
      return new PausingMachine(log, ++created >= 6);
    });
    const digests = digestsOf(appliedLog);
    expect(appliedLog.seen.filter(([at, digest]) => digests.get(at) !== digest)).toEqual([]);
    pauses += appliedLog.seen.length;
    restoresWhilePaused += appliedLog.restoresWhilePaused;
  }
  expect(pauses).toBeGreaterThan(100);
  expect(restoresWhilePaused).toBeGreaterThan(0);
});
