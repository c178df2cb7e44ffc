import { randomFillSync } from "node:crypto";
import { addKvCommands, type KvClient, KvStateMachine } from "@dt/kv";
import type { RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { type LoopResult, type Operation, runClosedLoop } from "../harness/closed-loop.ts";
import { warmUpMs, type WarmUp } from "../harness/rounds.ts";

export interface PutLoadOptions extends WarmUp {
  readonly seconds: number;
  readonly inFlight: number;
  readonly valueSize: number;
}

const WARM_UP_MS = 1000;

export async function addKvGroup(
  server: RaftServer,
  data: DataDirectory,
  groupId: number,
): Promise<void> {
  const stateMachine = new KvStateMachine();
  await server.addGroup({
    groupId,
    stateMachine,
    commands: (table, group) => addKvCommands(table, group, stateMachine),
    log: data.log(groupId),
    snapshots: data.snapshots(groupId),
  });
}

/** Measures puts that are spread evenly over the groups. */
export function measurePuts(
  trees: readonly KvClient[],
  options: PutLoadOptions,
): Promise<LoopResult> {
  const { inFlight, seconds, valueSize } = options;
  const value = randomFillSync(Buffer.alloc(valueSize));
  const put: Operation = (slot) =>
    trees[slot % trees.length]?.put(`bench/key-${slot}`, value) ?? Promise.resolve();
  return runClosedLoop(put, {
    inFlight,
    warmUpMs: warmUpMs(options, WARM_UP_MS),
    measureMs: seconds * 1000,
  });
}
