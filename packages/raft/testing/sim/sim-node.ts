import type { NodeHeartbeat } from "../../src/node/quiesce/node-heartbeat.ts";
import type { Input } from "../../src/core/input.ts";
import type { HeardCommit } from "../../src/core/log/log-state.ts";
import type { NodeId } from "../../src/core/message.ts";
import { Role } from "../../src/core/output.ts";
import type { RaftCore } from "../../src/core/raft-core.ts";
import type { SealedWrites } from "./call-handler.ts";
import type { ClientCall } from "../check/client-history.ts";
import type { DriftingClock } from "./runtime/drifting-clock.ts";
import type { RegisterMachine } from "./register-machine.ts";
import type { SimDisk } from "./disk/sim-disk.ts";
import { SimHeardCommit } from "./disk/sim-heard-commit.ts";
import type { StoredLog } from "./disk/stored-log.ts";
import type { SimStoreRegistry } from "./disk/sim-store-registry.ts";
import { ensure } from "./runtime/sim-failure.ts";
import type { HostTiming } from "./host-timing.ts";
import { SimProcess, type ProcessPartsOf, type Work, type StepWatchOf } from "./sim-process.ts";
import type { NodeCounts } from "./sim-machine.ts";

/** A copy of a running node's data directory. */
export interface DirectoryCopy {
  readonly log: StoredLog;
  readonly heard: HeardCommit;
}

/** Observes the steps of all simulated nodes, see `Invariants`. */
export type StepWatch = StepWatchOf<SimNode>;
/** The settings and dependencies of a simulated process. */
export type ProcessParts = ProcessPartsOf<SimNode>;
/** The settings and dependencies of a `SimNode`. */
export type NodeParts = Omit<ProcessParts, "node"> & {
  readonly host: HostTiming;
  readonly stores: SimStoreRegistry;
  /** Called whenever a process starts. */
  readonly onStart: (node: SimNode) => void;
};

/** One simulated node. Its disk and clock persist while its process crashes and restarts. */
export class SimNode {
  readonly id: NodeId;
  readonly clock: DriftingClock;
  readonly disk: SimDisk;
  readonly counts: NodeCounts = {
    starts: 0,
    crashes: 0,
    stops: 0,
    pauses: 0,
    suspensions: 0,
    diskFailures: 0,
    tickStalls: 0,
    lostWrites: 0,
    logReads: 0,
    leaseReads: 0,
    confirmedReads: 0,
    proposeDrops: 0,
    clones: 0,
    sleeps: 0,
    wipes: 0,
    rollbacks: 0,
    removals: 0,
  };
  /** The known store of each peer, kept on the same disk. */
  readonly stores: SimStoreRegistry;
  /** The highest commit index received from a leader, kept on the same disk. */
  readonly heard: SimHeardCommit;
  /** The last index of the log before a rollback; 0 = it has every entry that it acknowledged. */
  #lostIndex = 0;
  /** The behavior of the process. It may be changed while the process runs. */
  host: HostTiming;
  readonly #parts: NodeParts;
  #process: SimProcess<SimNode> | null = null;

  constructor(id: NodeId, clock: DriftingClock, disk: SimDisk, parts: NodeParts) {
    this.id = id;
    this.clock = clock;
    this.disk = disk;
    this.host = parts.host;
    this.stores = parts.stores;
    this.#parts = parts;
    this.heard = new SimHeardCommit(parts.options.heartbeatMs);
    disk.onFailure = () => this.#failDisk();
  }

  get isUp(): boolean {
    return this.#process !== null;
  }

  /** Whether the node has ever lost its disk. */
  get isWiped(): boolean {
    return this.counts.wipes > 0;
  }

  get isPaused(): boolean {
    return this.#process?.isPaused === true;
  }

  /** The running core. Throws if the node is down. */
  get core(): RaftCore {
    return this.#running.core;
  }

  /** The running state machine. Throws if the node is down. */
  get machine(): RegisterMachine {
    return this.#running.applier.machine;
  }

  /** Whether its group is quiescent. */
  get isAsleep(): boolean {
    return this.#process?.isQuiescent === true;
  }

  get leads(): boolean {
    return this.#process?.core.role === Role.leader;
  }

  /** The number of client calls without a response. */
  get waitingCalls(): number {
    return this.#process?.waitingCalls ?? 0;
  }

  /** Starts a process from the disk's contents. It exits immediately if they are corrupt. */
  start(): void {
    ensure(this.#process === null, "script", () => `node ${this.id} is already running`);
    this.counts.starts++;
    this.clock.goOn();
    const state = this.disk.open();
    if (state === null) {
      this.#parts.trace.add(this.#parts.queue.nowMs, `n${this.id} finds its log corrupt`);
      return;
    }
    const heardCommit = this.heard.latest;
    const process = new SimProcess<SimNode>(
      { ...this.#parts, node: this },
      { ...state, heardCommit },
    );
    this.#process = process;
    this.#parts.watch.started(this);
    this.#parts.onStart(this);
    process.begin();
  }

  /** Simulates a power failure, which loses memory and unsynced data. */
  crash(): void {
    const lost = this.disk.crash();
    this.heard.crash();
    this.counts.crashes++;
    this.counts.lostWrites += lost;
    this.#die(`crashes, ${lost} writes lost`);
  }

  /** Simulates a power failure and the loss of the disk. The next process finds an empty one. */
  wipe(): void {
    if (this.isUp) {
      this.crash();
    }
    this.disk.wipe();
    this.stores.wipe();
    this.heard.putBack();
    this.counts.wipes++;
    this.#parts.trace.add(this.#parts.queue.nowMs, `n${this.id} loses its disk`);
  }

  /** Stops the process and deletes its log. Only term, vote and the end of the log remain. */
  removeLog(): void {
    if (this.isUp) {
      this.stop();
    }
    this.disk.removeLog();
    this.counts.removals++;
    this.#parts.trace.add(this.#parts.queue.nowMs, `n${this.id} deletes its log`);
  }

  /** Copies the directory of the running node. */
  copy(): DirectoryCopy {
    return { log: this.disk.durable.clone(), heard: this.heard.synced };
  }

  /** Crashes the node and restores a copy made while the last process ran, so its start count is correct. */
  rollBack({ log, heard }: DirectoryCopy): void {
    this.#lostIndex = Math.max(this.#lostIndex, this.disk.durable.lastIndex);
    this.crash();
    this.disk.rollBack(log);
    this.heard.putBack(heard);
    this.counts.rollbacks++;
    this.#parts.trace.add(this.#parts.queue.nowMs, `n${this.id} gets an old copy of its directory`);
  }

  /** Whether its log is still shorter than one that it acknowledged. */
  get isRolledBack(): boolean {
    return this.disk.durable.lastIndex < this.#lostIndex;
  }

  /** Stops the process. Everything that it wrote survives. */
  stop(): void {
    this.disk.stop();
    this.counts.stops++;
    this.#die("stops");
  }

  /** Pauses the process and queues its input. */
  pause(): void {
    this.counts.pauses++;
    this.#running.pause();
  }

  /** Suspends the process and all clocks, like a sleeping laptop or a migrating VM. */
  suspend(): void {
    this.counts.suspensions++;
    this.clock.standStill();
    this.#running.pause();
  }

  resume(): void {
    this.clock.goOn();
    this.#running.resume();
  }

  /** Stops ticks until `thawTicks`. Messages and calls are handled as usual. */
  freezeTicks(): void {
    this.counts.tickStalls++;
    this.#running.freezeTicks();
  }

  thawTicks(): void {
    this.#process?.thawTicks();
  }

  /** Queues work for the next turn. A node that is down drops messages and rejects calls. */
  enqueue(work: Work): void {
    if (this.#process !== null) {
      this.#process.enqueue(work);
    } else if (work.kind === "write" || work.kind === "read") {
      this.#parts.history.refuse(work);
    }
  }

  hearBeat(from: NodeId, heartbeat: NodeHeartbeat): void {
    this.#process?.hearBeat(from, heartbeat);
  }

  /** Steps the core immediately without taking its output, see `take`. */
  step(input: Input): void {
    this.#running.step(input);
  }

  /** Proposes the writes immediately without taking the core's output. */
  propose(calls: readonly ClientCall[]): void {
    this.offer(this.seal(calls));
  }

  /** Seals the writes as the next entries of the current log, to be offered now or later. */
  seal(calls: readonly ClientCall[]): SealedWrites[] {
    return this.#running.handler.seal(calls);
  }

  /** Proposes sealed writes without taking the core's output. */
  offer(sealed: readonly SealedWrites[]): void {
    this.#running.handler.offer(sealed);
  }

  /** Takes the core's output and executes it. */
  take(): void {
    this.#running.take();
  }

  get #running(): SimProcess<SimNode> {
    ensure(this.#process !== null, "script", () => `node ${this.id} is down`);
    return this.#process;
  }

  /** Some unsynced data may be stored, but none of it was reported as durable. */
  #failDisk(): void {
    this.disk.crash();
    this.counts.diskFailures++;
    this.#die("stops, its disk failed");
  }

  #die(how: string): void {
    this.#running.die(how);
    this.#process = null;
    this.stores.reopen();
    this.#parts.watch.died(this);
  }
}
