import type { Clock, TimerHandle } from "@dt/fiber";
import type { NodeId } from "../../core/message.ts";
import type { NodeLiveness } from "../../core/input.ts";
import type { NodeHeartbeat, QuiescenceNotice } from "./node-heartbeat.ts";
import type { GroupQuiescence } from "./group-quiescence.ts";
import { PeerNode } from "./peer-node.ts";

export interface QuiescenceParts {
  /** Identifies this run of the node. Must be positive and differ between runs. */
  readonly run: number;
  readonly clock: Clock;
  /** Best effort, but in order per node. */
  readonly send: (to: NodeId, heartbeat: NodeHeartbeat) => void;
  /** Whether the node is connected and supports node heartbeats. */
  readonly isAble: (id: NodeId) => boolean;
}

/**
 * Maintenance interval of a quiescent group. Clock drift over this period is too small to look like a machine suspend.
 */
const MAINTENANCE_MS = 10_000;
/** Interval between attempts to get a first node heartbeat from a node. */
const GREETING_MS = 1000;

/**
 * A node's quiescent groups. Node heartbeats replace their individual heartbeats. If a peer is
 * silent for most of an election timeout, the groups that depend on it wake. If a node heartbeat is
 * lost, all groups shared with that peer wake.
 */
export class QuiescentGroups {
  readonly #parts: QuiescenceParts;
  /** All groups on the node, including active ones. */
  readonly #groups = new Map<number, GroupQuiescence>();
  readonly #quiescent = new Set<GroupQuiescence>();
  /** Small enough for a linear search. */
  readonly #peerNodes: PeerNode[] = [];
  /** The shortest heartbeat interval among the quiescent groups. */
  #nodeHeartbeatMs = Infinity;
  #timer: TimerHandle | null = null;
  #dueMs = 0;
  #wasLate = false;
  #isFlushDue = false;
  #isClosed = false;
  /** Iterates round-robin over the quiescent groups. */
  #maintenanceQueue: Iterator<GroupQuiescence> = this.#quiescent.values();
  readonly #onTimer = (): void => this.#tick();
  readonly #flush = (): void => {
    this.#isFlushDue = false;
    for (const node of this.#peerNodes) {
      if (node.hasUpdates) {
        this.#send(node, NO_TIMES);
      }
    }
  };

  constructor(parts: QuiescenceParts) {
    this.#parts = parts;
  }

  /** The number of quiescent groups. */
  get count(): number {
    return this.#quiescent.size;
  }

  register(group: GroupQuiescence): void {
    this.#groups.set(group.groupId, group);
  }

  unregister(group: GroupQuiescence): void {
    if (this.#groups.get(group.groupId) === group) {
      this.#groups.delete(group.groupId);
    }
  }

  /** Whether all these nodes support quiescence. Requests a node heartbeat from any that has not sent one yet. */
  areAble(nodes: readonly NodeId[]): boolean {
    return nodes.filter((id) => !this.#isAble(id)).length === 0;
  }

  /**
   * Records that a group is quiescent together with its members on `nodes`, and without those on
   * `absent`. If this node is the leader, `notice` is sent to `nodes`.
   */
  add(
    group: GroupQuiescence,
    nodes: readonly NodeId[],
    absent: readonly NodeId[],
    notice: QuiescenceNotice | null,
  ): void {
    const nowMs = this.#parts.clock.nowMs();
    this.#quiescent.add(group);
    this.#nodeHeartbeatMs = Math.min(this.#nodeHeartbeatMs, group.heartbeatMs);
    for (const id of nodes) {
      const node = this.#peerNode(id);
      node.add(group, notice !== null, nowMs);
      if (notice !== null) {
        this.#notify(node, notice);
      }
    }
    for (const id of absent) {
      this.#peerNode(id).missing.add(group);
    }
    this.#arm(nowMs);
  }

  /** Records that a group has woken, and notifies its members on `nodes`. */
  remove(group: GroupQuiescence, nodes: readonly NodeId[], absent: readonly NodeId[]): void {
    this.#quiescent.delete(group);
    for (const id of nodes) {
      const node = this.#peerNode(id);
      node.remove(group);
      this.#notify(node, awake(group));
    }
    for (const id of absent) {
      this.#peerNode(id).missing.delete(group);
    }
  }

  /** Returns a node's liveness since `sinceMs`, the time at which a group became quiescent. */
  livenessOf(id: NodeId, sinceMs: number): NodeLiveness {
    const { heardMs, ackedSentAtMs, coveredMs } = this.#peerNode(id);
    return {
      id,
      heardMs,
      ackedSentAtMs: ackedSentAtMs > sinceMs ? ackedSentAtMs : -1,
      coveredMs: coveredMs > sinceMs ? coveredMs : 0,
    };
  }

  receive(from: NodeId, heartbeat: NodeHeartbeat): void {
    const node = this.#peerNode(from);
    const isOtherRun = heartbeat.run !== node.run;
    if (!isOtherRun && heartbeat.number <= node.number) {
      return;
    }
    const isGap = heartbeat.number !== (isOtherRun ? 1 : node.number + 1);
    if (isOtherRun || isGap || heartbeat.hasMissed) {
      this.#wakeAll(node);
      node.hasMissed ||= isGap;
    }
    wake(node.missing);
    node.note(heartbeat, this.#parts.clock.nowMs());
    for (const notice of heartbeat.notices) {
      this.#onNotice(node, notice);
    }
    // Update these last, because the acknowledgement applies to the state after the notices.
    node.ackedSentAtMs = Math.max(node.ackedSentAtMs, heartbeat.echoedMs);
    node.coveredMs = Math.max(node.coveredMs, heartbeat.coveredMs);
    if (heartbeat.sentAtMs >= 0) {
      const clockMs = this.#parts.clock.nowMs();
      this.#send(node, { sentAtMs: -1, echoedMs: heartbeat.sentAtMs, clockMs });
    } else if (node.hasUpdates) {
      this.#flushSoon();
    }
  }

  /** Stops sending node heartbeats. */
  close(): void {
    this.#isClosed = true;
    if (this.#timer !== null) {
      this.#parts.clock.clearTimer(this.#timer);
    }
  }

  #isAble(id: NodeId): boolean {
    const nowMs = this.#parts.clock.nowMs();
    const node = this.#peerNode(id);
    const isAble = this.#parts.isAble(id);
    if (isAble && node.run === 0 && nowMs - node.greetedMs >= GREETING_MS) {
      node.greetedMs = nowMs;
      this.#send(node, { sentAtMs: nowMs, echoedMs: -1, clockMs: 0 });
    }
    return isAble && node.run !== 0;
  }

  #onNotice(node: PeerNode, notice: QuiescenceNotice): void {
    const group = this.#groups.get(notice.groupId);
    if (notice.term === 0) {
      if (group !== undefined && node.has(group)) {
        group.wake();
      }
    } else if (group?.onNotice(node.id, notice, this.#parts.clock.nowMs()) !== true) {
      this.#notify(node, awake(notice));
    }
  }

  #tick(): void {
    this.#timer = null;
    if (this.#quiescent.size === 0) {
      this.#nodeHeartbeatMs = Infinity;
      return;
    }
    const nowMs = this.#parts.clock.nowMs();
    // After a process pause, read the messages received in the meantime before declaring a node silent.
    const isLate = nowMs - this.#dueMs > this.#nodeHeartbeatMs && !this.#wasLate;
    this.#wasLate = isLate;
    const ledMs = this.#ledMs();
    for (const node of this.#peerNodes) {
      if (node.count > 0 && !isLate && node.isSilent(nowMs)) {
        this.#lose(node);
      } else if (node.led.size + node.missing.size > 0) {
        node.clocks.cover(ledMs);
        this.#send(node, { sentAtMs: nowMs, echoedMs: -1, clockMs: 0 });
      }
    }
    this.#maintainSome();
    this.#arm(nowMs);
  }

  /** The latest time at which this node provably led all its quiescent groups, because every peer acknowledged it. */
  #ledMs(): number {
    let ledMs = Infinity;
    for (const { led, ackedSentAtMs } of this.#peerNodes) {
      ledMs = led.size > 0 ? Math.min(ledMs, ackedSentAtMs) : ledMs;
    }
    return ledMs;
  }

  #maintainSome(): void {
    let left = Math.ceil((this.#quiescent.size * this.#nodeHeartbeatMs) / MAINTENANCE_MS);
    for (; left > 0; left--) {
      const next = this.#maintenanceQueue.next();
      if (next.done === true) {
        this.#maintenanceQueue = this.#quiescent.values();
        return;
      }
      next.value.onLook();
    }
  }

  /**
   * Handles a silent node. Groups that it led wake to elect a leader. Groups that this node leads
   * wake only if they need it.
   */
  #lose(node: PeerNode): void {
    wake(node.followed);
    for (const group of node.led) {
      if (group.continueWithout(node.id)) {
        node.led.delete(group);
        node.missing.add(group);
        // Wake its replica in case the node is alive, because it will miss the group's further state changes.
        this.#notify(node, awake(group));
      } else {
        group.wake();
      }
    }
  }

  #wakeAll(node: PeerNode): void {
    wake(node.led);
    wake(node.followed);
  }

  #notify(node: PeerNode, notice: QuiescenceNotice): void {
    node.enqueue(notice);
    this.#flushSoon();
  }

  /** Batches the notices of one event loop iteration. */
  #flushSoon(): void {
    if (!this.#isFlushDue) {
      this.#isFlushDue = true;
      this.#parts.clock.defer(this.#flush);
    }
  }

  #send(node: PeerNode, times: Pick<NodeHeartbeat, "sentAtMs" | "echoedMs" | "clockMs">): void {
    this.#parts.send(node.id, node.heartbeat(this.#parts.run, times));
  }

  #arm(nowMs: number): void {
    if (this.#timer === null && !this.#isClosed) {
      this.#dueMs = nowMs + this.#nodeHeartbeatMs;
      this.#timer = this.#parts.clock.setTimer(this.#dueMs, this.#onTimer);
    }
  }

  #peerNode(id: NodeId): PeerNode {
    let found = this.#peerNodes.find((node) => node.id === id);
    if (found === undefined) {
      found = new PeerNode(id);
      this.#peerNodes.push(found);
    }
    return found;
  }
}

function awake({
  groupId,
  incarnation,
}: Pick<QuiescenceNotice, "groupId" | "incarnation">): QuiescenceNotice {
  return { groupId, incarnation, term: 0, index: 0 };
}

function wake(groups: ReadonlySet<GroupQuiescence>): void {
  for (const group of groups) {
    group.wake();
  }
}

const NO_TIMES = { sentAtMs: -1, echoedMs: -1, clockMs: 0 } as const;
