import { runClosedLoop } from "./closed-loop.ts";
import { compareRounds } from "./comparison.ts";
import type { Comparison, Side } from "./comparison.ts";
import { warmUpMs } from "./kv-bench.ts";
import { KvTarget } from "./kv-target.ts";
import { MachineShare } from "./processor-time.ts";
import { RedisTarget } from "./redis-target.ts";
import { prepareLoad } from "./store-load.ts";
import type { Store, StoreOperation } from "./store-load.ts";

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
