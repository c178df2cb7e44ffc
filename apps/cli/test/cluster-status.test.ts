import { describe, expect, it } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { QUICK, shareCluster } from "./cluster.kit.ts";
import { dt as run } from "./run-dt.kit.ts";

const { cluster } = await shareCluster(QUICK);

function dt(argv: readonly string[]) {
  return run(argv, { env: { DT_ENDPOINTS: cluster.endpoints } });
}

describe("cluster status", () => {
  it("shows every node, as a table and as JSON", async () => {
    const leader = await cluster.leader();
    const table = await dt(["cluster", "status"]);
    expect(table.code).toBe(CliExit.ok);
    const lines = table.stdout.trimEnd().split("\n");
    expect(lines).toHaveLength(4);
    expect(lines[0]).toMatch(/^NODE\s+ADDRESS\s+ROLE\s+TERM\s+COMMIT\s+APPLIED\s+LAST\s+LEADER$/u);
    expect(lines.filter((line) => / leader /u.test(line))).toHaveLength(1);
    const json = JSON.parse((await dt(["cluster", "status", "-o", "json"])).stdout) as object;
    expect(json).toMatchObject({
      leader: { nodeId: leader?.nodeId },
      nodes: [{ nodeId: 1 }, { nodeId: 2 }, { nodeId: 3 }],
    });
  });

  it("shows an unreachable node", async () => {
    const leader = await cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader);
    await follower?.kill();
    const { code, stdout } = await dt(["cluster", "status"]);
    expect(code).toBe(CliExit.ok);
    expect(stdout).toContain("unreachable: DT_RPC_CONNECT");
    await follower?.start();
    await cluster.waitUntilServing();
  });
});

describe("cluster snapshot", () => {
  it("takes a snapshot on every node and prints its index and size", async () => {
    const { code, stdout } = await dt(["cluster", "snapshot", "-o", "json"]);
    expect(code).toBe(CliExit.ok);
    const responses = JSON.parse(stdout) as { index: number; bytes: number; reason: string }[];
    expect(responses).toHaveLength(3);
    for (const { index, bytes, reason } of responses) {
      expect([index > 0, bytes > 0, reason]).toEqual([true, true, ""]);
    }
  });

  it("fails and names the nodes that took no snapshot", async () => {
    const leader = await cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader);
    await follower?.kill();
    const { code, stdout } = await dt(["cluster", "snapshot"]);
    expect(code).toBe(CliExit.failed);
    expect(stdout).toContain("failed:");
    expect(stdout.trimEnd().split("\n")).toHaveLength(4);
    await follower?.start();
    await cluster.waitUntilServing();
  });
});
