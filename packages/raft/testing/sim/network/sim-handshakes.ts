import {
  MEMBER_ROLE,
  type OwnIdentity,
  rejectMember,
  rejectPeer,
} from "../../../src/transport/handshake/membership-check.ts";
import { storeCapabilities } from "../../../src/transport/handshake/store-check.ts";
import type { EventQueue } from "../runtime/event-queue.ts";
import type { SimNode } from "../sim-node.ts";
import type { SimTrace } from "../runtime/sim-trace.ts";

const CLUSTER_ID = "sim";

/** The upper bound of simulated node ids. */
const MAX_NODES = 1 << 16;

type PeerInfo = Parameters<typeof rejectPeer>[1];

/** The handshake result between two processes. */
interface Connection {
  readonly fromStart: number;
  readonly toStart: number;
  readonly isOpen: boolean;
}

/**
 * Runs the real transport's handshake checks on both sides, once for each pair of processes. A
 * rejection lasts until one of them restarts.
 */
export class SimHandshakes {
  readonly #queue: EventQueue;
  readonly #trace: SimTrace;
  /** By dialing and dialed node. */
  readonly #connections = new Map<number, Connection>();
  /** The number of connections that either side rejected. */
  refused = 0;

  constructor(queue: EventQueue, trace: SimTrace) {
    this.#queue = queue;
    this.#trace = trace;
  }

  /** Whether `from` may send to `to`. A node that is down rejects nothing. */
  isOpen(from: SimNode, to: SimNode): boolean {
    if (!from.isUp || !to.isUp) {
      return true;
    }
    const key = from.id * MAX_NODES + to.id;
    const known = this.#connections.get(key);
    const fromStart = from.counts.starts;
    const toStart = to.counts.starts;
    if (known !== undefined && known.fromStart === fromStart && known.toStart === toStart) {
      return known.isOpen;
    }
    const isOpen = this.#dial(from, to);
    this.#connections.set(key, { fromStart, toStart, isOpen });
    return isOpen;
  }

  /** The dialed side checks first. */
  #dial(from: SimNode, to: SimNode): boolean {
    const rejection =
      rejectPeer(ownIdentity(to), announced(from)) ??
      rejectMember(ownIdentity(from), to.id, announced(to));
    if (rejection !== null) {
      this.refused++;
      this.#trace.add(this.#queue.nowMs, `rejected ${from.id}>${to.id} ${rejection.code}`);
    }
    return rejection === null;
  }
}

function ownIdentity({ id, counts, stores }: SimNode): OwnIdentity {
  const processId = `${id}:${counts.starts}`;
  return { processId, clusterId: CLUSTER_ID, nodeId: id, stores };
}

function announced(node: SimNode): PeerInfo {
  const { processId, clusterId, nodeId, stores } = ownIdentity(node);
  return {
    processId,
    clusterId,
    nodeId,
    role: MEMBER_ROLE,
    capabilities: storeCapabilities(stores),
    limits: { maxFrameBytes: 1, maxInFlightRequests: 1, maxInFlightBytes: 1 },
    protocolMinor: 0,
    address: "sim",
    identity: { kind: "anonymous", name: "" },
  };
}
