import { runClosedLoop } from "../harness/closed-loop.ts";
import { compareRounds, formatComparison, type Comparison, type Side } from "./comparison.ts";
import { warmUpMs } from "../kv/kv-bench.ts";
import { KvTarget } from "../kv-target.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { RedisTarget, REDIS_PROGRAM, redisMissing, redisVersion } from "./redis-target.ts";
import { prepareLoad, STORE_OPERATIONS, type Store, type StoreOperation } from "./store-load.ts";
import { Option, type Command } from "commander";
import {
  EXIT_MISSING,
  common,
  flags,
  positive,
  valueBytes,
  type Common,
} from "../harness/command-options.ts";

/** About what Redis reads of one connection between two syncs. */
const READ_BYTES = 16 * 1024;
/** About what a request has besides its value. */
const REQUEST_BYTES = 64;
/** More of them cost the client more than they save the server. */
const MAX_CONNECTIONS = 16;

export interface CompareRedisOptions {
  readonly op: StoreOperation;
  readonly valueSize: number;
  readonly inFlight: number;
  readonly keys: number;
  /** Seconds of each round. */
  readonly seconds: number;
  /** Rounds of each side, in turn. */
  readonly rounds: number;
  /** As the option of `KvClient`. */
  readonly joinPuts: boolean;
  /** To Redis. Default: as many as let it read all requests under way at once, up to 16. */
  readonly connections?: number;
  /** The program, and what `redisVersion` says of it. */
  readonly redisServer: string;
  readonly peerVersion: string;
  readonly directory: string;
  /** Flags for Node in our server. */
  readonly nodeFlags: readonly string[];
}

interface Measured extends Side {
  readonly othersCores: number;
}

/** The same writes or reads against one node of this project and against Redis, in the same run, in turn. */
export async function compareWithRedis(options: CompareRedisOptions): Promise<Comparison> {
  const { op, valueSize, inFlight, keys, seconds, rounds, joinPuts, peerVersion } = options;
  const connections = Math.min(inFlight, options.connections ?? defaultConnections(options));
  const ours: Measured[] = [];
  const peer: Measured[] = [];
  for (let round = 0; round < rounds; round++) {
    ours.push(await measureOurs(options));
    peer.push(await measurePeer(options, connections));
  }
  return compareRounds({
    workload: `kv ${op}`,
    config: {
      nodes: 1,
      valueSize,
      inFlight,
      seconds,
      rounds,
      keys,
      ...(joinPuts ? {} : { joinPuts }),
      peer: "redis-server, appendfsync always, @redis/client with pipelining",
      peerVersion,
      peerConnections: connections,
    },
    fsync: "fsync",
    ours,
    peer,
    othersCores: [...ours, ...peer].map(({ othersCores }) => othersCores),
  });
}

/** With a single connection Redis would sync several times for the puts of one turn. */
function defaultConnections({ op, inFlight, valueSize }: CompareRedisOptions): number {
  const bytes = inFlight * (REQUEST_BYTES + (op === "put" ? valueSize : 0));
  return Math.min(MAX_CONNECTIONS, Math.ceil(bytes / READ_BYTES));
}

async function measureOurs(options: CompareRedisOptions): Promise<Measured> {
  const { directory, nodeFlags, joinPuts } = options;
  const target = await KvTarget.open({ nodes: 1, endpoints: "", directory, nodeFlags, joinPuts });
  try {
    return await measure(options, target.pids, {
      put: (_slot, key, value) => target.kv.put(key, value),
      get: (_slot, key) => target.kv.get(key),
      lengthOf: (node) => (node?.kind === "value" ? node.value.length : null),
    });
  } finally {
    await target.close();
  }
}

async function measurePeer(options: CompareRedisOptions, connections: number): Promise<Measured> {
  const redis = await RedisTarget.open(options.redisServer, connections, options.directory);
  try {
    return await measure(options, redis.pids, {
      put: (slot, key, value) => redis.connectionOf(slot).set(key, value),
      get: (slot, key) => redis.connectionOf(slot).get(key),
      lengthOf: (value) => value?.length ?? null,
    });
  } finally {
    await redis.close();
  }
}

async function measure<Found>(
  { op, keys, valueSize, inFlight, seconds }: CompareRedisOptions,
  pids: readonly number[],
  store: Store<Found>,
): Promise<Measured> {
  const operation = await prepareLoad(store, op, keys, valueSize);
  let share = new MachineShare(pids);
  let othersCores = 0;
  const result = await runClosedLoop(operation, {
    inFlight,
    warmUpMs: warmUpMs(seconds),
    measureMs: seconds * 1000,
    onMeasure: () => void (share = new MachineShare(pids)),
    onEnd: () => void (othersCores = share.othersCores()),
  });
  return { ...result, othersCores };
}

type RedisFlags = Common & Omit<CompareRedisOptions, "peerVersion" | "directory" | "nodeFlags">;

export function compareRedisCommand(): Command {
  return common("redis", "the same writes or reads against Redis, in turn; both sync", 2000)
    .addOption(new Option("--op <op>", "operation").choices([...STORE_OPERATIONS]).default("put"))
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--keys <n>", "different keys", positive, 100_000)
    .option("--rounds <n>", "rounds of each side; the median counts", positive, 3)
    .option("--no-join-puts", "dt's client sends each put with a request of its own")
    .option(
      "--connections <n>",
      "to Redis; default: one for each 16 KiB of requests under way, up to 16",
      positive,
    )
    .option("--redis-server <path>", "the program of Redis", REDIS_PROGRAM)
    .action(async (options: RedisFlags) => {
      const peerVersion = redisVersion(options.redisServer);
      if (peerVersion === null) {
        process.stderr.write(`${redisMissing(options.redisServer)}\n`);
        process.exitCode = EXIT_MISSING;
        return;
      }
      const comparison = await compareWithRedis({
        ...options,
        peerVersion,
        directory: options.dir,
        nodeFlags: flags(options),
      });
      process.stdout.write(`${formatComparison(comparison, options.output)}\n`);
    });
}
