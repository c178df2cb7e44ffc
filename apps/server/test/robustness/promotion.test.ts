import { ClusterAcl, ExitCode } from "@dt/cluster";
import {
  applyClusterRecovery,
  finishClusterRecovery,
  planClusterRecovery,
} from "@dt/cluster/internal";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { ClusterAdmin, CONFIG_GROUP_ID } from "../../src/index.ts";
import { APP, SecuredCluster } from "./secured-cluster.ts";

test(
  "a promoted node keeps its writes while the old majority runs, and stops it when the link heals",
  { timeout: 5 * TIMEOUT_MS },
  async (context) => {
    const secured = await SecuredCluster.start();
    if (secured === null) {
      return context.skip("needs permission to mount a file system");
    }
    const { cluster } = secured;
    const [old, remote] = [cluster.nodes.slice(0, 2), cluster.node(3)];
    const root = secured.connect("root");
    const acl = new ClusterAcl(root);
    await acl.grant("apps", "write", "app");
    await acl.assign(`scram:${APP}`, ["apps"]);
    await acl.turn(true);
    const tree = new KvClient(secured.connect(APP), { groupId: CONFIG_GROUP_ID, session: true });
    await tree.put("app/key", "kept");
    const putEtcd = (nodeId: number): Promise<number> =>
      until("a write through the etcd port", async () => {
        const { status, body } = await secured.etcd(cluster.node(nodeId), "root", "kv/put", {
          key: btoa("key"),
        });
        return status === 200 && Number(JSON.parse(body).header.revision);
      });
    await putEtcd(1);
    await new ClusterAdmin(root, { timeoutMs: TIMEOUT_MS }).until(({ groups }) =>
      groups.every(({ outlook }) => outlook.lag === 0),
    );

    old.forEach(({ nodeId }) => cluster.cut(nodeId, remote.nodeId));
    await tree.put("app/key", "lost");
    const watch = await tree.watch("app/later");
    // The operator cannot reach the old nodes either.
    await Promise.all(old.map((node) => node.kill("SIGKILL")));
    await expect(planClusterRecovery(secured.connect(APP), TIMEOUT_MS)).rejects.toThrow(
      "DT_RPC_DENIED",
    );
    await using operator = new RaftClient({
      endpoints: [remote],
      rpc: secured.login("root"),
      timeoutMs: TIMEOUT_MS,
    });
    const plan = await planClusterRecovery(operator, TIMEOUT_MS);
    expect(plan?.gone).toEqual([1, 2]);
    await applyClusterRecovery(operator, plan!, TIMEOUT_MS, () => {});
    await finishClusterRecovery(operator, TIMEOUT_MS);
    await expect(watch.next()).rejects.toMatchObject({ code: "DT_KV_COMPACTED" });

    await remote.kill("SIGKILL");
    await Promise.all(old.map((node) => node.start()));
    const oldRevision = await putEtcd(1);
    const write = tree.put("app/key", "new");
    await remote.start();
    await write;
    expect(await putEtcd(3)).toBeGreaterThan(Math.max(oldRevision, await putEtcd(2)));

    const exits = old.map(async (node) => (await node.exited)?.code);
    cluster.heal();
    expect(await Promise.all(exits)).toEqual([ExitCode.group, ExitCode.group]);
    expect(await tree.get("app/key")).toMatchObject({ value: Buffer.from("new") });
    expect((await secured.http(remote, APP, "/v1/kv/app/key")).body).toContain("new");
  },
);
