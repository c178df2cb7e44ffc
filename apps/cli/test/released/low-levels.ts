// The data of a cluster that `raft.maxLevel` held below level 6. Only 0.6.0 and earlier can write it, so copy this built file
// into a build of af74effd, and call `makeLowLevel` there.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, type MqConnection } from "@dt/mq";
import { startCluster, type Cluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { runDt, SERVICE_SETTINGS } from "./kept-services.ts";
import { packDirectory } from "./packed-directory.ts";

const YEAR_MS = 365 * 86_400_000;
const PATIENT = { timeoutMs: 60_000 };
export const LOW_LEVELS: readonly number[] = [1, 2, 3, 4, 5];

/** Stores delayed, failed and duplicate jobs, and a quiet topic whose first messages have expired. */
export async function makeLowLevel(maxLevel: number, directory: string, output: string) {
  const settings = { ...SERVICE_SETTINGS, raft: { maxLevel } };
  const shift = `const{now}=Date;Date.now=()=>now()-${2 * YEAR_MS}`;
  process.env["NODE_OPTIONS"] = `--import=data:text/javascript,${shift}`;
  await using cluster = await startCluster({ directory, nodeCount: 1, settings });
  delete process.env["NODE_OPTIONS"];
  const node = cluster.node(1);
  await using mq = await connect(cluster.endpoints, PATIENT);
  await runDt(cluster, "mq", "topic", "create", "quiet", "--retention", "none");
  await mq.topic("quiet").send("two years old", { timestampMs: Date.now() - 2 * YEAR_MS });
  await node.kill("SIGTERM");
  await node.start();
  await mq.topic("quiet").send("new");
  await runDt(cluster, "mq", "topic", "alter", "quiet", "--retention", "365d");
  await until("the expiry", async () => (await mq.describe("quiet"))[0]?.startOffset === 1);
  await runDt(cluster, "mq", "topic", "alter", "quiet", "--retention", "none");
  await writeJobs(cluster, mq);

  const expected = JSON.stringify(await readLowLevel(cluster), null, 1);
  writeFileSync(join(output, `max-level-${maxLevel}.json`), `${expected}\n`);
  await node.kill("SIGKILL");
  writeFileSync(join(output, `max-level-${maxLevel}.gz`), packDirectory(node.dataDir));
}

async function writeJobs(cluster: Cluster, mq: MqConnection): Promise<void> {
  await runDt(cluster, "mq", "topic", "create", "jobs", "--retention", "none");
  const topic = mq.topic<string>("jobs");
  await topic.send("delayed", { id: "delayed", delayMs: YEAR_MS });
  // Below level 3, these headers have no effect.
  const headers = { "dt-priority": "urgent", "dt-unique": "ignore" };
  await topic.send("postponed", { id: "twice", headers });
  await topic.send("duplicate", { id: "twice", headers });
  await topic.send("done");
  const worker = topic.queue("mail").worker();
  await worker.run(({ value }, job) => {
    if (value === "postponed") {
      job.postpone(YEAR_MS);
    } else if (value === "done") {
      setImmediate(() => void worker.close());
    }
  });
  await worker.close();
}

/** What `makeLowLevel` has stored, as it goes into a JSON file. */
export async function readLowLevel(cluster: Cluster): Promise<unknown> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  const queue = mq.topic<string>("jobs").queue("mail");
  const jobs = await Promise.all([0, 1, 2, 3].map((offset) => queue.get({ partition: 0, offset })));
  return {
    quiet: await runDt(cluster, "mq", "consume", "quiet"),
    jobs: jobs.map((job) => job && { value: job.value, dueMs: job.dueMs }),
  };
}
