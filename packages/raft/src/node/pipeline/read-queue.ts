import type { Clock } from "@dt/fiber";
import type { RaftError } from "../../errors.ts";
import type { ReadWaiter } from "../state-machine.ts";
import { WaiterGuard } from "./waiter-guard.ts";

/** A group serves reads for this long in one event loop turn. */
const SLICE_MS = 20;
/** The clock is read after this many reads, and after every read once they have been slow. */
const READS_PER_CLOCK_READ = 8;
const SLOW_MS = 1;

/** Spreads expensive reads over several event loop turns. */
export interface ReadPace {
  readonly clock: Pick<Clock, "nowMs" | "defer">;
  /** Asks for another call of `serve`. */
  onMore(): void;
}

/** Reads that share a confirmation round and wait for the same index. */
interface Round {
  readonly token: number;
  readonly waiters: ReadWaiter[];
  /** The read index; Infinity until the round is granted. */
  index: number;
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
  readonly #pace: ReadPace | null;
  /** The time slice of this event loop turn is used up. */
  #isPaused = false;
  readonly #resume = (): void => {
    this.#isPaused = false;
    this.#pace?.onMore();
  };

  constructor(waiters: WaiterGuard = new WaiterGuard(), pace: ReadPace | null = null) {
    this.#waiters = waiters;
    this.#pace = pace;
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
    this.#rounds.push({ token, waiters: this.#pending, index: Infinity, done: 0 });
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

  /** Serves every granted round whose index is applied, or as many reads as fit in the time slice. */
  serve(appliedIndex: number): void {
    if (this.#count === 0 || this.#isPaused) {
      return;
    }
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
    const clock = this.#pace?.clock;
    const startMs = clock?.nowMs() ?? 0;
    let checkedMs = startMs;
    let untilCheck = 1;
    for (const round of rounds) {
      while (round.done < round.waiters.length) {
        this.#count--;
        this.#waiters.ready(round.waiters[round.done++] as ReadWaiter);
        if (--untilCheck === 0 && clock !== undefined && this.#count > 0) {
          const nowMs = clock.nowMs();
          if (nowMs - startMs >= SLICE_MS) {
            this.#isPaused = true;
            clock.defer(this.#resume);
            return;
          }
          untilCheck = nowMs - checkedMs >= SLOW_MS ? 1 : READS_PER_CLOCK_READ;
          checkedMs = nowMs;
        }
      }
    }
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
