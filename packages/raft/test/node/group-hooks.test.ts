import { describe, expect, test } from "vitest";
import type { NodeId } from "../../src/core/message.ts";
import { GroupCluster, Outcome } from "./group-cluster.ts";

/** Records each node's hook calls as `leads 2`, `leads no more` or `applied 7`. */
function listen(cluster: GroupCluster): Map<NodeId, string[]> {
  const events = new Map<NodeId, string[]>();
  for (const { id } of cluster.nodes) {
    const lines: string[] = [];
    events.set(id, lines);
    cluster.hooksOf.set(id, {
      onLeading: (term) => lines.push(term === null ? "leads no more" : `leads ${term}`),
      onApplied: (index) => lines.push(`applied ${index}`),
    });
  }
  return events;
}

describe("the hooks of a group", () => {
  test("report each leadership once the state is current, and report its end", async () => {
    const cluster = new GroupCluster(3);
    const events = listen(cluster);
    await cluster.start();
    const first = await cluster.leader();
    const { term } = first.group.status();
    const writes = ["a", "b", "c"].map((text) => cluster.propose(first.group, text));
    await cluster.runUntil("the writes", () => writes.every(({ text }) => text !== "waits"));
    expect(events.get(first.id)).toEqual(["applied 1", `leads ${term}`, "applied 4"]);
    cluster.isolate(first.id);
    const second = await cluster.runUntilOther(first.id);
    await cluster.runUntil("the end", () => events.get(first.id)?.at(-1) === "leads no more");
    const later = second.group.status().term;
    expect(events.get(second.id)?.slice(-2)).toEqual(["applied 5", `leads ${later}`]);
    const others = cluster.nodes.filter(({ id }) => id !== first.id && id !== second.id);
    expect(events.get(others[0]?.id ?? 0)?.some((line) => line.startsWith("leads"))).toBe(false);
    await cluster.stop(second.id);
    expect(events.get(second.id)?.at(-1)).toBe("leads no more");
  });

  test("report leadership after a restart only when the whole log is applied", async () => {
    const cluster = new GroupCluster(1);
    await cluster.start();
    const { group } = await cluster.leader();
    // More than one log read returns.
    const texts = Array.from({ length: 12 }, (_, i) => String(i).padEnd(300_000));
    const writes = texts.map((text) => cluster.propose(group, text));
    await cluster.runUntil("the writes", () => writes.every(({ text }) => text !== "waits"));
    await cluster.stop(1);
    const applied: number[] = [];
    cluster.hooksOf.set(1, {
      onLeading: () => applied.push(cluster.node(1).machine.items.length),
    });
    await cluster.start();
    await cluster.runUntil("a leader", () => applied.length > 0);
    expect(applied).toEqual([texts.length]);
  });

  test("can propose and close the group, and report the end of leadership once", async () => {
    const cluster = new GroupCluster(1);
    const outcome = new Outcome();
    const events: (number | null)[] = [];
    cluster.hooksOf.set(1, {
      onLeading: (term) => {
        events.push(term);
        if (term !== null) {
          cluster.node(1).group?.propose(1, Buffer.from("first"), 0, 5, outcome);
        }
      },
      onApplied: () => {
        if (outcome.text === "result 1") {
          void cluster.node(1).group?.close();
        }
      },
    });
    await cluster.start();
    await cluster.runUntil("the end", () => events.length === 2);
    await cluster.node(1).group?.close();
    expect([outcome.text, events[1]]).toEqual(["result 1", null]);
    expect(cluster.node(1).group?.stopped?.code).toBe("DT_RAFT_GROUP_STOPPED");
  });

  test("can throw without stopping the group", async () => {
    const cluster = new GroupCluster(1);
    cluster.hooksOf.set(1, {
      onLeading: () => {
        throw new Error("an application bug");
      },
      onApplied: () => Promise.reject(new Error("another one")) as unknown as void,
    });
    await cluster.start();
    const { group } = await cluster.leader();
    const write = cluster.propose(group, "a");
    await cluster.runUntil("the write", () => write.text !== "waits");
    expect([write.text, group.stopped]).toEqual(["result 1", null]);
  });
});

test("reject `close` with an error that `onFailed` throws during a turn, without crashing the process", async () => {
  const cluster = new GroupCluster(1);
  let closed: Promise<unknown> = Promise.resolve("not closed");
  const hooks = {
    onApplied: undefined,
    onFailed: (): void => {
      closed = group.close().catch((error: unknown) => error);
      throw new Error("an application bug");
    },
  };
  cluster.hooksOf.set(1, hooks);
  await cluster.start();
  const { group, log } = await cluster.leader();
  log.write = () => {
    throw new Error("a fault of the log");
  };
  cluster.propose(group, "a");
  await cluster.run(100);
  expect(group.stopped?.code).toBe("DT_RAFT_INTERNAL");
  expect(await closed).toBeInstanceOf(AggregateError);
});
