import { CallQueue } from "./call-queue.ts";
import type { Link } from "./link.ts";
import type { LeaderWaiter } from "./node-seeker.ts";

/** Where the calls of one group go. */
export class GroupRoute {
  readonly groupId: number;
  /** The link to the leader, as far as known; null while it is being looked for. */
  leader: Link | null = null;
  /** Calls and streams that wait until the leader is known, in the order of their start. */
  readonly waiting: Set<LeaderWaiter> = new Set();
  /** Calls that wait for room on the connection to the leader, in the order of their start. */
  readonly backlog: CallQueue = new CallQueue();
  isSearching = false;
  /** Sends calls that their maker still gathers; null for none. */
  gathered: (() => void) | null = null;

  constructor(groupId: number) {
    this.groupId = groupId;
  }

  /** What was made before a call leaves before it. */
  sendGathered(): void {
    const send = this.gathered;
    if (send !== null) {
      this.gathered = null;
      send();
    }
  }

  /** None of them waits any more. */
  takeWaiting(): readonly LeaderWaiter[] {
    const waiters = [...this.waiting];
    this.waiting.clear();
    return waiters;
  }
}
