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

/** What a copy of a running node's directory holds. */
export interface DirectoryCopy {
  readonly log: StoredLog;
  readonly heard: HeardCommit;
}

export type StepWatch = StepWatchOf<SimNode>;
export type ProcessParts = ProcessPartsOf<SimNode>;
export type NodeParts = Omit<ProcessParts, "node"> & {
  readonly host: HostTiming;
  readonly stores: SimStoreRegistry;
  /** Told of every process that runs from now on. */
  readonly onStart: (node: SimNode) => void;
};

/** One member: a disk and a clock that last, and a process that comes and goes. */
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
  /** Which store each other node came with; on the same disk. */
  readonly stores: SimStoreRegistry;
  /** The commit index that leaders told it; on the same disk. */
  readonly heard: SimHeardCommit;
  /** What its log ended with when an older copy took its place; 0 = it holds all it ever acknowledged. */
  #lostIndex = 0;
  /** How the process runs; may change while it does. */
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

  /** Whether it lost its disk at some time. */
  get isWiped(): boolean {
    return this.counts.wipes > 0;
  }

  get isPaused(): boolean {
    return this.#process?.isPaused === true;
  }

  /** The running core; a script error when the node is down. */
  get core(): RaftCore {
    return this.#running.core;
  }

  /** The running state machine; a script error when the node is down. */
  get machine(): RegisterMachine {
    return this.#running.applier.machine;
  }

  /** It has nothing to do, and its group sleeps. */
  get isAsleep(): boolean {
    return this.#process?.isQuiescent === true;
  }

  get leads(): boolean {
    return this.#process?.core.role === Role.leader;
  }

  /** Client calls without an answer. */
  get waitingCalls(): number {
    return this.#process?.waitingCalls ?? 0;
  }

  /** Starts a process with what the disk holds; it ends at once when that is damaged. */
  start(): void {
    ensure(this.#process === null, "script", () => `node ${this.id} is up already`);
    this.counts.starts++;
    this.clock.goOn();
    const state = this.disk.open();
    if (state === null) {
      this.#parts.trace.add(this.#parts.queue.nowMs, `n${this.id} finds its log damaged`);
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

  /** Power is cut: memory and what was not synced are gone. */
  crash(): void {
    const lost = this.disk.crash();
    this.heard.crash();
    this.counts.crashes++;
    this.counts.lostWrites += lost;
    this.#die(`crashes, ${lost} writes lost`);
  }

  /** Power is cut and the disk is lost: the next process finds an empty one. */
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

  /** The process ends and deletes its log: the next one knows what it has promised, and nothing else. */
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

  /** Power is cut, and the next process finds a copy that was made while the last one ran: its count of starts is right. */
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

  /** The process dies, what it wrote survives. */
  stop(): void {
    this.disk.stop();
    this.counts.stops++;
    this.#die("stops");
  }

  /** The process stands still; what arrives waits for it. */
  pause(): void {
    this.counts.pauses++;
    this.#running.pause();
  }

  /** The machine stands still, as a laptop that sleeps or a virtual one that is moved: the process and all clocks. */
  suspend(): void {
    this.counts.suspensions++;
    this.clock.standStill();
    this.#running.pause();
  }

  resume(): void {
    this.clock.goOn();
    this.#running.resume();
  }

  /** No ticks until `thawTicks`; messages and calls are handled as ever. */
  freezeTicks(): void {
    this.counts.tickStalls++;
    this.#running.freezeTicks();
  }

  thawTicks(): void {
    this.#process?.thawTicks();
  }

  /** Queues work for the next turn. A node that is down loses messages and refuses calls. */
  enqueue(work: Work): void {
    if (this.#process !== null) {
      this.#process.enqueue(work);
    } else if (work.kind === "write" || work.kind === "read") {
      this.#parts.history.refuse(work);
    }
  }

  hearBeat(from: NodeId, beat: NodeHeartbeat): void {
    this.#process?.hearBeat(from, beat);
  }

  /** Hands one input to the core now and leaves its output there, see `take`. */
  step(input: Input): void {
    this.#running.step(input);
  }

  /** Proposes the writes now and leaves the output in the core. */
  propose(calls: readonly ClientCall[]): void {
    this.offer(this.seal(calls));
  }

  /** Makes the writes the next entries of the log as it is now, to be offered then or later. */
  seal(calls: readonly ClientCall[]): SealedWrites[] {
    return this.#running.handler.seal(calls);
  }

  /** Proposes sealed writes and leaves the output in the core. */
  offer(sealed: readonly SealedWrites[]): void {
    this.#running.handler.offer(sealed);
  }

  /** Takes the core's output and does what it asks for. */
  take(): void {
    this.#running.take();
  }

  get #running(): SimProcess<SimNode> {
    ensure(this.#process !== null, "script", () => `node ${this.id} is down`);
    return this.#process;
  }

  /** Part of what was not synced may be on the platter, none of it was reported. */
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
