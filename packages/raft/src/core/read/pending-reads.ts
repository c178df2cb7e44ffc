import type { NodeId } from "../message.ts";

/**
 * Reads on a leader that wait for a quorum to confirm its leadership, oldest first. The leader assigns
 * each an increasing token, regardless of the requester. A retried request gets a new token.
 */
export class PendingReads {
  /** The newest token ever seen on this node. */
  newestToken = 0;
  /** The newest token sent in a heartbeat round, see rounds.ts. */
  askedToken = 0;
  /** When that round was sent, and whether it went to every member. */
  askedMs = 0;
  isAllAsked = false;
  /** The newest token that a quorum acknowledged. It is below `askedToken` while a round is in flight. */
  confirmedToken = 0;
  /** The length of each list. */
  count = 0;
  readonly tokens: number[] = [];
  readonly indexes: number[] = [];
  /** The requester's own token for each read. */
  readonly requests: number[] = [];
  /** The requesting node; 0 = the local host. */
  readonly askers: NodeId[] = [];
  /** The requester's run, see `ReadIndex`. */
  readonly runs: number[] = [];

  /** Returns a token that is above all earlier ones and at least `floor`. */
  nextToken(floor: number): number {
    this.newestToken = Math.max(this.newestToken + 1, floor);
    return this.newestToken;
  }

  /**
   * Keeps at most two reads per remote member, the oldest and the newest, because a response covers all of its
   * earlier requests. Keeping the oldest prevents starvation of a member that sends requests continuously.
   */
  add(token: number, index: number, request: number, asker: NodeId, run: number): void {
    if (asker !== 0) {
      this.#dropNewestOf(asker);
    }
    this.tokens.push(token);
    this.indexes.push(index);
    this.requests.push(request);
    this.askers.push(asker);
    this.runs.push(run);
    this.count++;
  }

  dropFirst(count: number): void {
    this.#drop(0, count);
  }

  /** Discards all pending reads and rounds after the loss of leadership. */
  abandon(): void {
    this.dropFirst(this.count);
    this.askedToken = this.newestToken;
    this.confirmedToken = this.newestToken;
  }

  clone(): PendingReads {
    const copy = new PendingReads();
    copy.newestToken = this.newestToken;
    copy.askedToken = this.askedToken;
    copy.askedMs = this.askedMs;
    copy.isAllAsked = this.isAllAsked;
    copy.confirmedToken = this.confirmedToken;
    copy.count = this.count;
    copy.tokens.push(...this.tokens);
    copy.indexes.push(...this.indexes);
    copy.requests.push(...this.requests);
    copy.askers.push(...this.askers);
    copy.runs.push(...this.runs);
    return copy;
  }

  /** Drops the requester's newest read, unless it is its only one. */
  #dropNewestOf(asker: NodeId): void {
    const at = this.askers.lastIndexOf(asker);
    if (at > 0 && this.askers.indexOf(asker) < at) {
      this.#drop(at, 1);
    }
  }

  #drop(at: number, count: number): void {
    this.tokens.splice(at, count);
    this.indexes.splice(at, count);
    this.requests.splice(at, count);
    this.askers.splice(at, count);
    this.runs.splice(at, count);
    this.count = this.tokens.length;
  }
}
