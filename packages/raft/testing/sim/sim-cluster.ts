import { InputKind } from "../../src/core/input.ts";
import { type Message, MessageKind, type NodeId } from "../../src/core/message.ts";
import type { NodeHeartbeat } from "../../src/node/quiesce/node-heartbeat.ts";
import { type CoreOptions, DEFAULT_CORE_OPTIONS } from "../../src/core/options.ts";
import { type ClientCall, ClientHistory } from "../check/client-history.ts";
import { isLed, isSettled, leaderOf } from "./agreement.ts";
import { DriftingClock } from "./runtime/drifting-clock.ts";
import type { AdminCall, AdminRequest } from "./admin-call.ts";
import { EventQueue } from "./runtime/event-queue.ts";
import { Invariants } from "../check/invariants.ts";
import { checkLinearizable } from "../check/linearizability.ts";
import { registerOperations } from "../check/register-operations.ts";
import { COMMAND_BYTES } from "./register-machine.ts";
import { Patience } from "./runtime/patience.ts";
import { type DiskTiming, FAST_DISK, SimDisk } from "./disk/sim-disk.ts";
import { ensure, SimFailure } from "./runtime/sim-failure.ts";
import { GOOD_LINK, type LinkFaults, SimNetwork } from "./network/sim-network.ts";
import { SimHandshakes } from "./network/sim-handshakes.ts";
import { SimNode } from "./sim-node.ts";
import { SimStoreRegistry } from "./disk/sim-store-registry.ts";
import { type HostTiming, PROMPT_HOST } from "./host-timing.ts";
import { SimRandom } from "./runtime/sim-random.ts";
import { SimTrace } from "./runtime/sim-trace.ts";
import { SimWitness } from "./sim-witness.ts";
import { StoredLog } from "./disk/stored-log.ts";

/** Core options for scripted tests, with round numbers and an election timeout of 10 heartbeats. */
export const SCRIPT_CORE_OPTIONS: CoreOptions = {
  ...DEFAULT_CORE_OPTIONS,
  electionTimeoutMinMs: 1000,
  electionTimeoutMaxMs: 2000,
  heartbeatMs: 100,
  leaseReads: true,
};

/** The options of a `SimCluster`. */
export interface SimClusterOptions {
  /** Determines the entire run. */
  readonly seed: number;
  /** The number of nodes. Their ids start at 1. */
  readonly nodeCount: number;
  readonly core?: Partial<CoreOptions>;
  /** Per-node overrides of `core`. */
  readonly coreOf?: (id: NodeId) => Partial<CoreOptions>;
  readonly host?: Partial<HostTiming>;
  readonly link?: Partial<LinkFaults>;
  readonly disk?: Partial<DiskTiming>;
  /** The range [min, max) of the clock rates. Default: 1 for all nodes. */
  readonly clockRates?: readonly [number, number];
  /** The initial logs of some nodes. The others start empty. */
  readonly logs?: ReadonlyMap<NodeId, StoredLog>;
  /** The initial voters. Default: all nodes. Non-members wait to be added. */
  readonly voters?: readonly NodeId[];
  /** The initial observers. Default: none. */
  readonly observers?: readonly NodeId[];
  /** Nodes that stay down until started; default none. */
  readonly down?: readonly NodeId[];
  /** Adds a witness to the initial voters. Default false. */
  readonly hasWitness?: boolean;
  /** The first leader of a new group, see `CoreConfig.firstLeader`. Default: none. */
  readonly firstLeader?: NodeId;
  /** Set to false if clocks drift beyond the bound, so that overlapping leases do not fail the run. */
  readonly leasesHold?: boolean;
}

/**
 * A cluster of real cores on simulated clocks, disks and links, in virtual time. One seed determines the run, and
 * every step is checked against `Invariants`. Failure messages include the seed and the end of the trace.
 *
 * ```ts
 * const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
 * const leader = cluster.runUntilLeader();
 * cluster.network.cut([leader.id], others);
 * cluster.run(5000);
 * cluster.network.heal();
 * cluster.settle();
 * cluster.checkHistory();
 * ```
 */
export class SimCluster {
  readonly seed: number;
  readonly options: CoreOptions;
  readonly random: SimRandom;
  readonly queue = new EventQueue();
  readonly trace = new SimTrace();
  readonly history: ClientHistory;
  readonly network: SimNetwork;
  readonly handshakes: SimHandshakes;
  readonly invariants: Invariants;
  readonly nodes: readonly SimNode[];
  readonly witness: SimWitness | null;
  /** If true, cut links report lost messages to the sender, like a broken connection. */
  reportUnreachable = false;

  constructor(options: SimClusterOptions) {
    const { seed, nodeCount } = options;
    this.seed = seed;
    this.options = { ...SCRIPT_CORE_OPTIONS, ...options.core };
    this.random = new SimRandom(seed);
    this.history = new ClientHistory(this.queue, this.trace);
    const link = { ...GOOD_LINK, ...options.link };
    this.network = new SimNetwork(this.queue, this.random.fork(), this.trace, this, link);
    this.handshakes = new SimHandshakes(this.queue, this.trace);
    const nodes: SimNode[] = [];
    const leasesHold = options.leasesHold ?? true;
    const { windowAppends, electionTimeoutMinMs: timeoutMs } = this.options;
    const { queue, trace } = this;
    this.witness =
      options.hasWitness === true
        ? new SimWitness(nodeCount + 1, { queue, trace, random: this.random.fork(), timeoutMs })
        : null;
    this.invariants = new Invariants(nodes, { windowAppends, leasesHold }, this.witness);
    const ids = Array.from({ length: nodeCount }, (_, i) => i + 1);
    for (const id of ids) {
      nodes.push(this.#makeNode(id, options));
    }
    this.nodes = nodes;
    for (const node of nodes) {
      if (options.down?.includes(node.id) !== true) {
        this.#guard(() => node.start());
      }
    }
  }

  get nowMs(): number {
    return this.queue.nowMs;
  }

  /** The minimum election timeout. */
  get electionMs(): number {
    return this.options.electionTimeoutMinMs;
  }

  node(id: NodeId): SimNode {
    const node = this.nodes[id - 1];
    ensure(node !== undefined, "script", () => `there is no node ${id}`);
    return node;
  }

  /** The running leader of the highest term, or null. */
  get leader(): SimNode | null {
    return leaderOf(this.nodes);
  }

  /** Advances virtual time by `ms`. */
  run(ms: number): void {
    this.#guard(() => this.queue.runUntil(this.queue.nowMs + ms));
  }

  /** Runs events until `condition` holds. Fails if that takes longer than `limitMs`. */
  runUntil(condition: () => boolean, limitMs: number, what = "the condition"): void {
    this.#guard(() => {
      const endMs = this.queue.nowMs + limitMs;
      while (!condition()) {
        ensure(
          this.queue.nextAtMs <= endMs,
          "wait",
          () => `timed out after ${limitMs} ms waiting for ${what}`,
        );
        this.queue.runNext();
      }
    });
  }

  /** Runs until a leader has committed in its term and all running nodes follow it. */
  runUntilLeader(limitMs = 20 * this.electionMs): SimNode {
    this.runUntil(() => isLed(this.nodes), limitMs, "a leader that all nodes follow");
    return this.leader as SimNode;
  }

  /** Runs until all running nodes have applied the same complete log and no call is pending. */
  settle(limitMs = 20 * this.electionMs): SimNode {
    const patience = new Patience(this.queue.nowMs, limitMs, () =>
      this.nodes.reduce((sum, node) => sum + (node.isUp ? node.machine.appliedIndex : 0), 0),
    );
    this.#guard(() => {
      while (!isSettled(this.nodes)) {
        const isOver = patience.isOver(this.queue.nextAtMs);
        ensure(!isOver, "wait", () => `the cluster did not converge within ${limitMs} ms`);
        this.queue.runNext();
      }
    });
    return this.leader as SimNode;
  }

  /** Elects the given node by holding back the vote requests of the others. */
  electLeader(id: NodeId): SimNode {
    const { network } = this;
    const node = this.node(id);
    network.hold(({ kind, from }) => from !== id && isCampaign(kind));
    const done = (): boolean => node.leads && isLed(this.nodes);
    this.runUntil(done, 60 * this.electionMs, `the election of ${id}`);
    network.unhold();
    network.take();
    return node;
  }

  write(
    nodeId: NodeId,
    key = 1,
    client = 0,
    payloadBytes = COMMAND_BYTES,
    onSettled: ClientCall["onSettled"] = null,
  ): ClientCall {
    const call = this.draftWrite(nodeId, key, client, payloadBytes);
    return this.#submit(call, onSettled);
  }

  read(nodeId: NodeId, key = 1, client = 0, onSettled: ClientCall["onSettled"] = null): ClientCall {
    return this.#submit(this.history.invoke("read", nodeId, client, key, 0), onSettled);
  }

  /** Asks a node to change the membership, transfer leadership or campaign. */
  ask(nodeId: NodeId, request: AdminRequest): AdminCall {
    const call: AdminCall = { kind: "admin", request, answer: null };
    this.#guard(() => this.node(nodeId).enqueue(call));
    return call;
  }

  /** Creates a write without submitting it, see `SimNode.propose`. */
  draftWrite(nodeId: NodeId, key = 1, client = 0, payloadBytes = COMMAND_BYTES): ClientCall {
    return this.history.invoke("write", nodeId, client, key, payloadBytes);
  }

  /** Runs part of a script, and adds the seed and trace to any failure. */
  script(part: () => void): void {
    this.#guard(part);
  }

  /** Fails if the calls so far are not linearizable. */
  checkHistory(): void {
    const problem = checkLinearizable(registerOperations(this.history.calls));
    this.#guard(() => ensure(problem === null, "I11", problem ?? ""));
  }

  deliver(message: Message): void {
    this.node(message.to).enqueue({ kind: InputKind.message, message });
  }

  unreachable(from: NodeId, to: NodeId): void {
    if (this.reportUnreachable) {
      this.node(from).enqueue({ kind: InputKind.unreachable, peer: to });
    }
  }

  #makeNode(id: NodeId, options: SimClusterOptions): SimNode {
    const all = Array.from({ length: options.nodeCount }, (_, i) => i + 1);
    const { voters = all, observers = [] } = options;
    const isMember = voters.includes(id) || observers.includes(id);
    const { queue, trace, history, invariants: watch } = this;
    const random = this.random.fork();
    const [minRate, maxRate] = options.clockRates ?? [1, 1];
    const clock = new DriftingClock(
      queue,
      random.between(0, 1e6),
      random.between(minRate, maxRate),
    );
    const content = options.logs?.get(id) ?? new StoredLog();
    const disk = new SimDisk(queue, random.fork(), content, { ...FAST_DISK, ...options.disk });
    const host = { ...PROMPT_HOST, ...options.host };
    const send = (message: Message): void => this.#send(message);
    const sendBeat = (from: NodeId, to: NodeId, heartbeat: NodeHeartbeat): void =>
      this.#sendHeartbeat(from, to, heartbeat);
    const onStart = (node: SimNode): void => this.#dialAll(node);
    // A separate generator, so that the store registry does not affect other draws.
    const stores = new SimStoreRegistry(
      queue,
      new SimRandom(options.seed ^ (id * 0x85ebca6b)),
      disk,
    );
    return new SimNode(id, clock, disk, {
      voters: isMember ? voters : [],
      witness: this.witness,
      firstLeader: options.firstLeader ?? 0,
      observers: isMember ? observers : [],
      options: { ...this.options, ...options.coreOf?.(id) },
      host,
      queue,
      random,
      trace,
      history,
      watch,
      send,
      sendBeat,
      stores,
      onStart,
    });
  }

  #send(message: Message): void {
    const { from, to } = message;
    const isLost = this.network.isCut(from, to);
    if (isLost || this.handshakes.isOpen(this.node(from), this.node(to))) {
      this.network.send(message);
    } else {
      this.unreachable(from, to);
    }
  }

  #sendHeartbeat(from: NodeId, to: NodeId, heartbeat: NodeHeartbeat): void {
    const isLost = this.network.isCut(from, to);
    if (!isLost && this.handshakes.isOpen(this.node(from), this.node(to))) {
      this.network.carry(from, to, () =>
        this.#guard(() => this.node(to).hearBeat(from, heartbeat)),
      );
    }
  }

  /** Dials all peers like a starting process. Unreachable ones are dialed with the first message. */
  #dialAll(node: SimNode): void {
    if (node.isWiped || node.counts.rollbacks > 0) {
      this.network.loseAllTo(node.id);
    }
    for (const other of this.nodes) {
      const isCut = this.network.isCut(node.id, other.id) || this.network.isCut(other.id, node.id);
      if (other !== node && !isCut) {
        this.handshakes.isOpen(node, other);
        this.handshakes.isOpen(other, node);
      }
    }
  }

  #submit(call: ClientCall, onSettled: ClientCall["onSettled"]): ClientCall {
    call.onSettled = onSettled;
    this.#guard(() => this.node(call.nodeId).enqueue(call));
    return call;
  }

  #guard(part: () => void): void {
    try {
      part();
    } catch (error) {
      throw this.#withTrace(error);
    }
  }

  #withTrace(error: unknown): SimFailure {
    if (error instanceof SimFailure && error.detail.includes(REPLAY_HINT)) {
      return error;
    }
    const rule = error instanceof SimFailure ? error.rule : "core";
    const detail = error instanceof SimFailure ? error.detail : String(error);
    const lines = this.trace.tail(60).join("\n");
    const hint = `${REPLAY_HINT}${this.seed}`;
    return new SimFailure(rule, `${detail}\n${lines}\n${hint}`, { cause: error });
  }
}

const REPLAY_HINT = "replay with SIM_SEED=";

function isCampaign(kind: MessageKind): boolean {
  return kind === MessageKind.preVote || kind === MessageKind.vote;
}
