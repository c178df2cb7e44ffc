import type { RaftError } from "../../errors.ts";
import type { ReadWaiter } from "../state-machine.ts";
import { WaiterGuard } from "./waiter-guard.ts";

/** The clock is read after this many reads, and after every read once they have been slow. */
const READS_PER_CLOCK_READ = 8;
const SLOW_MS = 1;

/** The host's scheduler, which spreads expensive reads over several event loop turns. */
export interface ReadLane {
  nowMs(): number;
  hasTime(nowMs: number): boolean;
  defer(task: () => void): void;
}

/** Reads that share a confirmation round and wait for the same index. */
interface Round {
  readonly token: number;
  readonly waiters: ReadWaiter[];
  /** The read index; Infinity until the round is granted. */
  index: number;
  /** When `overdueIndex` first saw the round granted. */
  grantedMs: number;
  /** The number of waiters that have been served or failed. */
  done: number;
}

/**
 * Linearizable reads that could not be served immediately. All reads of a turn share a token, so one
 * heartbeat round confirms them. A granted round waits until its read index is applied.
 */
export class ReadQueue {
  readonly #waiters: WaiterGuard;
  #pending: ReadWaiter[] = [];
  #rounds: Round[] = [];
  #nextToken = 1;
  #count = 0;
  readonly #lane: ReadLane | undefined;
  /** The reads wait for their lane. */
  #isPaused = false;
  readonly #resume: () => void;

  /** `onMore` must call `serve`. Without a lane, `serve` never stops early. */
  constructor(waiters: WaiterGuard = new WaiterGuard(), lane?: ReadLane, onMore?: () => void) {
    this.#waiters = waiters;
    this.#lane = lane;
    this.#resume = () => {
      this.#isPaused = false;
      onMore?.();
    };
  }

  /** The number of waiting reads. */
  get count(): number {
    return this.#count;
  }

  get hasPending(): boolean {
    return this.#count > 0 && this.#pending.length > 0;
  }

  add(waiter: ReadWaiter): void {
    this.#pending.push(waiter);
    this.#count++;
  }

  /** Opens a round for the pending reads and returns its token. */
  openRound(): number {
    const token = this.#nextToken++;
    this.#rounds.push({
      token,
      waiters: this.#pending,
      index: Infinity,
      grantedMs: Infinity,
      done: 0,
    });
    this.#pending = [];
    return token;
  }

  grant(token: number, index: number): void {
    for (const round of this.#rounds) {
      if (round.token === token) {
        round.index = index;
      }
    }
  }

  /** Serves every granted round whose index is applied, or as many reads as the turn has time for. */
  serve(appliedIndex: number): void {
    // The rest is a separate method, because its closures would allocate a context on every call.
    if (this.#count > 0 && !this.#isPaused) {
      this.#serveReady(appliedIndex);
    }
  }

  #serveReady(appliedIndex: number): void {
    const ready = this.#rounds.filter((round) => round.index <= appliedIndex);
    if (ready.length === 0) {
      return;
    }
    this.#serveSlice(ready);
    this.#rounds = this.#rounds.filter(
      (round) => round.index > appliedIndex || round.done < round.waiters.length,
    );
  }

  #serveSlice(rounds: readonly Round[]): void {
    const lane = this.#lane;
    let checkedMs = this.#count > 1 ? (lane?.nowMs() ?? 0) : 0;
    let untilCheck = 1;
    for (const round of rounds) {
      while (round.done < round.waiters.length) {
        this.#count--;
        this.#waiters.ready(round.waiters[round.done++] as ReadWaiter);
        if (--untilCheck === 0 && lane !== undefined && this.#count > 0) {
          const nowMs = lane.nowMs();
          if (!lane.hasTime(nowMs)) {
            this.#isPaused = true;
            lane.defer(this.#resume);
            return;
          }
          untilCheck = nowMs - checkedMs >= SLOW_MS ? 1 : READS_PER_CLOCK_READ;
          checkedMs = nowMs;
        }
      }
    }
  }

  /** The highest index for which a granted round has waited `limitMs`, or 0 if none has. Must be called regularly. */
  overdueIndex(appliedIndex: number, nowMs: number, limitMs: number): number {
    let overdue = 0;
    for (const round of this.#rounds) {
      if (round.index > appliedIndex && round.index < Infinity) {
        round.grantedMs = Math.min(round.grantedMs, nowMs);
        overdue = nowMs - round.grantedMs >= limitMs ? Math.max(overdue, round.index) : overdue;
      }
    }
    return overdue;
  }

  drop(token: number, error: RaftError): void {
    const dropped = this.#rounds.filter((round) => round.token === token);
    this.#rounds = this.#rounds.filter((round) => round.token !== token);
    for (const round of dropped) {
      this.#failRound(round, error);
    }
  }

  failAll(error: RaftError): void {
    const rounds = this.#rounds;
    const pending = this.#pending;
    this.#rounds = [];
    this.#pending = [];
    for (const round of rounds) {
      this.#failRound(round, error);
    }
    this.#fail(pending, error);
  }

  #failRound(round: Round, error: RaftError): void {
    const left = round.waiters.slice(round.done);
    round.done = round.waiters.length;
    this.#fail(left, error);
  }

  #fail(waiters: ReadWaiter[], error: RaftError): void {
    this.#count -= waiters.length;
    for (const waiter of waiters) {
      this.#waiters.fail(waiter, error);
    }
  }
}
