import {
  compareRounds,
  measureLoop,
  formatComparison,
  type Comparison,
  type Run,
} from "./comparison.ts";
import { KvTarget } from "../kv-target.ts";
import { RedisTarget, REDIS_PROGRAM, redisMissing, redisVersion } from "./redis-target.ts";
import { prepareLoad, STORE_OPERATIONS, type Store, type StoreOperation } from "./store-load.ts";
import { common, MissingError, type Workload } from "../harness/workload.ts";
import type { CommonOptions } from "../harness/rounds.ts";

/** Roughly how much Redis reads from one connection between two syncs. */
const READ_BYTES = 16 * 1024;
/** The approximate size of a request, excluding its value. */
const REQUEST_BYTES = 64;
/** More connections cost the client more than they save the server. */
const MAX_CONNECTIONS = 16;

export interface CompareRedisOptions extends CommonOptions {
  readonly op: StoreOperation;
  readonly valueSize: number;
  readonly keys: number;
  /** The duration of each round in seconds. */
  readonly seconds: number;
  /** The number of alternating rounds per side. */
  readonly rounds: number;
  /** See the `KvClient` option. */
  readonly joinPuts: boolean;
  /** Connections to Redis. Default: enough for it to read all in-flight requests in one pass, up to 16. */
  readonly connections?: number;
  /** The Redis executable. `peerVersion` is its version. */
  readonly redisServer: string;
  readonly peerVersion: string;
  /** Node.js flags for the dt server. */
  readonly nodeFlags: readonly string[];
}

/** Runs the same writes or reads against one dt node and Redis in alternating rounds. */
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
  await using target = await KvTarget.open({ nodes: 1, directory, nodeFlags, joinPuts });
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

export function compareRedisCommand(): Workload {
  return common(
    "redis",
    "compare writes or reads with Redis in alternating rounds; both sync every write",
    2000,
  )
    .choice("--op <op>", "operation", STORE_OPERATIONS)
    .valueSize()
    .count("--keys <n>", "number of distinct keys", 100_000)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .option("--no-join-puts", "make dt's client send each put as a separate request")
    .count(
      "--connections <n>",
      "connections to Redis; default: one per 16 KiB of in-flight requests, up to 16",
    )
    .option("--redis-server <path>", "path of the Redis executable", REDIS_PROGRAM)
    .runs((options: Omit<CompareRedisOptions, "peerVersion">) => {
      const peerVersion = redisVersion(options.redisServer);
      if (peerVersion === null) {
        throw new MissingError(redisMissing(options.redisServer));
      }
      return compareWithRedis({ ...options, peerVersion });
    }, formatComparison);
}
