// A server process of `dt bench groups`: argv[2] is a GroupsServerOptions as JSON.
import { type Member, RaftServer } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { announce } from "../harness/announce.ts";
import { sampleMemory } from "../harness/memory-sample.ts";
import { addKvGroup } from "./kv-groups.ts";

export interface GroupsServerOptions {
  readonly nodeId: number;
  readonly members: readonly Member[];
  readonly path: string;
  /** The number of key-value groups. Their IDs start at 1. */
  readonly groups: number;
}

/** One server's view of its groups, in ID order. */
export interface GroupsView {
  /** 0 means unknown. */
  readonly leaders: readonly number[];
}

/** Groups opened concurrently. */
const BATCH = 50;

const options = JSON.parse(process.argv[2] ?? "{}") as GroupsServerOptions;
const { nodeId, members, path } = options;
const data = await DataDirectory.open({ path, clusterId: "bench", nodeId });
const server = new RaftServer({ clusterId: "bench", nodeId, members, stores: data.peers });

process.on("message", (question) => {
  if (question === "view") {
    const seen = server.groups().toSorted((a, b) => a.groupId - b.groupId);
    const view: GroupsView = { leaders: seen.map((group) => group.leader()?.nodeId ?? 0) };
    process.send?.(view);
  } else {
    void sampleMemory().then((memory) => process.send?.(memory));
  }
});

const before = await sampleMemory();
for (let first = 1; first <= options.groups; first += BATCH) {
  const count = Math.min(BATCH, options.groups - first + 1);
  await Promise.all(Array.from({ length: count }, (_, i) => addKvGroup(server, data, first + i)));
}
await server.listen();
announce(before);
