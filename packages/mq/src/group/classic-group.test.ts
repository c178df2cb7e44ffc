import { beforeEach, describe, expect, test } from "vitest";
import {
  ClassicError,
  ClassicGroup,
  type ClassicMember,
  type JoinResponse,
  type SyncResponse,
} from "./classic-group.ts";
import { staticMemberId } from "./member-id.ts";

const SESSION_MS = 10_000;
const REBALANCE_MS = 30_000;
/** Longer than a new group waits for more members. */
const GATHERED_MS = 500;

let nowMs = 0;
/** Callbacks of writes that are not committed yet. */
let stored: (() => void)[] = [];
let failWrite: (isTooLarge: boolean) => void;
let group: ClassicGroup;
let joined: Map<string, JoinResponse>;
let synced: Map<string, SyncResponse>;

beforeEach(() => {
  nowMs = 0;
  stored = [];
  joined = new Map();
  synced = new Map();
  const store = (_: object, then: () => void, fail: typeof failWrite): void => {
    stored.push(then);
    failWrite = fail;
  };
  group = new ClassicGroup({ nowMs: () => nowMs, store }, null);
});

function join(memberId: string, more: Partial<ClassicMember> = {}, isKnown = true): void {
  const member = {
    memberId,
    instanceId: "",
    clientId: memberId,
    clientHost: "",
    sessionTimeoutMs: SESSION_MS,
    rebalanceTimeoutMs: REBALANCE_MS,
    protocols: [["range", memberId]] as const,
    ...more,
  };
  group.join(member, "consumer", isKnown, (response) => joined.set(memberId, response));
}

function sync(memberId: string, shares: readonly (readonly [string, string])[] = []): void {
  const generation = joined.get(memberId)?.generation ?? 0;
  group.sync(memberId, generation, shares, (response) => synced.set(memberId, response));
}

function write(): void {
  stored.splice(0).forEach((then) => then());
}

function heartbeat(memberId: string): ClassicError {
  return group.heartbeat(memberId, joined.get(memberId)?.generation ?? 0);
}

/** Joins the members and completes the assignment. */
function settle(...names: readonly string[]): void {
  names.forEach((name) => join(name));
  nowMs += GATHERED_MS;
  group.tick();
  names.toReversed().forEach((name) =>
    sync(
      name,
      names.map((each) => [each, `for ${each}`]),
    ),
  );
  write();
}

describe("a group", () => {
  test("has one leader, which assigns the partitions", () => {
    settle("a", "b");
    expect(joined.get("a")).toMatchObject({ leaderId: "a", generation: 1 });
    expect(joined.get("a")?.members.map(([id]) => id)).toEqual(["a", "b"]);
    expect(joined.get("b")).toMatchObject({ leaderId: "a", generation: 1, members: [] });
    expect(synced.get("b")).toMatchObject({ error: ClassicError.none, assignment: "for b" });
  });

  test("responds to waiting members when its node loses leadership or they are removed", () => {
    settle("a", "b");
    join("a");
    join("c");
    group.leave("c", "", () => {});
    expect(joined.get("c")?.error).toBe(ClassicError.unknownMember);
    group.end();
    expect(joined.get("a")?.error).toBe(ClassicError.notCoordinator);
    group = new ClassicGroup({ nowMs: () => nowMs, store: () => {} }, null);
    join("a");
    join("b");
    nowMs += GATHERED_MS;
    group.tick();
    sync("b");
    // A member cannot send heartbeats while it waits for the leader, which keeps sending them.
    for (let i = 0; i < 3; i++) {
      nowMs += SESSION_MS - 1;
      expect(heartbeat("a")).toBe(ClassicError.none);
      group.tick();
    }
    expect(group.describe()).toHaveLength(2);
    synced.clear();
    group.end();
    expect(synced.get("b")?.error).toBe(ClassicError.rebalancing);
  });

  test("rebalances for a new member, and responds to it once all members have rejoined", () => {
    settle("a", "b");
    join("c");
    expect(joined.has("c")).toBe(false);
    expect([heartbeat("a"), heartbeat("b")]).toEqual([27, 27]);
    join("a");
    expect(joined.has("c")).toBe(false);
    join("b");
    expect(joined.get("c")).toMatchObject({ error: ClassicError.none, generation: 2 });
    expect(heartbeat("a")).toBe(ClassicError.none);
  });

  test("removes a member that does not rejoin in time", () => {
    settle("a", "b");
    join("c");
    join("a");
    for (let waitedMs = 0; waitedMs < REBALANCE_MS; waitedMs += SESSION_MS / 2) {
      expect(joined.has("c")).toBe(false);
      heartbeat("b");
      nowMs += SESSION_MS / 2;
      group.tick();
    }
    expect(joined.get("c")).toMatchObject({ generation: 2 });
    expect(heartbeat("b")).toBe(ClassicError.unknownMember);
  });

  test("removes a member whose session expires", () => {
    settle("a", "b");
    nowMs += SESSION_MS - 1;
    heartbeat("a");
    nowMs += 2;
    group.tick();
    expect(heartbeat("b")).toBe(ClassicError.unknownMember);
    expect(heartbeat("a")).toBe(ClassicError.rebalancing);
  });

  test("replaces a static member with a new one that has the same instance id", () => {
    join("old", { instanceId: "one" });
    nowMs += GATHERED_MS;
    group.tick();
    sync("old", [["old", "everything"]]);
    write();
    join("new", { instanceId: "one" });
    expect(joined.has("new")).toBe(false);
    write();
    expect(joined.get("new")).toMatchObject({ leaderId: "new" });
    expect(heartbeat("old")).toBe(ClassicError.fencedInstance);
    join("new", { instanceId: "one" });
    expect(heartbeat("old")).toBe(ClassicError.fencedInstance);
    join("old", { instanceId: "one" }, false);
    expect(joined.get("old")?.error).toBe(ClassicError.fencedInstance);
    join("nobody", {}, false);
    expect(joined.get("nobody")?.error).toBe(ClassicError.unknownMember);
  });

  test("fences every earlier holder of an instance id", () => {
    const ids = [1, 2, 3].map(() => staticMemberId("one"));
    ids.forEach((id) => join(id, { instanceId: "one" }));
    expect(heartbeat(ids[0] as string)).toBe(ClassicError.fencedInstance);
    expect(heartbeat(staticMemberId("two"))).toBe(ClassicError.unknownMember);
  });

  test("responds to the last member's leave request after it is committed", () => {
    settle("a");
    let response: ClassicError | null = null;
    group.leave("a", "", (error) => (response = error));
    expect(response).toBeNull();
    write();
    expect(response).toBe(ClassicError.none);
    expect(group.state).toBe("Empty");
    group.leave("a", "", (error) => (response = error));
    expect(response).toBe(ClassicError.unknownMember);
  });
});

describe("rebalances", () => {
  /** A subscription to one topic with a name of one letter. */
  const pod = (topic: string): Partial<ClassicMember> => ({
    instanceId: "pod",
    protocols: [["range", btoa(`\0\0\0\0\0\u0001\0\u0001${topic}`)]],
    sessionTimeoutMs: 10 * REBALANCE_MS,
  });

  beforeEach(() => {
    join("a");
    join("old", pod("t"));
    settle("a", "b");
  });

  test("do not start when a follower rejoins unchanged, or a static member restarts", () => {
    joined.delete("b");
    join("b");
    join("new", pod("t"));
    write();
    expect(["a", "b", "new", "old"].map(heartbeat)).toEqual([0, 0, 0, 82]);
  });

  test.each([
    ["a follower's metadata changes", () => join("b", { protocols: [["range", "other"]] })],
    ["a static member restarts with other topics", () => join("new", pod("u"))],
  ])("start when %s", (_, change) => {
    change();
    expect(heartbeat("a")).toBe(ClassicError.rebalancing);
  });

  test("include a restarted member that could not be stored", () => {
    join("new", pod("t"));
    failWrite(false);
    join("a");
    join("b");
    expect(joined.get("new")).toMatchObject({ error: 0, generation: 2 });
  });

  test("keep an absent static member until its session expires", () => {
    join("a");
    nowMs += REBALANCE_MS;
    group.tick();
    expect(joined.get("a")?.members.map(([id]) => id)).toEqual(["a", "old"]);
  });

  test("select the protocol that most members prefer", () => {
    const protocols = [
      ["sticky", ""],
      ["range", ""],
    ] as const;
    join("a", { protocols: protocols.toReversed() });
    join("b", { protocols });
    join("old", { ...pod("t"), protocols });
    expect(joined.get("a")?.protocol).toBe("sticky");
  });

  test("remove a leader that sends heartbeats but no assignment", () => {
    ["a", "b", "old"].forEach((id) => join(id));
    sync("b");
    nowMs += REBALANCE_MS + 1;
    ["a", "old"].forEach(heartbeat);
    group.tick();
    expect(["a", "b"].map(heartbeat)).toEqual([25, 27]);
  });
});

describe("limits", () => {
  test.each([
    [true, ClassicError.groupTooLarge],
    [false, ClassicError.rebalancing],
  ])(
    "responds to every sync when the generation cannot be stored (too large: %s)",
    (isTooLarge, error) => {
      join("a");
      join("b");
      nowMs += GATHERED_MS;
      group.tick();
      sync("b");
      sync("a");
      failWrite(isTooLarge);
      expect([...synced.values()]).toMatchObject([{ error }, { error }]);
    },
  );

  test("rejects a member whose metadata would not fit into the leader's response", () => {
    const protocols = [["range", "x".repeat(7 << 20)]] as const;
    join("a", { protocols });
    join("a", { protocols });
    join("b", { protocols });
    expect(joined.get("b")?.error).toBe(ClassicError.groupTooLarge);
    expect(group.describe()).toHaveLength(1);
  });
});
