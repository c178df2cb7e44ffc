import { execFile } from "node:child_process";
import { realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect } from "@dt/mq";
import { runRounds } from "../harness/rounds.ts";
import { createScratch } from "../harness/scratch.ts";
import { median, rounded } from "../harness/statistics.ts";
import { Workload } from "../harness/workload.ts";
import { KvTarget } from "../kv-target.ts";
import { serversOf } from "../loads/load.ts";
import { buildOther } from "./other-build.ts";

const runFile = promisify(execFile);
const BATCH = 1000;

export interface EverydayOptions {
  /** The dt.mjs of this build. */
  readonly program: string;
  readonly against?: string | undefined;
  readonly rounds: number;
  readonly messages: number;
  readonly documents: number;
  readonly partitions: number;
  readonly directory: string;
}

/** The work of each row. Its argument is a name that no other run has. */
type Rows = Readonly<Record<string, (name: string) => Promise<unknown>>>;

/** Times commands and imports. Resolves with each row's median in milliseconds, followed by that of the other commit. */
export async function runEverydayBench(
  options: EverydayOptions,
): Promise<Record<string, number[]>> {
  const { against, rounds } = options;
  await using stack = new AsyncDisposableStack();
  const sides = [await prepare(stack, options)];
  if (against !== undefined) {
    const { program } = await buildOther(against);
    sides.push(
      await prepare(stack, { ...options, program }, await serversOf(against, { nodeFlags: [] })),
    );
  }
  const result: Record<string, number[]> = {};
  let runs = 0;
  for (const row of Object.keys(sides[0] ?? {})) {
    const time = async (rows: Rows): Promise<number> => {
      const startMs = performance.now();
      await rows[row]?.(`run-${runs++}`);
      return performance.now() - startMs;
    };
    // The first round warms the server and the file cache.
    const all = await runRounds(rounds + 1, sides, time, "alternating");
    result[row] = all.map((times) => rounded(median(times.slice(1)), 1));
  }
  return result;
}

/** Starts a node of one build, and gives it the data that the rows read. */
async function prepare(
  stack: AsyncDisposableStack,
  { program, messages, documents, partitions, directory }: EverydayOptions,
  cluster: Awaited<ReturnType<typeof serversOf>> = {},
): Promise<Rows> {
  const { path } = stack.use(createScratch(directory));
  const target = stack.use(await KvTarget.open({ nodes: 1, directory, cluster }));
  const endpoints = target.cluster?.endpoints ?? "";
  const mq = stack.use(await connect(endpoints, { timeoutMs: 60_000 }));
  const env = { ...process.env, DT_ENDPOINTS: endpoints };
  const node = (cwd: string, ...args: string[]): Promise<unknown> =>
    runFile(process.execPath, args, { cwd, env, maxBuffer: Infinity });
  const dt = (line: string): Promise<unknown> => node(path, program, ...line.split(" "));
  // Inside the package, its own name resolves to its exports.
  const evaluate = (code: string): Promise<unknown> =>
    node(join(program, "../../../.."), "-e", code);
  const write = (name: string, count: number, line: (at: number) => string): void =>
    writeFileSync(join(path, name), Array.from({ length: count }, (_, at) => line(at)).join(""));

  write("lines", messages, (at) => `${at} ${"v".repeat(100)}\n`);
  write("documents.yaml", documents, (at) => `---\nkey${at}: v\n`);
  await dt("kv put key value");
  await mq.createTopic("wide", { partitions });
  await dt("backup save backup");
  await Promise.all(["read", "written", "jobs"].map((topic) => mq.createTopic(topic)));
  await dt("mq produce read --file lines");
  const queue = mq.topic("jobs").queue("main");
  for (let left = messages; left > 0; left -= BATCH) {
    await queue.sendBatch(Array.from({ length: Math.min(left, BATCH) }, () => ({ value: left })));
  }
  return {
    "an empty Node": () => evaluate("0"),
    "import dt/kv": () => evaluate('import("dt/kv")'),
    "import dt/mq": () => evaluate('import("dt/mq")'),
    "dt kv get": () => dt("kv get key"),
    "dt backup save": (name) => dt(`backup save ${name} --messages wide`),
    "dt backup restore": (name) =>
      dt(`backup restore backup --data ${name} --cluster new --node 1 --members 1=127.0.0.1:7001`),
    "dt mq produce": () => dt("mq produce written --file lines"),
    "dt mq consume --group": (name) => dt(`mq consume read --group ${name} --count ${messages}`),
    "dt kv import": (name) => dt(`kv import documents.yaml --prefix ${name}`),
    "list waiting jobs": () => queue.list("waiting"),
    "list delayed jobs": () => queue.list("delayed"),
  };
}

export function everydayCommand(): Workload {
  return new Workload("everyday", "time commands, imports and listings, in milliseconds")
    .option("--against <commit>", "build this commit, and add its time to each row")
    .count("--rounds <n>", "number of runs per row and build; medians are reported", 5)
    .count("--messages <n>", "number of messages, and of waiting jobs", 50_000)
    .count("--documents <n>", "number of YAML documents to import", 10_000)
    .count("--partitions <n>", "number of partitions in the backup", 80)
    .dir()
    .output()
    .runs((options: EverydayOptions) =>
      runEverydayBench({ ...options, program: realpathSync(process.argv[1] ?? "") }),
    );
}
