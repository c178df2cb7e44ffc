import type { Link } from "../discovery/link.ts";

/**
 * The writes that a route has in flight to one node. Once that node has turned a call away, it is about to return the others too,
 * so a write to the next leader would overtake them.
 */
export class OpenWrites {
  readonly link: Link;
  count = 0;
  /** Until when the route waits for them, in performance.now() time. 0 until the node turns a call away. */
  untilMs = 0;

  constructor(link: Link) {
    this.link = link;
  }

  /** Whether later calls must wait. */
  areAwaited(): boolean {
    return this.untilMs > 0 && this.count > 0 && performance.now() < this.untilMs;
  }
}
