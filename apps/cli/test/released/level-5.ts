// The data that a server stores from release 0.5.0 on: a new history, the expiry of a quiet topic, the pruned offsets of a deleted
// topic, and what a release records about its files.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatAddress } from "@dt/cluster/internal";
import { KvClient, Releases } from "@dt/kv";
import { connect } from "@dt/mq";
import { startCluster, type Cluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { runDt, SERVICE_SETTINGS } from "./kept-services.ts";
import { packDirectory } from "./packed-directory.ts";

const YEAR_MS = 365 * 86_400_000;
const PATIENT = { timeoutMs: 60_000 };

/** Writes the data directory of a survivor twice: before and after a snapshot of every group. */
export async function makeLevel5(directory: string, output: string): Promise<void> {
  const shift = `const{now}=Date;Date.now=()=>now()-${2 * YEAR_MS}`;
  process.env["NODE_OPTIONS"] = `--import=data:text/javascript,${shift}`;
  await using cluster = await startCluster({ directory, nodeCount: 2, settings: SERVICE_SETTINGS });
  delete process.env["NODE_OPTIONS"];
  const dt = (...args: readonly string[]): Promise<string> => runDt(cluster, ...args);
  await dt("mq", "topic", "create", "quiet", "--retention", "none");
  await send(cluster, "quiet", "two years old", 2 * YEAR_MS);

  await Promise.all(cluster.nodes.map((each) => each.kill("SIGTERM")));
  const node = cluster.node(1);
  const start = cluster.nodes.map((each) => `--start=${each.nodeId}=${formatAddress(each)}`);
  const keep = `--keep=1=${formatAddress(node)}`;
  await dt(
    "log",
    "recover",
    node.dataDir,
    keep,
    ...start,
    "--confirm=node 2 will never start again",
  );
  await node.start();

  await send(cluster, "quiet", "new", 0);
  await dt("mq", "topic", "alter", "quiet", "--retention", "365d");
  await until("the expiry", async () => !(await dt("mq", "consume", "quiet")).includes("old"));
  await dt("mq", "topic", "alter", "quiet", "--retention", "none");
  await deleteConsumedTopic(cluster);
  const repository = join(directory, "repository");
  mkdirSync(repository);
  writeFileSync(join(repository, "web.yml"), "port: 8080\n");
  await dt("config", "import", repository, "--yes");

  const expected = JSON.stringify(await readLevel5(cluster), null, 1);
  writeFileSync(join(output, "level-5.json"), `${expected}\n`);
  await node.kill("SIGKILL");
  writeFileSync(join(output, "level-5-logs.gz"), packDirectory(node.dataDir));
  await node.start();
  await readLevel5(cluster);
  await dt("backup", "save", join(directory, "snapshots.backup"), "--messages", "all");
  await node.kill("SIGKILL");
  writeFileSync(join(output, "level-5-snapshots.gz"), packDirectory(node.dataDir));
}

/** What `makeLevel5` has stored, as it goes into a JSON file. */
export async function readLevel5(cluster: Cluster): Promise<unknown> {
  const json = async (...args: readonly string[]): Promise<unknown> =>
    JSON.parse(await runDt(cluster, ...args, "-o", "json"));
  await using mq = await connect(cluster.endpoints, PATIENT);
  const tree = new KvClient(mq.raft, { groupId: 1 });
  const { files, mergedProfiles } = await new Releases(tree, "web").release(1);
  const { jobs } = await mq.topic("quiet").queue("mail").list("waiting");
  return {
    revisions: (await tree.list("config/web")).entries.map(({ node }) => node.createRevision),
    release: { files, mergedProfiles },
    partitions: await mq.describe("quiet"),
    jobs: jobs.map(({ value, offset, history }) => ({ value, offset, history })),
    offsets: await json("mq", "group", "describe", "billing"),
  };
}

async function send(cluster: Cluster, topic: string, value: string, ageMs: number): Promise<void> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  await mq.topic(topic).send(value, { timestampMs: Date.now() - ageMs });
}

async function deleteConsumedTopic(cluster: Cluster): Promise<void> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  await mq.createTopic("gone");
  await mq.topic("gone").send("last");
  const member = mq.group("billing", ["gone", "quiet"], { forgetAfterMs: 100 * YEAR_MS });
  let count = 0;
  const running = member.run(() => void count++);
  await until("both messages", () => count === 2);
  await Promise.all([member.close(), running]);
  await runDt(cluster, "mq", "topic", "delete", "gone", "--yes");
  const describe = (): Promise<string> => runDt(cluster, "mq", "group", "describe", "billing");
  await until("the pruned offset", async () => !(await describe()).includes("gone"));
}
