import { randomBytes } from "node:crypto";
import { runClosedLoop, type Operation } from "../harness/closed-loop.ts";
import { compareRounds, type Comparison, type Run } from "./comparison.ts";
import { EtcdTarget } from "./etcd-target.ts";
import { keyCycle, keyNames } from "../kv/key-names.ts";
import { KvTarget } from "../kv-target.ts";
import { timing, type WarmUp } from "../harness/rounds.ts";
import { requireInstalled } from "./peer-servers.ts";

const WATCHED_PREFIX = "bench/";

export interface CompareOptions extends WarmUp {
  /** `watch` times each write until another connection receives its event. */
  readonly op: "put" | "watch";
  readonly nodes: number;
  readonly valueSize: number;
  readonly inFlight: number;
  /** The duration of each round in seconds. */
  readonly seconds: number;
  /** The number of alternating rounds per side. */
  readonly rounds: number;
  readonly keys: number;
  readonly directory: string;
}

/** Runs the same writes against dt and etcd in alternating rounds. */
export function compareWithEtcd(options: CompareOptions): Promise<Comparison> {
  requireInstalled("etcd");
  const { op, nodes, valueSize, inFlight, seconds, rounds, directory } = options;
  const keys = op === "watch" ? inFlight : options.keys;
  const names = keyNames(keys);
  const value = randomBytes(valueSize);
  const next = keyCycle(names);
  const measure = async (
    target: KvTarget | EtcdTarget,
    put: (key: string) => Promise<unknown>,
  ): Promise<Run> => {
    const operation = op === "put" ? () => put(next()) : await watched(target, put);
    return runClosedLoop(operation, { inFlight, ...timing(options) });
  };
  return compareRounds({
    workload: op === "put" ? "kv put" : "kv put until another connection has the event",
    config: {
      nodes,
      valueSize,
      inFlight,
      seconds,
      rounds,
      keys,
      peer: `etcd, grpc-js client over 16 connections${op === "watch" ? ", watch at one node" : ""}`,
    },
    ours: async () => {
      await using target = await KvTarget.open({ nodes, directory });
      return await measure(target, (key) => target.kv.put(key, value));
    },
    peer: async () => {
      await using etcd = await EtcdTarget.open(nodes, directory);
      return await measure(etcd, (key) => etcd.put(key, value));
    },
  });
}

/** Returns an operation that puts the key of its slot, and waits for the watch event. */
async function watched(
  target: Pick<KvTarget | EtcdTarget, "watch">,
  put: (key: string) => Promise<unknown>,
): Promise<Operation> {
  const waiting = new Map<string, () => void>();
  await target.watch(WATCHED_PREFIX, (key) => waiting.get(key)?.());
  return (slot) =>
    new Promise<void>((resolve, reject) => {
      const key = `${WATCHED_PREFIX}slot-${slot}`;
      waiting.set(key, resolve);
      put(key).catch(reject);
    });
}
