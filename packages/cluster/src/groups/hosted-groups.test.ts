import { resolveGroupOptions } from "@dt/raft/internal";
import { RaftServer, MemoryWitnessStore } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { resolveFileLogOptions } from "@dt/raft-log-file/internal";
import { FaultyDisk } from "@dt/raft-log-file/testing";
import { expect, onTestFinished, test } from "vitest";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { GroupKinds } from "./group-kinds.ts";
import { HostedGroups } from "./hosted-groups.ts";

const MEMBERS = [{ nodeId: 1, host: "127.0.0.1", port: 1 }];
const START = { members: MEMBERS, firstLeader: 1 };
const EVENTS = { onLeading: () => {}, onFailed: () => {} };

function entryWith(options: GroupEntry["options"]): GroupEntry {
  return { kind: "tree", members: [1], options, state: "wanted", incarnation: 1 };
}

async function start() {
  const disk = new FaultyDisk();
  const identity = { clusterId: "test", nodeId: 1 };
  const lock = async () => ({ release: async () => {} });
  const data = await DataDirectory.open({ path: "/data", ...identity }, { fileSystem: disk, lock });
  const raft = new RaftServer({ ...identity, members: MEMBERS });
  onTestFinished(async () => {
    await raft.close(0);
    await data.close();
  });
  const config = { group: resolveGroupOptions(), storage: resolveFileLogOptions({}), rpc: {} };
  const node = {
    guard: null,
    hasSpace: () => true,
    witnesses: new MemoryWitnessStore(),
  };
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  return {
    disk,
    data,
    hosted: new HostedGroups(raft, data, config, logger, node, new GroupKinds()),
  };
}

test("a group starts after its options were rejected, and after a disk failure", async () => {
  const { disk, hosted } = await start();
  const open = (options: GroupEntry["options"]) =>
    hosted.open(2, entryWith(options), START, EVENTS);
  await expect(open({ electionTimeoutMinMs: 10 })).rejects.toThrow("electionTimeoutMinMs");
  disk.fault = ({ path }) => (path.includes("/data/2/") ? { error: "EMFILE" } : null);
  await expect(open({})).rejects.toThrow("too many open files");
  disk.fault = () => null;
  expect((await open({})).stopped).toBeNull();
});

test("a group that was rejected can be removed", async () => {
  const { data, hosted } = await start();
  await hosted.open(2, entryWith({}), START, EVENTS);
  await hosted.stop(2);
  const rejected = hosted.open(2, entryWith({ electionTimeoutMinMs: 10 }), START, EVENTS);
  await expect(rejected).rejects.toThrow("electionTimeoutMinMs");
  expect(await data.groups()).toEqual([2]);
  await hosted.remove(2);
  expect(await data.groups()).toEqual([]);
});
