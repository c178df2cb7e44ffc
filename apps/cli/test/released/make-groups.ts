// Fills the logs of many groups concurrently, prints what they hold and kills itself, so that their last flushes are in the
// journal only: node make-groups.js DIRECTORY
import { writeSync } from "node:fs";
import { RaftServer, type RaftGroup } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { SummingMachine } from "./summing-machine.ts";

const GROUPS = 12;
const ROUNDS = 30;
const STDOUT = 1;

const [path = ""] = process.argv.slice(2);
const members = [{ nodeId: 1, host: "127.0.0.1", port: 1 }];
const journal = { hotFlushes: 2, fileBytes: 1 << 20 };
const data = await DataDirectory.open({ path, clusterId: "groups", nodeId: 1 }, { journal });
const server = new RaftServer({ clusterId: "groups", nodeId: 1, members, stores: data.peers });
const options = {
  electionTimeoutMinMs: 100,
  electionTimeoutMaxMs: 200,
  heartbeatMs: 30,
  tickMs: 10,
};

const groups = await Promise.all(
  Array.from({ length: GROUPS }, async (_, index) => {
    const groupId = index + 1;
    const log = data.log(groupId, { segmentBytes: 16_384 });
    return server.addGroup({ groupId, stateMachine: new SummingMachine(), log, options });
  }),
);
await Promise.all(groups.map(lead));
let sums: number[] = [];
for (let round = 0; round < ROUNDS; round++) {
  sums = await Promise.all(groups.map((group) => add(group, round)));
}
writeSync(STDOUT, `${JSON.stringify({ sums, syncs: data.sharedSyncs })}\n`);
process.kill(process.pid, "SIGKILL");

function lead(group: RaftGroup<number>): Promise<void> {
  return new Promise((ready) => {
    const ask = (): void => group.read({ ready, fail: () => setTimeout(ask, 10) });
    ask();
  });
}

function add(group: RaftGroup<number>, amount: number): Promise<number> {
  const payload = Buffer.alloc(4);
  payload.writeInt32BE(amount + group.groupId);
  return new Promise((succeed, fail) => {
    group.propose(0, payload, 0, 4, { succeed, fail });
  });
}
