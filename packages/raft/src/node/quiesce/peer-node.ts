import { ClockReadings } from "../../core/read/clock-readings.ts";
import type { NodeId } from "../../core/message.ts";
import type { NodeHeartbeat, QuiescenceNotice } from "./node-heartbeat.ts";
import type { GroupQuiescence } from "./group-quiescence.ts";

/** Another node with which this node shares quiescent groups. */
export class PeerNode {
  readonly id: NodeId;
  /** When it was last asked for an initial node heartbeat. */
  greetedMs = -Infinity;
  /** Its run and the sequence number of its latest node heartbeat; 0 if none was received. */
  run = 0;
  number = 0;
  /** When it was last heard from, and when monitoring began. */
  heardMs = -Infinity;
  watchedSinceMs = 0;
  /** The send time of the latest node heartbeat that it acknowledged. */
  ackedSentAtMs = -1;
  /** Readings of its clock. */
  readonly clocks: ClockReadings = new ClockReadings();
  /** The last reading of this node's clock that it echoed. */
  coveredMs = 0;
  /** The shared groups that this node leads, and those that the peer leads. */
  readonly led = new Set<GroupQuiescence>();
  readonly followed = new Set<GroupQuiescence>();
  /** Quiescent groups led by this node in which the peer's member is unresponsive. */
  readonly missing = new Set<GroupQuiescence>();
  /** How long it may be silent: the minimum over the shared groups. */
  patienceMs = Infinity;
  /** Some of its node heartbeats were lost, and it has not been notified yet. */
  hasMissed = false;
  #notices: QuiescenceNotice[] = [];
  #sent = 0;

  constructor(id: NodeId) {
    this.id = id;
  }

  get count(): number {
    return this.led.size + this.followed.size;
  }

  get hasUpdates(): boolean {
    return this.hasMissed || this.#notices.length > 0;
  }

  add(group: GroupQuiescence, isLed: boolean, nowMs: number): void {
    if (this.count === 0) {
      this.watchedSinceMs = nowMs;
      this.patienceMs = Infinity;
    }
    this.patienceMs = Math.min(this.patienceMs, group.patienceMs);
    (isLed ? this.led : this.followed).add(group);
  }

  has(group: GroupQuiescence): boolean {
    return this.led.has(group) || this.followed.has(group);
  }

  remove(group: GroupQuiescence): void {
    this.led.delete(group);
    this.followed.delete(group);
  }

  enqueue(notice: QuiescenceNotice): void {
    this.#notices.push(notice);
  }

  isSilent(nowMs: number): boolean {
    return nowMs - Math.max(this.heardMs, this.watchedSinceMs) >= this.patienceMs;
  }

  /** Builds the next node heartbeat, including all pending notices. */
  heartbeat(
    run: number,
    times: Pick<NodeHeartbeat, "sentAtMs" | "echoedMs" | "clockMs">,
  ): NodeHeartbeat {
    const notices = this.#notices;
    const { hasMissed } = this;
    const { coveredMs } = this.clocks;
    this.#notices = [];
    this.hasMissed = false;
    return { run, number: ++this.#sent, hasMissed, ...times, coveredMs, notices };
  }

  /** Records the latest node heartbeat. A new run invalidates the state of the previous one. */
  note({ run, number, clockMs }: NodeHeartbeat, nowMs: number): void {
    if (run !== this.run) {
      this.run = run;
      this.ackedSentAtMs = -1;
      this.coveredMs = 0;
    }
    this.number = number;
    this.heardMs = nowMs;
    if (clockMs > 0) {
      this.clocks.note(clockMs, run, nowMs);
    }
  }
}
