// Hot path: per call. Bench: apps/bench service.
import { crc32 } from "@dt/codec";
import { ServiceError, Status } from "@dt/rpc";
import { BLOCKED, LIMIT, Rejection } from "../errors.ts";
import { REPORT_MS, type SlowCall } from "../watchdog/protocol.ts";
import type { Call, ShardContext } from "./shard-context.ts";

const REMEMBERED_MS = 60_000;
/** If the reports of a running call end, its node has failed. The call then waits for this time, plus as long as it had run. */
const SILENCE_MS = 2000;
/** A client retries immediately, so the response to a call that must wait is delayed. */
const RETRY_MS = 200;
/** The calls of a method wait this long for a node that no longer reports. They then fail, so that the caller learns why. */
const RESTART_MS = 5000;
/** The client of a live read has left a node that is silent for this long. */
const MAX_LIVE_MS = 3000;
/** The leader runs a write, then applies it, and then the followers do. */
const RUNS = 4;

interface KnownCall extends SlowCall {
  /** The call has returned too soon to cause an election, and has not run longer since. */
  readonly isBrief: boolean;
  readonly cancel: () => void;
}

/** Identifies a call and its retries on every member. Never `NO_KEY`. The callers of a live read share its key. */
export function keyOf(
  command: number,
  body: Buffer,
  start: number,
  end: number,
  call: Call,
): number {
  const caller = call.live === undefined ? call.caller : "";
  let key = crc32(body, start, end, command) | 0;
  for (let at = 0; at < caller.length; at++) {
    key = Math.imul(key ^ (caller.codePointAt(at) as number), 0x0100_0193);
  }
  return key || 1;
}

/** Remembers the calls that have blocked a member of the shard, so that their retries do not block the other members too. */
export class SlowCalls {
  readonly #context: ShardContext;
  readonly #calls = new Map<number, KnownCall>();
  /** The last report of each node that is unavailable because of a method. */
  readonly #blocked = new Map<number, SlowCall & { readonly atMs: number }>();

  constructor(context: ShardContext) {
    this.#context = context;
  }

  /** With `isForAnyReplica`, brief reads do not count, so that they can run on several replicas at once. */
  has(key: number, isForAnyReplica: boolean): boolean {
    const known = this.#calls.size > 0 ? this.#calls.get(key) : undefined;
    return known !== undefined && !(isForAnyReplica && known.isBrief);
  }

  /** Whether all calls of this method must wait for another node. */
  holds(name: string): boolean {
    if (this.#blocked.size === 0) {
      return false;
    }
    const slowMs = this.#context.group.options.electionTimeoutMinMs / 2;
    for (const { method, state, ms } of this.#blocked.values()) {
      if (method === name && (state === "killed" || ms >= slowMs)) {
        return true;
      }
    }
    return false;
  }

  note(call: SlowCall): void {
    if (call.nodeId !== undefined && call.state === "returned") {
      this.#blocked.delete(call.nodeId);
    } else if (call.nodeId !== undefined) {
      const report = { ...call, atMs: this.#context.nowMs() };
      this.#blocked.set(call.nodeId, report);
      this.#awaitNode(call.nodeId, report);
    }
    const { key, ms, state } = call;
    const keptMs = Math.min(state === "running" ? SILENCE_MS + ms : Infinity, REMEMBERED_MS);
    const before = this.#calls.get(key);
    const { electionTimeoutMinMs, heartbeatMs } = this.#context.group.options;
    const isBrief =
      ms < electionTimeoutMinMs - heartbeatMs &&
      (state === "returned" || (state === "running" && before?.isBrief === true));
    before?.cancel();
    const cancel = this.#context.after(keptMs, () => this.#calls.delete(key));
    this.#calls.set(key, { ...call, isBrief, cancel });
  }

  /** A call has run on this node. */
  onReturned(key: number, ms: number): void {
    if (ms >= REPORT_MS) {
      this.note({ key, ms, state: "returned" });
    }
  }

  /** The error for a live read that has run for `ms`, or null if the leader can afford that. */
  liveError(name: string, ms: number): Rejection | null {
    const { options, configuration } = this.#context.group;
    const safeMs = configuration.voters.length > 1 ? options.electionTimeoutMinMs : Infinity;
    return ms < Math.max(REPORT_MS, Math.min(safeMs, MAX_LIVE_MS))
      ? null
      : new Rejection(
          LIMIT,
          `${name} has blocked the leader for ${ms} ms, which is too slow for a live read`,
        );
  }

  /** Resolves with the call's error, or with null when it may run. */
  async admit(
    key: number,
    name: string,
    isWrite: boolean,
    isForAnyReplica: boolean,
    call: Call,
  ): Promise<ServiceError | null> {
    const { group } = this.#context;
    const isKnown = this.has(key, isForAnyReplica);
    // With this status, a client of any version draws no conclusion about its earlier attempts.
    const status = isWrite ? Status.flowControl : Status.invalid;
    if (this.holds(name) && (!isKnown || this.#calls.get(key)?.state === "returned")) {
      const message = `${name} has blocked another node, and isolateSlowMethods disables it until that node is back`;
      const isOverdue = [...this.#blocked.values()].some(
        ({ method, atMs }) => method === name && this.#context.nowMs() - atMs >= RESTART_MS,
      );
      return isOverdue && call.live === undefined
        ? new ServiceError(status, BLOCKED, message)
        : this.#retryLater(message);
    }
    if (!isKnown) {
      return null;
    }
    const { ms, state, cancel } = this.#calls.get(key) as KnownCall;
    const liveError = call.live && this.liveError(name, ms);
    if (liveError) {
      return liveError;
    }
    if (state === "killed") {
      const message = `${name} has exceeded maxBlockMs with this input, and is rejected for a minute`;
      return new ServiceError(status, BLOCKED, message);
    }
    if (state === "running") {
      return this.#retryLater(
        `${name} has been blocking another node with this input for ${ms} ms`,
      );
    }
    if (group.isLeader) {
      // The run notes the call again if it is still slow.
      cancel();
      this.#calls.delete(key);
      if (ms > group.options.electionTimeoutMinMs / 2) {
        await group.postponeElections(RUNS * ms);
      }
    }
    return null;
  }

  async #retryLater(message: string): Promise<ServiceError> {
    const { clock } = this.#context.group;
    await new Promise<void>((resolve) => void clock.setTimer(clock.nowMs() + RETRY_MS, resolve));
    return new ServiceError(Status.notReady, BLOCKED, message);
  }

  /** Forgets a report when its node responds or is no longer a member. */
  #awaitNode(nodeId: number, call: SlowCall): void {
    const context = this.#context;
    const isLast = (): boolean => this.#blocked.get(nodeId) === call;
    const check = async (): Promise<void> => {
      if ((await context.askMembers()).get(nodeId) === null) {
        this.#awaitNode(nodeId, call);
      } else if (isLast()) {
        this.#blocked.delete(nodeId);
      }
    };
    context.after(2 * REPORT_MS, () => void (isLast() && check()));
  }
}
