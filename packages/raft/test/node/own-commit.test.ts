import { expect, test } from "vitest";
import type { HeardCommit } from "../../src/core/log/log-state.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import { ListMachine } from "./group-cluster.ts";
import { compact, items, started, write } from "./snapshot-cluster.test.kit.ts";

const SYNC_MS = 300;

test("a member records no commit index of its own until the log after a snapshot is durable", async () => {
  const cluster = await started(3, {}, [3]);
  const { group } = await cluster.leader();
  await write(cluster, group, 50);
  const { index, term } = await compact(cluster, group);

  const { clock } = cluster;
  const log = new MemoryLog({ defer: (task) => clock.setTimer(clock.nowMs() + SYNC_MS, task) });
  const recorded: NonNullable<HeardCommit["own"]>[] = [];
  const keepHeardCommit = ({ own }: HeardCommit): void => void (own && recorded.push(own));
  cluster.node(3).log = Object.assign(log, { keepHeardCommit });
  cluster.makeMachine = () => Object.assign(new ListMachine(), { servesStaleReads: true });
  await cluster.start(3);
  await cluster.runUntil("the follower", () => items(cluster, 3).length === 50);
  await cluster.run(2 * SYNC_MS);

  // A file log cannot encode the unknown term of an entry before the snapshot.
  expect(recorded[0]).toEqual({ index, term });
});
