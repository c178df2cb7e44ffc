import type { Clock } from "@dt/fiber";
import type { GroupDispatcher } from "@dt/rpc/internal";
import { membersOf } from "../core/membership/membership.ts";
import type { Logger } from "../node/logger.ts";
import type { RaftGroup } from "../node/raft-group.ts";
import type { RpcTransport } from "./peers/rpc-transport.ts";

/** Shuts groups down gracefully, so that no election is needed and no response is lost. */
export class GroupShutdown {
  readonly #transport: RpcTransport;
  readonly #requests: GroupDispatcher;
  readonly #clock: Clock;
  readonly #logger: Logger;

  constructor(transport: RpcTransport, requests: GroupDispatcher, clock: Clock, logger: Logger) {
    this.#transport = transport;
    this.#requests = requests;
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * Transfers leadership of the groups, and waits for at most an election timeout, because the other voters may be stopping too.
   * Returns immediately if no other node is connected. Never rejects.
   */
  async transferLeadership(groups: readonly RaftGroup<never>[]): Promise<void> {
    const transfers = Promise.all(groups.map((group) => this.#transfer(group)));
    const waitMs = groups.reduce(
      (max, { options }) => Math.max(max, options.electionTimeoutMaxMs),
      0,
    );
    const { promise: timeIsUp, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(this.#clock.nowMs() + waitMs, resolve);
    await Promise.race([transfers, timeIsUp, this.#transport.whenDisconnected()]);
    this.#clock.clearTimer(timer);
  }

  /**
   * Transfers leadership, then rejects new requests and waits for pending ones, for at most
   * `drainMs` in total. Never rejects.
   */
  async drain(group: RaftGroup<never>, drainMs: number): Promise<void> {
    const endMs = this.#clock.nowMs() + drainMs;
    const leftMs = (): number => Math.max(0, endMs - this.#clock.nowMs());
    const { promise: timeIsUp, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(endMs, resolve);
    await Promise.race([this.#transfer(group), timeIsUp]);
    this.#clock.clearTimer(timer);
    await group.drain(leftMs());
    // Handlers may be waiting for something other than the group.
    await this.#requests.retire(group.groupId, leftMs());
  }

  async #transfer(group: RaftGroup<never>): Promise<void> {
    const isOnlyMember = membersOf(group.configuration).every((id) => id === group.nodeId);
    if (isOnlyMember || group.status().role !== "leader" || group.stopped !== null) {
      return;
    }
    try {
      await group.transferLeadership();
    } catch (error) {
      this.#logger.info({ groupId: group.groupId, err: error }, "leadership transfer failed");
    }
  }
}
