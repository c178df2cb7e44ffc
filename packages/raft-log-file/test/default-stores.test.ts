import { RaftClient, type RaftGroup, RaftServer } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { FaultyDisk } from "../src/testing/index.ts";

const GROUP = 1;

interface Node {
  readonly group: RaftGroup<null>;
  readonly warnings: string[];
  stop(): Promise<void>;
}

/** A service that is configured only with a log from its data directory. */
async function start(nodeId: number, ports: readonly number[], disk: FaultyDisk): Promise<Node> {
  const identity = { clusterId: "plain", nodeId };
  const lock = async () => ({ release: async () => {} });
  const data = await DataDirectory.open({ path: "/data", ...identity }, { fileSystem: disk, lock });
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  const warnings: string[] = [];
  const silent = (): void => {};
  const warn = (_: object, message: string): void => void warnings.push(message);
  const logger = { debug: silent, info: silent, warn, error: silent };
  const server = new RaftServer({ ...identity, members }, { logger });
  const stateMachine = {
    applyBatch(entries: { next(): boolean }, results: null[]): void {
      while (entries.next()) {
        results.push(null);
      }
    },
  };
  const log = data.log(GROUP);
  const group = await server.addGroup({ groupId: GROUP, stateMachine, log, options: QUICK });
  await server.listen();
  const stop = async (): Promise<void> => {
    await server.close();
    await data.close();
  };
  onTestFinished(stop);
  return { group, warnings, stop };
}

test("a member without its data is rejected with the default stores, and its status reports it", async () => {
  const ports = await freePorts(3);
  const disks = ports.map(() => new FaultyDisk());
  const startAll = (...ids: readonly number[]): Promise<Node[]> =>
    Promise.all(ids.map((id) => start(id, ports, disks[id - 1] as FaultyDisk)));
  const first = await startAll(1, 2, 3);
  const isSettled = ({ group }: Node): boolean =>
    group.status().leaderId !== 0 && group.status().appliedIndex > 0;
  await until(() => first.every(isSettled));
  await Promise.all(first.map((node) => node.stop()));
  disks[2] = new FaultyDisk();
  const [one, three] = (await startAll(1, 3)) as [Node, Node];
  const client = new RaftClient({ endpoints: [{ host: "127.0.0.1", port: ports[2] as number }] });
  onTestFinished(() => client.close());
  const rejection = async () =>
    (await client.status({ host: "127.0.0.1", port: ports[2] as number })).refusals[0];
  expect(await until(rejection)).toMatchObject({
    nodeId: 1,
    code: "DT_RAFT_WRONG_STORE",
    message: expect.stringContaining("its data directory was replaced"),
  });
  expect(one.group.status().role).not.toBe("leader");
  const [two] = (await startAll(2)) as [Node];
  await until(() => [one, two].every(isSettled) && three.warnings.length > 1);
  expect(three.group.status().commitIndex).toBe(0);
  // Each warning is logged once, however many attempts there were.
  expect(three.warnings).toEqual(["member connection rejected", "member connection rejected"]);
  expect(one.warnings).toEqual(["peer rejected"]);
});
