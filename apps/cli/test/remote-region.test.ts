import { formatAddress, startCluster, type ClusterNode, type GroupRow } from "@dt/server";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { dt as run } from "./run-dt.kit.ts";

function flags(flag: string, nodes: readonly ClusterNode[]): string {
  return nodes.map((node) => `${flag} ${node.nodeId}=${formatAddress(node)}`).join(" ");
}

test(
  "remote observers take over by plan, and after the loss of the primary region",
  { timeout: 5 * TIMEOUT_MS },
  async () => {
    const cluster = await startCluster({
      directory: scratchDirectory(),
      nodeCount: 4,
      zones: 2,
      readyTimeoutMs: 2 * TIMEOUT_MS,
    });
    onTestFinished(() => cluster.close());
    cluster.delayZones(40);
    const dt = async (line: string): Promise<string> => {
      const result = await run([...line.split(" "), "--timeout", `${TIMEOUT_MS}`], {
        env: { DT_ENDPOINTS: cluster.endpoints },
      });
      expect(result).toMatchObject({ code: 0 });
      return result.stdout;
    };
    const groups = async () => JSON.parse(await dt("cluster groups -o json")) as GroupRow[];
    const layout = async () =>
      new Set(
        (await groups()).map(({ voters }) =>
          voters
            .map((id) => String(cluster.node(id).zone))
            .toSorted()
            .join(""),
        ),
      );
    const a = cluster.nodes.filter(({ zone }) => zone === "a");
    const b = cluster.nodes.filter(({ zone }) => zone === "b");
    await dt(`cluster change ${flags("--voter", b)} ${flags("--observer", a)}`);
    await dt("cluster set-leader-zones b");
    await dt("mq topic create orders --partitions 2");
    await dt("mq produce orders first --partition 0");
    await dt("mq produce orders second --partition 1");
    expect(await layout()).toEqual(new Set(["bb", "abb"]));

    await dt(`cluster change ${flags("--voter", a)} ${flags("--observer", b)}`);
    await dt("cluster set-leader-zones a");
    await dt("kv put key replicated");
    await dt("cluster balance");
    expect(await layout()).toEqual(new Set(["aa", "aab"]));
    await until("the end of all moves", async () =>
      (await groups()).every(
        ({ outlook, nodes, voters }) =>
          outlook.lag === 0 &&
          nodes.every(({ nodeId, phase }) => voters.includes(nodeId) || phase === "left"),
      ),
    );

    cluster.cutZone("b");
    await dt("kv put key lost");
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    const recover = async (node: ClusterNode, more: readonly string[] = []): Promise<string> => {
      const argv = ["log", "recover", node.dataDir, ...flags("--keep", b).split(" "), ...more];
      const { stdout, stderr } = await run(argv);
      const [, sentence = ""] = /--confirm ["'](.+)["']/u.exec(stdout + stderr) ?? [];
      const done = await run([...argv, "--confirm", sentence]);
      expect(done).toMatchObject({ code: 0 });
      return done.stdout;
    };
    const plan = await recover(cluster.node(2));
    await recover(
      cluster.node(4),
      plan
        .match(/--group \d+/gu)
        ?.join(" ")
        .split(" "),
    );
    await Promise.all(b.map((node) => node.start()));
    await dt("cluster set-leader-zones b");
    await dt("cluster balance");
    expect(await layout()).toEqual(new Set(["bb"]));
    expect(await dt("kv get key")).toContain("replicated");
    await dt("mq produce orders third");
    expect((await dt("mq consume orders")).trim().split("\n").toSorted()).toEqual([
      "first",
      "second",
      "third",
    ]);
  },
);
