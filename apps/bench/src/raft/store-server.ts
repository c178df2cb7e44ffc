// A member of `dt bench store`. Node 1 starts as the only voter, and adds node 2 on request.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { type Member, RaftServer } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { announce } from "../harness/announce.ts";
import { pause } from "../harness/wait.ts";
import { ROW_BYTES, SqliteRows } from "./sqlite-rows.ts";

export interface StoreServerOptions {
  readonly nodeId: number;
  readonly members: readonly Member[];
  readonly directory: string;
  readonly bytes: number;
}

const IN_FLIGHT = 1000;
const { nodeId, members, directory, bytes } = JSON.parse(
  process.argv[2] ?? "",
) as StoreServerOptions;
const { host, port } = members[nodeId - 1] as Member;
const node = { clusterId: "bench", nodeId };
const voters = members.slice(0, 1);
const data = await DataDirectory.open({ ...node, path: join(directory, String(nodeId)) });
const rows = new SqliteRows(join(directory, `${nodeId}.db`));
const server = new RaftServer({
  ...node,
  members: nodeId === 1 ? voters : [],
  listen: { host, port },
});
const log = data.log(1);
const group = await server.addGroup({
  groupId: 1,
  stateMachine: rows,
  log,
  snapshots: data.snapshots(1),
  // Compact early, so that a new member needs a snapshot.
  options: { snapshotEveryMs: 1000, snapshotTailEntries: 0 },
});
await server.listen();

function write(): Promise<null> {
  return new Promise((succeed, fail) => {
    group.propose(0, randomBytes(ROW_BYTES), 0, ROW_BYTES, { succeed, fail });
  });
}

const requests: Record<string, () => unknown> = {
  async fill() {
    for (let left = Math.ceil(bytes / ROW_BYTES); left > 0; left -= IN_FLIGHT) {
      await Promise.all(Array.from({ length: Math.min(left, IN_FLIGHT) }, write));
    }
  },
  add: () => group.changeMembers({ voters, observers: members.slice(1) }),
  write,
  applied: () => group.status().appliedIndex,
  restores: () => rows.restores,
  digest: () => rows.digest(),
};

process.on("message", (name: string) => {
  if (group.stopped !== null) {
    throw group.stopped;
  }
  // A rejection ends the process, which fails the benchmark.
  void Promise.resolve(requests[name]?.()).then((response) => process.send?.(response ?? true));
});
if (nodeId === 1) {
  while (group.status().role !== "leader" && group.stopped === null) {
    await pause(1);
  }
  await write();
}
announce(port);
