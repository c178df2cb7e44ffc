import { ClockReadings } from "../../core/read/clock-readings.ts";
import type { NodeId } from "../../core/message.ts";
import type { NodeHeartbeat, QuiescenceNotice } from "./node-heartbeat.ts";
import type { GroupQuiescence } from "./group-quiescence.ts";

/** Another node, as the groups of this one know it that sleep together with theirs on that one. */
export class PeerNode {
  readonly id: NodeId;
  /** When it was asked for its first node heartbeat. */
  greetedMs = -Infinity;
  /** Its run, and the number of its newest node heartbeat; 0 = it was never heard. */
  run = 0;
  number = 0;
  /** When it was heard last, and when that began to matter. */
  heardMs = -Infinity;
  watchedSinceMs = 0;
  /** When the newest node heartbeat was sent that it has answered. */
  ackedSentAtMs = -1;
  /** What its clock showed. */
  readonly clocks: ClockReadings = new ClockReadings();
  /** The reading of this node's clock that it gave back last. */
  coveredMs = 0;
  /** Those that it follows, and those that it leads. */
  readonly led = new Set<GroupQuiescence>();
  readonly followed = new Set<GroupQuiescence>();
  /** Led by this node, with a member on that one that was silent when they fell asleep. */
  readonly missing = new Set<GroupQuiescence>();
  /** So long it may be silent, for the group that is most easily alarmed. */
  patienceMs = Infinity;
  /** Node heartbeats of it were lost, and it has not been told yet. */
  hasMissed = false;
  #notices: QuiescenceNotice[] = [];
  #sent = 0;

  constructor(id: NodeId) {
    this.id = id;
  }

  get count(): number {
    return this.led.size + this.followed.size;
  }

  get hasNews(): boolean {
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

  tell(notice: QuiescenceNotice): void {
    this.#notices.push(notice);
  }

  isSilent(nowMs: number): boolean {
    return nowMs - Math.max(this.heardMs, this.watchedSinceMs) >= this.patienceMs;
  }

  /** The next one to it, with all news. */
  heartbeat(
    run: number,
    times: Pick<NodeHeartbeat, "sentAtMs" | "answersMs" | "clockMs">,
  ): NodeHeartbeat {
    const notices = this.#notices;
    const { hasMissed } = this;
    const { coveredMs } = this.clocks;
    this.#notices = [];
    this.hasMissed = false;
    return { run, number: ++this.#sent, hasMissed, ...times, coveredMs, notices };
  }

  /** Takes a node heartbeat that is the newest one. What another run had said and heard is void. */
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
