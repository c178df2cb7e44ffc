import { expect, test } from "vitest";
import { type Append, MessageKind } from "../../src/core/message.ts";
import { singleEntry } from "../../src/entry/batch-builder.ts";
import type { EntryBatch } from "../../src/entry/entry-batch.ts";
import { EntryType } from "../../src/entry/record.ts";
import { GroupCluster, Outcome } from "./group-cluster.ts";

/** A stalled process receives appends from two leaders in one turn, and their entries replace its proposals. */
test("a write does not get the result of the entry that replaced it in the same turn", async () => {
  const cluster = new GroupCluster(3);
  cluster.onWay = (message) => (message.kind === MessageKind.append ? null : message);
  await cluster.start();
  const leads = () => cluster.nodes.find(({ group }) => group?.status().role === "leader");
  await cluster.runUntil("a leader", () => leads() !== undefined);
  const { id, group, machine } = leads()!;
  const { term, lastIndex } = group!.status();
  expect(lastIndex).toBe(1);
  const mine = cluster.propose(group!, "mine");
  await cluster.run(50);
  expect(mine.text).toBe("waits");

  const opening = entry(EntryType.noop, "", 1, term + 1, 0);
  const theirs = entry(EntryType.normal, "theirs", 2, term + 1, opening.chain);
  const [next, last] = [1, 2, 3].filter((each) => each !== id) as [number, number];
  group!.onMessage(append(next, id, term + 1, 0, 0, [opening, theirs], 0));
  group!.onMessage(append(last, id, term + 2, 2, term + 1, [], 2));
  await cluster.run(50);
  expect(machine.items).toEqual(["theirs"]);
  expect(mine.text).toBe("DT_RAFT_LEADERSHIP_LOST");
});

/** The next leader lacks the first write and immediately transfers leadership back to this node. */
test("a write with onlyInTerm is not appended in a later term after its predecessor was replaced", async () => {
  const cluster = new GroupCluster(3);
  await cluster.start();
  const { id, group, machine } = await cluster.leader();
  const { term, lastIndex } = group.status();
  const [next] = [1, 2, 3].filter((each) => each !== id) as [number];
  let chain = 0;
  cluster.onWay = (message) => {
    if (message.kind !== MessageKind.append || message.term !== term) {
      return message;
    }
    chain = message.batches[0]?.prevChain ?? chain;
    return null;
  };
  const propose = (text: string, onlyInTerm?: number): Outcome => {
    const outcome = Object.assign(new Outcome(), { onlyInTerm });
    group.propose(1, Buffer.from(text), 0, text.length, outcome);
    return outcome;
  };
  const first = propose("first", term);
  await cluster.run(20);
  expect(group.status().lastIndex).toBe(lastIndex + 1);
  group.transferLeadership(next).catch(() => 0);
  await cluster.run(20);
  const second = propose("second", term);
  await cluster.run(20);

  const opening = entry(EntryType.noop, "", lastIndex + 1, term + 1, chain);
  group.onMessage(append(next, id, term + 1, lastIndex, term, [opening], 0));
  group.onMessage({ kind: MessageKind.timeoutNow, from: next, to: id, term: term + 1 });
  const leadsAgain = (): boolean => group.status().term > term && group.canReadNow();
  await cluster.runUntil("it leads again", leadsAgain);
  expect(group.status().term).toBe(term + 2);
  expect([first.text, second.text]).toEqual(["DT_RAFT_LEADERSHIP_LOST", "DT_RAFT_NOT_LEADER"]);
  expect(second.error?.mayHaveExecuted).toBe(false);

  expect(propose("late", term).text).toBe("DT_RAFT_NOT_LEADER");
  const again = [propose("first", term + 2), propose("second", term + 2)];
  await cluster.run(100);
  expect(again.map(({ text }) => text)).toEqual(["result 1", "result 2"]);
  expect(machine.items).toEqual(["first", "second"]);
});

function entry(type: EntryType, text: string, index: number, term: number, chain: number) {
  return singleEntry(type, Buffer.from(text), index, term, 1, chain);
}

function append(
  from: number,
  to: number,
  term: number,
  prevIndex: number,
  prevTerm: number,
  batches: readonly EntryBatch[],
  commitIndex: number,
): Append {
  const kind = MessageKind.append;
  const sentAtMs = 0;
  return {
    kind,
    from,
    to,
    term,
    prevIndex,
    prevTerm,
    batches,
    commitIndex,
    sentAtMs,
    readToken: 0,
  };
}
