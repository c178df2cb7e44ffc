import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { EnvelopeFault } from "../snapshots/envelope.ts";
import { SESSION_LIMITS, Admission, SessionTable, type SessionLimits } from "./session-table.ts";

const LIMITS: SessionLimits = {
  maxSessions: 3,
  window: 4,
  maxResultBytes: 400,
  resultOverheadBytes: 64,
  expiryMs: 1000,
  maxStepMs: 400,
};

const secretOf = (session: number): bigint => 0xfedc_ba98_0000_0000n + BigInt(session);
const call = (session: number, sequence: number, answered = 1) => ({
  session,
  secret: secretOf(session),
  sequence,
  answered,
});

function open(table: SessionTable, session: number, atMs = 0, owner = 1n): void {
  table.open({ secret: secretOf(session), owner }, session, atMs);
}

/** Admits a call and, if it is to be applied, stores a result that identifies it. */
function use(table: SessionTable, session: number, sequence: number, answered = 1, atMs = 0) {
  const id = call(session, sequence, answered);
  const admission = table.admit(id, atMs);
  if (admission === Admission.apply) {
    table.remember(id, Buffer.from(`${session}/${sequence}`));
  }
  return admission;
}

describe("a session", () => {
  test("X1 admits a call once and caches its first result", () => {
    const table = new SessionTable(LIMITS);
    open(table, 7);
    expect(use(table, 7, 1)).toBe(Admission.apply);
    expect(use(table, 7, 1)).toBe(Admission.repeated);
    expect(table.resultOf(call(7, 1))?.toString()).toBe("7/1");
  });

  test("X4 accepts calls in any order within its window and rejects those beyond it", () => {
    const table = new SessionTable(LIMITS);
    open(table, 7);
    expect(use(table, 7, 3)).toBe(Admission.apply);
    expect(use(table, 7, 1)).toBe(Admission.apply);
    expect(use(table, 7, 5)).toBe(Admission.beyondWindow);
    expect(use(table, 7, 2)).toBe(Admission.apply);
    expect(use(table, 7, 5, 4)).toBe(Admission.apply);
  });

  test("drops results that its client has acknowledged and reports such calls", () => {
    const table = new SessionTable(LIMITS);
    open(table, 7);
    use(table, 7, 1);
    use(table, 7, 2);
    use(table, 7, 3, 3);
    expect(table.resultOf(call(7, 2))).toBeNull();
    expect(use(table, 7, 2, 3)).toBe(Admission.answered);
    expect(table.resultBytes).toBe(64 + 3);
  });

  test("X2 expires by the log clock when it is idle for too long", () => {
    const table = new SessionTable(LIMITS);
    open(table, 7, 5000);
    expect(use(table, 7, 1, 1, 6000)).toBe(Admission.apply);
    // A leader with a slow clock does not move the log clock backward.
    expect(use(table, 7, 2, 1, 100)).toBe(Admission.apply);
    open(table, 8, 7001);
    expect(use(table, 7, 1, 1, 7001)).toBe(Admission.expired);
    expect(use(table, 99, 1, 1, 7001)).toBe(Admission.expired);
  });

  test("X2 is evicted in LRU order when the session count or result size exceeds its limit", () => {
    const table = new SessionTable(LIMITS);
    for (const index of [1, 2, 3]) {
      open(table, index);
    }
    use(table, 1, 1);
    open(table, 4);
    expect(table.size).toBe(3);
    expect(use(table, 2, 1)).toBe(Admission.expired);
    expect(use(table, 1, 1)).toBe(Admission.repeated);
    const id = call(4, 1);
    expect(table.admit(id, 0)).toBe(Admission.apply);
    table.remember(id, Buffer.alloc(350));
    // Evicting a session without results would free no space.
    expect([table.holds(call(3, 1)), use(table, 1, 1)]).toEqual([true, Admission.expired]);
    expect(use(table, 4, 1)).toBe(Admission.repeated);
  });
});

test("expires by elapsed time but not by a clock jump at feature level 1", () => {
  const atLevel = (level: number): SessionTable => {
    const table = new SessionTable(LIMITS);
    if (level > 0) {
      table.clock.countSteps(5000);
    }
    open(table, 7, 5000);
    return table;
  };
  const leaps = [5100, 4e12, 4e12 + 50, 5200];
  const ends = [0, 1].map((level) => {
    const table = atLevel(level);
    return leaps.map((atMs, i) => use(table, 7, i + 1, 1, atMs));
  });
  expect(ends).toEqual([
    [Admission.apply, Admission.expired, Admission.expired, Admission.expired],
    [Admission.apply, Admission.apply, Admission.apply, Admission.apply],
  ]);
  const idle = atLevel(1);
  for (const atMs of [5400, 5800, 6100]) {
    idle.clock.passTo(atMs);
  }
  expect(use(idle, 7, 1, 1, 6101)).toBe(Admission.expired);
});

test("a table at feature level 1 behaves identically after a snapshot", () => {
  const table = new SessionTable(LIMITS);
  open(table, 7, 5000);
  table.clock.countSteps(9000);
  const copy = SessionTable.decode(table.encode(), LIMITS);
  for (const each of [table, copy]) {
    each.clock.passTo(20_000);
    each.clock.passTo(20_300);
  }
  expect(copy.encode()).toEqual(table.encode());
  expect(use(copy, 7, 1, 1, 20_500)).toBe(Admission.apply);
});

describe("another client's session", () => {
  test("is rejected like an unknown session and stays unchanged", () => {
    const table = new SessionTable(LIMITS);
    open(table, 7);
    open(table, 8);
    use(table, 7, 1);
    const before = table.encode();
    for (const secret of [0n, secretOf(8), secretOf(7) ^ 1n, secretOf(7) ^ (1n << 63n)]) {
      for (const [sequence, answered] of [
        [1, 1],
        [2, 1],
        [3, 3],
      ] as const) {
        const stolen = { session: 7, secret, sequence, answered };
        expect([table.admit(stolen, 0), table.holds(stolen)]).toEqual([Admission.expired, false]);
      }
    }
    expect(table.encode()).toEqual(before);
    expect(table.holds(call(7, 1))).toBe(true);
    expect([use(table, 7, 1), use(table, 7, 2)]).toEqual([Admission.repeated, Admission.apply]);
  });

  test("stays protected after a snapshot", () => {
    const table = new SessionTable(LIMITS);
    open(table, 7);
    use(table, 7, 1);
    const copy = SessionTable.decode(table.encode(), LIMITS);
    expect(copy.admit({ ...call(7, 1), secret: 1n }, 0)).toBe(Admission.expired);
    expect(copy.admit(call(7, 1), 0)).toBe(Admission.repeated);
  });
});

describe("an owner that keeps opening sessions", () => {
  const HOSTILE = 666n;

  test("evicts its own sessions, even if other owners' sessions are idle", () => {
    const table = new SessionTable(LIMITS);
    open(table, 1, 0, 1n);
    for (let id = 2; id <= 50; id++) {
      open(table, id, 0, HOSTILE);
    }
    const isHeld = (id: number): boolean => table.holds(call(id, 1));
    expect([table.size, isHeld(1), isHeld(48), isHeld(49), isHeld(50)]).toEqual([
      3,
      true,
      false,
      true,
      true,
    ]);
    // A new owner evicts from the owner with the most sessions.
    open(table, 51, 0, 2n);
    expect([isHeld(1), isHeld(49), isHeld(50), isHeld(51)]).toEqual([true, false, true, true]);
  });

  test("loses its own results when the size limit is exceeded", () => {
    const table = new SessionTable(LIMITS);
    open(table, 1, 0, 1n);
    use(table, 1, 1);
    open(table, 2, 0, HOSTILE);
    open(table, 3, 0, HOSTILE);
    for (const session of [2, 3]) {
      const id = call(session, 1);
      table.admit(id, 0);
      table.remember(id, Buffer.alloc(180));
    }
    expect([use(table, 1, 1), use(table, 2, 1), use(table, 3, 1)]).toEqual([
      Admission.repeated,
      Admission.expired,
      Admission.repeated,
    ]);
  });
});

test("a table without secrets decodes with no sessions and keeps the log clock", () => {
  const old = Buffer.alloc(1 + 8 + 4 + 28);
  old.writeUInt8(1, 0);
  old.writeBigUInt64BE(5000n, 1);
  old.writeUInt32BE(1, 9);
  old.writeBigUInt64BE(7n, 13);
  const table = SessionTable.decode(old, LIMITS);
  expect([table.size, use(table, 7, 1)]).toEqual([0, Admission.expired]);
  open(table, 8, 100);
  expect(use(table, 8, 1, 1, 6000)).toBe(Admission.apply);
});

test("X3 a table behaves identically after encoding and decoding, for any history", async () => {
  const step = fc.record({
    isOpening: fc.integer({ min: 0, max: 4 }).map((n) => n === 0),
    owner: fc.integer({ min: 1, max: 3 }),
    session: fc.integer({ min: 1, max: 20 }),
    sequence: fc.integer({ min: 1, max: 8 }),
    answered: fc.integer({ min: 1, max: 6 }),
    afterMs: fc.integer({ min: -50, max: 300 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), fc.nat(60), (steps, copiedAt) => {
      const table = new SessionTable(LIMITS);
      let copy = new SessionTable(LIMITS);
      let nowMs = 1000;
      for (const [
        i,
        { isOpening, owner, session, sequence, answered, afterMs },
      ] of steps.entries()) {
        nowMs += afterMs;
        if (i === copiedAt) {
          copy = SessionTable.decode(table.encode(), LIMITS);
        }
        const run = (each: SessionTable): string => {
          if (isOpening) {
            open(each, i + 1, nowMs, BigInt(owner));
            return "opened";
          }
          return use(each, session, sequence, answered, nowMs);
        };
        expect(run(copy)).toBe(run(table));
        expect(copy.encode()).toEqual(table.encode());
      }
      expect(table.size).toBeLessThanOrEqual(LIMITS.maxSessions);
    }),
    { numRuns: 300 },
  );
});

test("rejects an invalid table encoding", () => {
  const table = new SessionTable();
  open(table, 7);
  use(table, 7, 1);
  const bytes = Buffer.from(table.encode());
  for (const end of [1, 5, bytes.length - 1]) {
    expect(() => SessionTable.decode(bytes.subarray(0, end))).toThrow(EnvelopeFault);
  }
  expect(SessionTable.decode(Buffer.alloc(0)).size).toBe(0);
  expect(SessionTable.decode(bytes, SESSION_LIMITS).encode()).toEqual(bytes);
});
