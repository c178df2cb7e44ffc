import { onTestFinished } from "vitest";
import {
  RaftServer,
  type RaftServerConfig,
  type RaftServerDeps,
  type EntryCursor,
  type Member,
  type StateMachine,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

/** Sums the proposed values. */
export class Sum implements StateMachine<number> {
  value = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      this.value += entries.buf.readUInt32BE(entries.start);
      results.push(this.value);
    }
  }
}

/** Starts listening servers without groups. `ofCluster` is their member list, by default all of them. */
export async function startServers(
  count: number,
  ofCluster: readonly Member[] | null = null,
  config: Partial<RaftServerConfig> = {},
  deps: RaftServerDeps = {},
) {
  const members = (await freePorts(count)).map((port, i) => {
    return { nodeId: i + 1, host: "127.0.0.1", port };
  });
  const servers = members.map(({ nodeId, host, port }) => {
    const position = { clusterId: "test", nodeId, listen: { host, port } };
    return new RaftServer({ ...position, members: ofCluster ?? members, ...config }, deps);
  });
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.close(0)));
  });
  await Promise.all(servers.map((server) => server.listen()));
  return { members, servers };
}
