import { randomBytes } from "node:crypto";
import { runClosedLoop, type LoopResult, type Operation } from "../harness/closed-loop.ts";
import { compareRounds, type Comparison } from "./comparison.ts";
import { EtcdTarget } from "./etcd-target.ts";
import { keyCycle, keyNames } from "../kv/key-names.ts";
import { warmUpMs } from "../kv/kv-bench.ts";
import { KvTarget } from "../kv-target.ts";

/** Writes that are over when another connection has heard of them. Each slot has a key of its own. */
class WatchedPuts {
  readonly #put: (key: string) => Promise<unknown>;
  readonly #waiting = new Map<string, () => void>();

  constructor(put: (key: string) => Promise<unknown>) {
    this.#put = put;
  }

  /** Another connection has heard of a write to `key`. */
  readonly onEvent = (key: string): void => {
    this.#waiting.get(key)?.();
  };

  readonly operation: Operation = (slot) =>
    new Promise<void>((resolve, reject) => {
      const key = `${WATCHED_PREFIX}slot-${slot}`;
      this.#waiting.set(key, resolve);
      this.#put(key).catch(reject);
    });
}

const WATCHED_PREFIX = "bench/";

export interface CompareOptions {
  /** `watch`: writes until another connection has heard of them. */
  readonly op: "put" | "watch";
  readonly nodes: number;
  readonly valueSize: number;
  readonly inFlight: number;
  /** Seconds of each round. */
  readonly seconds: number;
  /** Rounds of each side, in turn. */
  readonly rounds: number;
  readonly keys: number;
  readonly directory: string;
}

/** The same writes against this project and against etcd, in the same run, in turn. */
export async function compareWithEtcd(options: CompareOptions): Promise<Comparison> {
  const { op, nodes, valueSize, inFlight, seconds, rounds, directory } = options;
  const keys = op === "watch" ? inFlight : options.keys;
  const names = keyNames(keys);
  const value = randomBytes(valueSize);
  const ours: LoopResult[] = [];
  const peer: LoopResult[] = [];
  const loop = (operation: Operation) =>
    runClosedLoop(operation, {
      inFlight,
      warmUpMs: warmUpMs(seconds),
      measureMs: seconds * 1000,
    });
  const next = keyCycle(names);
  for (let round = 0; round < rounds; round++) {
    const target = await KvTarget.open({ nodes, endpoints: "", directory, nodeFlags: [] });
    try {
      const put = (key: string) => target.kv.put(key, value);
      ours.push(await loop(op === "put" ? () => put(next()) : await watched(target, put)));
    } finally {
      await target.close();
    }
    const etcd = await EtcdTarget.open(nodes, directory);
    try {
      const put = (key: string) => etcd.put(key, value);
      peer.push(await loop(op === "put" ? () => put(next()) : await watched(etcd, put)));
    } finally {
      await etcd.close();
    }
  }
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
    fsync: "fsync",
    ours,
    peer,
  });
}

/** Writes with `put` that end when a watch of the target has them. */
async function watched(
  target: Pick<KvTarget | EtcdTarget, "watch">,
  put: (key: string) => Promise<unknown>,
): Promise<Operation> {
  const puts = new WatchedPuts(put);
  await target.watch(WATCHED_PREFIX, puts.onEvent);
  return puts.operation;
}
