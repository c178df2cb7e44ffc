// Writes to many groups of three nodes, and stores their sums and the open data directory of one node:
// node make-bundles.js DIRECTORY
// Built at a21dfb20, it leaves the last entries of every group in `bundles/` only. No other release writes bundles.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { RaftServer, type RaftGroup } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { freePorts } from "@dt/raft/testing/internal";
import { packDirectory } from "./packed-directory.ts";
import { SummingMachine } from "./summing-machine.ts";

const GROUPS = 36;
const BUNDLED_ROUNDS = 5;

const [output = ""] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), "dt-made-"));
const members = (await freePorts(3)).map((port, at) => ({
  nodeId: at + 1,
  host: "127.0.0.1",
  port,
}));
const nodes = await Promise.all(members.map(({ nodeId }) => startNode(nodeId)));
const cruising = (): number =>
  Math.min(...nodes.map(({ server }) => Number(Reflect.get(server, "cruisingGroups"))));

const leaderOf = (at: number): RaftGroup<number> | undefined =>
  nodes.map(({ groups }) => groups[at]).find((group) => group?.status().role === "leader");
const isReady = (_: unknown, at: number): boolean => leaderOf(at)?.status().level === 1;
while (!Array.from({ length: GROUPS }).every(isReady)) {
  await sleep(100);
}
const leaders = Array.from({ length: GROUPS }, (_, at) => leaderOf(at) as RaftGroup<number>);

let sums: number[] = [];
for (let round = 0, bundled = 0; bundled < BUNDLED_ROUNDS; round++) {
  sums = await Promise.all(leaders.map((group) => add(group, round)));
  await sleep(20);
  bundled = cruising() === GROUPS ? bundled + 1 : 0;
}
writeFileSync(join(output, "bundles.json"), `${JSON.stringify({ sums })}\n`);
writeFileSync(join(output, "bundles.gz"), packDirectory(join(directory, "1")));
rmSync(directory, { recursive: true });
process.kill(process.pid, "SIGKILL");

async function startNode(
  nodeId: number,
): Promise<{ server: RaftServer; groups: RaftGroup<number>[] }> {
  const path = join(directory, String(nodeId));
  const data = await DataDirectory.open(
    { path, clusterId: "bundles", nodeId },
    { journal: { hotFlushes: 16, fileBytes: 1 << 20 } },
  );
  const server = new RaftServer({ clusterId: "bundles", nodeId, members, stores: data.peers });
  const groups = await Promise.all(
    Array.from({ length: GROUPS }, (_, at) => {
      const log = data.log(at + 1, { segmentBytes: 65_536 });
      return server.addGroup({ groupId: at + 1, stateMachine: new SummingMachine(), log });
    }),
  );
  await server.listen();
  return { server, groups };
}

function add(group: RaftGroup<number>, amount: number): Promise<number> {
  const payload = Buffer.alloc(4);
  payload.writeInt32BE(amount + group.groupId);
  return new Promise((succeed, fail) => {
    group.propose(0, payload, 0, 4, { succeed, fail });
  });
}
