import { setTimeout as sleep } from "node:timers/promises";
import type { Logger, RaftClient, RaftGroup, RaftServer } from "@dt/raft";
import { NO_GROUP, nodeService } from "../admin/node-reports.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { MAX_AGE_MS, type AclAge } from "./acl-age.ts";

const RESPONSE_MS = 2000;

interface AclHandoverParts {
  readonly raft: RaftServer;
  readonly group: Pick<RaftGroup, "status" | "stopped">;
  readonly age: AclAge;
  readonly client: () => RaftClient;
  readonly logger: Logger;
}

/**
 * Transfers leadership away from a node whose permissions stay outdated. One broken link to the config group's leader would otherwise
 * make the node's groups unavailable. Only a node with newer metadata takes over, so an outage of the config group causes no series of transfers.
 */
export class AclHandover {
  readonly #parts: AclHandoverParts;
  #isRunning = false;

  constructor(parts: AclHandoverParts) {
    this.#parts = parts;
  }

  /** A request has found the permissions outdated. */
  onOutdated(): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      void this.#run()
        .catch((err: unknown) => this.#parts.logger.warn({ err }, "failed to transfer leadership"))
        .finally(() => (this.#isRunning = false));
    }
  }

  async #run(): Promise<void> {
    const { raft, group: config, age, logger } = this.#parts;
    // That request has started a confirmation, which usually succeeds.
    await sleep(MAX_AGE_MS / 2, null, { ref: false });
    if (config.stopped !== null || age.isRecent) {
      return;
    }
    const led = raft
      .groups()
      .filter((each) => each.groupId !== CONFIG_GROUP_ID && each.leader()?.nodeId === raft.nodeId);
    const ahead = led.length === 0 ? [] : await this.#nodesAhead();
    await Promise.all(
      led.map(async (group, at) => {
        const fit = await this.#successors(group, ahead);
        const to = fit[at % fit.length];
        if (to !== undefined && group.stopped === null && !age.isRecent) {
          const fields = { groupId: group.groupId, to };
          logger.warn(fields, "transferring leadership because the permissions are outdated");
          await group.transferLeadership(to);
        }
      }),
    );
  }

  /** An incomplete replica would give leadership back. */
  async #successors(group: RaftGroup<never>, ahead: readonly number[]): Promise<number[]> {
    const ids = group
      .successors()
      .map(({ nodeId }) => nodeId)
      .filter((id) => ahead.includes(id));
    const isAccepted = await Promise.all(ids.map(async (id) => group.acceptsSuccessor(id)));
    return ids.filter((_, at) => isAccepted[at] === true);
  }

  /** A node that is drained or does not respond is left out. */
  async #nodesAhead(): Promise<number[]> {
    const { raft, group, client } = this.#parts;
    const results = await Promise.allSettled(
      raft.transport.links.reached().map(async (member) => {
        const service = await nodeService(client(), member, RESPONSE_MS);
        const { isDrained } = await service.report({ firstGroupId: NO_GROUP });
        return isDrained ? [] : (await client().status(member, RESPONSE_MS)).groups;
      }),
    );
    const { appliedIndex } = group.status();
    return results
      .flatMap((result) => (result.status === "fulfilled" ? result.value : []))
      .filter((each) => each.groupId === CONFIG_GROUP_ID && each.appliedIndex > appliedIndex)
      .map(({ nodeId }) => nodeId);
  }
}
