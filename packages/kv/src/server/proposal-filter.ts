import type { Freshness, Proposal, ReadWaiter } from "@dt/raft";
import type { KvResult } from "../state-machine.ts";
import type { GroupHandle } from "./group-handle.ts";

/** A handle that intercepts `propose`, and forwards everything else to the group. */
export abstract class ProposalFilter implements GroupHandle {
  protected readonly group: GroupHandle;
  readonly status?: NonNullable<GroupHandle["status"]>;

  constructor(group: GroupHandle) {
    this.group = group;
    if (group.status !== undefined) {
      this.status = group.status.bind(group);
    }
  }

  abstract propose(
    kind: number,
    body: Buffer,
    start: number,
    end: number,
    proposal: Proposal<KvResult>,
  ): void;

  get stopped(): unknown {
    return this.group.stopped;
  }

  get options(): NonNullable<GroupHandle["options"]> {
    return this.group.options ?? {};
  }

  isRetry(): boolean {
    return this.group.isRetry?.() === true;
  }

  canReadNow(): boolean {
    return this.group.canReadNow();
  }

  read(waiter: ReadWaiter, mayAskLeader?: boolean): void {
    this.group.read(waiter, mayAskLeader);
  }

  freshness(): Freshness {
    return this.group.freshness();
  }
}
