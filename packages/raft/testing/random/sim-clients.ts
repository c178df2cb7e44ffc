import type { NodeId } from "../../src/core/message.ts";
import type { ClientCall } from "../check/client-history.ts";
import type { SimCluster } from "../sim/sim-cluster.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";

/** The workload of `SimClients`. */
export interface ClientLoad {
  readonly clients: number;
  readonly keys: number;
  /** The fraction of calls that are reads. */
  readonly readRate: number;
  /** Longest pause between two calls of a client. */
  readonly thinkMaxMs: number;
  /** A client abandons a call after this time and continues. */
  readonly patienceMs: number;
  /** The probability that a client calls a random node instead of the last one that responded. */
  readonly strayRate: number;
  readonly payloadMaxBytes: number;
}

/** Clients that read and write registers, each with one call at a time, until they are stopped. */
export class SimClients {
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;
  readonly #load: ClientLoad;
  #isStopped = false;
  /** The node that responded last. All clients share it. */
  #lastGood: NodeId = 1;

  constructor(cluster: SimCluster, load: ClientLoad) {
    this.#cluster = cluster;
    this.#random = cluster.random.fork();
    this.#load = load;
    for (let client = 1; client <= load.clients; client++) {
      this.#callLater(client);
    }
  }

  /** Stops new calls. */
  stop(): void {
    this.#isStopped = true;
  }

  #callLater(client: number): void {
    const delayMs = this.#random.between(0, this.#load.thinkMaxMs);
    this.#cluster.queue.after(delayMs, () => {
      if (!this.#isStopped) {
        this.#call(client);
      }
    });
  }

  #call(client: number): void {
    const { keys, readRate, strayRate, patienceMs, payloadMaxBytes } = this.#load;
    const random = this.#random;
    const key = random.int(1, keys);
    const nodeId = random.chance(strayRate) ? random.pick(this.#cluster.nodes).id : this.#lastGood;
    let isOver = false;
    const next = (call: ClientCall): void => {
      if (call.outcome === "ok") {
        this.#lastGood = call.nodeId;
      } else if (call.nodeId === this.#lastGood) {
        this.#lastGood = random.pick(this.#cluster.nodes).id;
      }
      if (!isOver) {
        isOver = true;
        this.#callLater(client);
      }
    };
    const isRead = random.chance(readRate);
    const call = isRead
      ? this.#cluster.read(nodeId, key, client, next)
      : this.#cluster.write(nodeId, key, client, random.int(8, payloadMaxBytes), next);
    this.#cluster.queue.after(patienceMs, () => {
      if (call.outcome === "pending") {
        next(call);
      }
    });
  }
}
