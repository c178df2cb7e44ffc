import { beforeEach, describe, expect, it, vi } from "vitest";
import { HeldGroup } from "../../test/held-group.ts";
import { payload } from "../../test/payload.ts";
import { encodeGrant, encodeRevoke } from "../command/lease.ts";
import { EntryKind, TXN_LEVEL } from "../command/numbers.ts";
import type { Lease } from "../store/leases.ts";
import { toByteKey } from "../store/byte-key.ts";
import { LeaseManager } from "./lease-manager.ts";

const ID = 7n;
const TTL_MS = 10_000;
const LONG_MS = 600_000;

/** A group that leads in `term` (0 means follower) and applies entries at feature level 1. */
class LeadingGroup extends HeldGroup {
  term = 1;
  options = { maxEntryBytes: 2 << 20 };

  status(): { level: number; role: string; term: number } {
    return { level: 1, role: this.term > 0 ? "leader" : "follower", term: this.term };
  }
}

let group: LeadingGroup;
let manager: LeaseManager;
let nowMs: number;

beforeEach(() => {
  group = new LeadingGroup();
  nowMs = 1000;
  manager = new LeaseManager(group, group.stateMachine.tree, EntryKind.lease, () => nowMs);
});

function apply(kind: number, body: Buffer): unknown {
  return group.stateMachine.apply(kind, body, 0, body.length, 1, TXN_LEVEL, group.term);
}

function grant(ttlMs: number = TTL_MS): void {
  expect(apply(EntryKind.lease, payload(encodeGrant, { id: ID, ttlMs }))).toBe(0);
}

function lease(): Lease | null {
  return group.stateMachine.tree.leases.find(ID);
}

/** Advances time with a tick every 500 ms, and completes all pending reads and proposals. */
function pass(ms: number): void {
  for (const endMs = nowMs + ms; nowMs < endMs;) {
    nowMs += Math.min(500, endMs - nowMs);
    manager.look();
    group.confirm();
    group.commitIn(TXN_LEVEL, group.term);
  }
}

/** Advances time until the leader has proposed an expiry, which stays uncommitted. */
function passUntilEnding(): void {
  while (group.heldCount === 0) {
    nowMs += 500;
    manager.look();
    group.confirm();
  }
}

function renew(sinceMs: number = nowMs): readonly number[] | null {
  let response: readonly number[] | null = null;
  manager.renew([ID, 8n], sinceMs, {
    succeed: (remaining) => {
      response = remaining;
    },
    fail: () => {},
  });
  group.commitIn(TXN_LEVEL, group.term);
  return response;
}

describe("a lease", () => {
  it("expires after its TTL without renewal, and not earlier", () => {
    grant();
    pass(TTL_MS);
    expect(lease()).not.toBeNull();
    pass(1000);
    expect(lease()).toBeNull();
  });

  it("expires with many others in entries that fit the group's limit", () => {
    group.options = { maxEntryBytes: 1024 };
    const propose = vi.spyOn(group, "propose");
    for (let id = 1n; id <= 100n; id++) {
      apply(EntryKind.lease, payload(encodeGrant, { id, ttlMs: TTL_MS }));
    }
    pass(TTL_MS + 3000);
    expect([...group.stateMachine.tree.leases.all()]).toEqual([]);
    const sizes = propose.mock.calls.map(([, , start, end]) => end - start);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(1024);
  });

  it("stays alive while it is renewed, counted from each renewal's arrival", () => {
    grant();
    pass(1000);
    for (let i = 0; i < 5; i++) {
      pass(TTL_MS - 2000);
      expect(renew()).toEqual([TTL_MS, 0]);
    }
    const cameMs = nowMs;
    pass(4000);
    renew(cameMs);
    pass(TTL_MS - 4500);
    expect(lease()).not.toBeNull();
    pass(1500);
    expect(lease()).toBeNull();
  });

  it("gets its full TTL from a new leader, which may have missed renewals", () => {
    grant();
    pass(TTL_MS - 1000);
    group.term = 0;
    pass(TTL_MS * 3);
    expect(lease()).not.toBeNull();
    group.term = 5;
    pass(TTL_MS);
    expect(lease()).not.toBeNull();
    pass(1000);
    expect(lease()).toBeNull();
  });

  it("with a long TTL expires across leader changes, based on its checkpoints", () => {
    grant(LONG_MS);
    let passedMs = 0;
    for (; lease() !== null && passedMs < 3 * LONG_MS; passedMs += LONG_MS * 0.7) {
      group.term++;
      pass(LONG_MS * 0.7);
    }
    expect(lease()).toBeNull();
    expect(passedMs).toBeGreaterThan(LONG_MS);
  });

  it("that is renewed after a checkpoint has its full TTL at the next leader", () => {
    grant(LONG_MS);
    pass(LONG_MS * 0.9);
    expect(lease()?.remainingMs).toBeLessThan(LONG_MS / 2);
    expect(renew()).toEqual([LONG_MS, 0]);
    expect(lease()?.remainingMs).toBe(LONG_MS);
    group.term++;
    pass(LONG_MS * 0.9);
    expect(lease()).not.toBeNull();
  });

  it("that is renewed while a checkpoint is in flight has its full TTL at the next leader", () => {
    grant(LONG_MS);
    while (group.heldCount === 0) {
      nowMs += 500;
      manager.look();
      group.confirm();
    }
    expect(renew()).toBeNull();
    group.commitIn(TXN_LEVEL, group.term);
    expect(lease()?.remainingMs).toBe(LONG_MS);
  });

  it("that is renewed while several checkpoints are in flight has its full TTL", () => {
    const other = 9n;
    grant(LONG_MS);
    pass(1000);
    expect(apply(EntryKind.lease, payload(encodeGrant, { id: other, ttlMs: LONG_MS }))).toBe(0);
    while (group.heldCount < 2) {
      nowMs += 500;
      manager.look();
    }
    let hasResponse = false;
    const done = { succeed: () => (hasResponse = true), fail: () => {} };
    manager.renew([other], nowMs, done);
    while (!hasResponse) {
      group.commitIn(TXN_LEVEL, group.term);
    }
    expect(group.stateMachine.tree.leases.find(other)?.remainingMs).toBe(LONG_MS);
  });

  it("expires if it predates the lease manager, as after a restart", () => {
    grant();
    vi.useFakeTimers();
    try {
      const restored = new LeadingGroup(group.stateMachine);
      new LeaseManager(restored, restored.stateMachine.tree, EntryKind.lease);
      for (let passed = 0; passed <= TTL_MS + 1000; passed += 500) {
        vi.advanceTimersByTime(500);
        restored.confirm();
        restored.commitIn(TXN_LEVEL, restored.term);
      }
      expect(lease()).toBeNull();
    } finally {
      vi.useRealTimers();
    }
  });

  it("does not expire while its renewal waits for a long entry", () => {
    grant();
    pass(TTL_MS - 1000);
    manager.extend([ID], nowMs);
    pass(TTL_MS - 1000);
    expect(lease()).not.toBeNull();
  });

  it("does not expire because the leader stalled", () => {
    grant();
    pass(1000);
    nowMs += TTL_MS * 2;
    manager.look();
    expect(group.heldCount).toBe(0);
    expect(renew()).toEqual([TTL_MS, 0]);
    pass(TTL_MS - 1000);
    expect(lease()).not.toBeNull();
  });

  it("is not expired by an entry from a deposed leader", () => {
    grant();
    passUntilEnding();
    group.commitIn(TXN_LEVEL, group.term + 1);
    expect(lease()).not.toBeNull();
  });

  it("that reuses an id is not expired in place of its predecessor", () => {
    grant();
    passUntilEnding();
    expect(apply(EntryKind.lease, payload(encodeRevoke, { id: ID }))).toBe(0);
    grant();
    group.commitIn(TXN_LEVEL, group.term);
    expect(lease()).not.toBeNull();
  });

  it("cannot be renewed once its expiry is proposed", () => {
    grant();
    passUntilEnding();
    let response: readonly number[] = [];
    manager.renew([ID], nowMs, { succeed: (remaining) => void (response = remaining), fail() {} });
    expect(response).toEqual([0]);
  });

  it("deletes its keys, including directory contents, in one revision", () => {
    const { tree } = group.stateMachine;
    grant();
    const value = Buffer.from("v");
    tree.create(toByteKey("z/a"), value, 0, 1, 1, ID);
    tree.makeDirectory(toByteKey("d"), 1, ID);
    tree.create(toByteKey("d/x"), value, 0, 1, 1);
    tree.create(toByteKey("d/y"), value, 0, 1, 1, ID);
    tree.create(toByteKey("left"), value, 0, 1, 1, ID);
    const left = tree.find(toByteKey("left"));
    tree.update(left as never, value, 0, 1, 1);
    const { revision } = tree;
    pass(TTL_MS + 1000);
    expect(tree.revision).toBe(revision + 1);
    expect(["z", "left"].map((key) => tree.find(toByteKey(key)) !== null)).toEqual([true, true]);
    expect(tree.nodeCount).toBe(2);
  });
});
