import {
  compareRounds,
  measureLoop,
  printComparison,
  type Comparison,
  type Run,
} from "./comparison.ts";
import { KvTarget } from "../kv-target.ts";
import { RedisTarget, REDIS_PROGRAM, redisMissing, redisVersion } from "./redis-target.ts";
import { prepareLoad, STORE_OPERATIONS, type Store, type StoreOperation } from "./store-load.ts";
import type { Command } from "commander";
import {
  common,
  positive,
  valueBytes,
  choiceOption,
  failMissing,
  optionsOf,
  type Flags,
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

/** The same writes or reads against one node of this project and against Redis, in the same run, in turn. */
export function compareWithRedis(options: CompareRedisOptions): Promise<Comparison> {
  const { op, valueSize, inFlight, keys, seconds, rounds, joinPuts, peerVersion } = options;
  const connections = Math.min(inFlight, options.connections ?? defaultConnections(options));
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
    rounds,
    ours: () => measureOurs(options),
    peer: () => measurePeer(options, connections),
  });
}

/** With a single connection Redis would sync several times for the puts of one turn. */
function defaultConnections({ op, inFlight, valueSize }: CompareRedisOptions): number {
  const bytes = inFlight * (REQUEST_BYTES + (op === "put" ? valueSize : 0));
  return Math.min(MAX_CONNECTIONS, Math.ceil(bytes / READ_BYTES));
}

async function measureOurs(options: CompareRedisOptions): Promise<Run> {
  const { directory, nodeFlags, joinPuts } = options;
  await using target = await KvTarget.open({
    nodes: 1,
    endpoints: "",
    directory,
    nodeFlags,
    joinPuts,
  });
  return await measure(options, target.pids, {
    put: (_slot, key, value) => target.kv.put(key, value),
    get: (_slot, key) => target.kv.get(key),
    lengthOf: (node) => (node?.kind === "value" ? node.value.length : null),
  });
}

async function measurePeer(options: CompareRedisOptions, connections: number): Promise<Run> {
  await using redis = await RedisTarget.open(options.redisServer, connections, options.directory);
  return await measure(options, redis.pids, {
    put: (slot, key, value) => redis.connectionOf(slot).set(key, value),
    get: (slot, key) => redis.connectionOf(slot).get(key),
    lengthOf: (value) => value?.length ?? null,
  });
}

async function measure<Found>(
  options: CompareRedisOptions,
  pids: readonly number[],
  store: Store<Found>,
): Promise<Run> {
  const { op, keys, valueSize } = options;
  return measureLoop(await prepareLoad(store, op, keys, valueSize), options, pids);
}

export function compareRedisCommand(): Command {
  return common("redis", "the same writes or reads against Redis, in turn; both sync", 2000)
    .addOption(choiceOption("--op <op>", "operation", STORE_OPERATIONS))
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
    .action(async (options: Flags<Omit<CompareRedisOptions, "peerVersion">>) => {
      const peerVersion = redisVersion(options.redisServer);
      if (peerVersion === null) {
        return failMissing(redisMissing(options.redisServer));
      }
      const comparison = await compareWithRedis({ ...optionsOf(options), peerVersion });
      printComparison(comparison, options.output);
    });
}
