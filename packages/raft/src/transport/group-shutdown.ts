import type { Clock } from "@dt/fiber";
import type { GroupDispatcher } from "@dt/rpc";
import type { Logger } from "../node/logger.ts";
import type { RaftGroup } from "../node/raft-group.ts";
import type { RpcTransport } from "./peers/rpc-transport.ts";

/** What groups do before they end here, so that nobody has to wait for an election, or loses an answer. */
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

  /** Has other voters lead; ends at once when every other node is gone. Never rejects. */
  async handOver(groups: readonly RaftGroup<never>[]): Promise<void> {
    const transfers = Promise.all(groups.map((group) => this.#transfer(group)));
    await Promise.race([transfers, this.#transport.whenDisconnected()]);
  }

  /**
   * Has another voter lead, then refuses new requests and waits for the answers to those that are there: for `drainMs`
   * altogether. Never rejects.
   */
  async drain(group: RaftGroup<never>, drainMs: number): Promise<void> {
    const endMs = this.#clock.nowMs() + drainMs;
    const leftMs = (): number => Math.max(0, endMs - this.#clock.nowMs());
    const { promise: timeIsUp, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(endMs, resolve);
    await Promise.race([this.#transfer(group), timeIsUp]);
    this.#clock.clearTimer(timer);
    await group.drain(leftMs());
    // Handlers may wait for something else than the group.
    await this.#requests.retire(group.groupId, leftMs());
  }

  async #transfer(group: RaftGroup<never>): Promise<void> {
    if (group.status().role !== "leader" || group.stopped !== null) {
      return;
    }
    try {
      await group.transferLeadership();
    } catch (error) {
      this.#logger.info({ groupId: group.groupId, err: error }, "nobody took over");
    }
  }
}
