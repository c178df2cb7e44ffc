import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { KvStateMachine } from "@dt/kv";
import type { Member, RaftGroup, RaftServer, Logger } from "@dt/raft";
import type { FileSystem } from "@dt/raft-log-file";
import { removeIfThere, withFile, writeFrom } from "@dt/raft-log-file/internal";
import type { NodeClient } from "../config-group/node-client.ts";
import { askNodes } from "../status/node-reports.ts";
import { DiskSpace, type Space } from "./disk-space.ts";

const POLL_MS = 500;
const ASK_MS = 2000;
/** The interval between attempts to transfer leadership to a node with free space. */
const TRANSFER_MS = 10_000;
/** The reserve and its file are each this fraction of the file system, up to the limits below. */
const SHARE = 0.01;
const MAX_LEFT_BYTES = 64 << 20;
const MAX_HELD_BYTES = 4 << 20;
const RANDOM_BYTES = 1 << 20;
/** The name of the reserve file in the data directory. */
export const RESERVE_FILE = "reserve";

/**
 * Reserves disk space for deletes by rejecting puts before the disk is full. A file protects part of the reserve from
 * other programs, and is deleted when they fill the disk.
 */
export class DiskGuard {
  /** Whether trees may grow. */
  hasSpace = true;
  readonly #raft: Pick<RaftServer, "groups" | "nodeId">;
  readonly #client: Pick<NodeClient, "raft">;
  readonly #logger: Logger;
  readonly #disk: DiskSpace;
  readonly #file: string;
  readonly #timer: NodeJS.Timeout;
  /** The size of the reserve file, or 0 if there is none. */
  #heldBytes = -1;
  #isLow = false;
  #checking: Promise<void> | null = null;
  #triedMs = -Infinity;

  /** `path` is the data directory. */
  constructor(
    path: string,
    raft: Pick<RaftServer, "groups" | "nodeId">,
    client: Pick<NodeClient, "raft">,
    logger: Logger,
    fileSystem?: FileSystem,
  ) {
    this.#raft = raft;
    this.#client = client;
    this.#logger = logger;
    this.#disk = new DiskSpace(path, fileSystem);
    this.#file = join(path, RESERVE_FILE);
    this.#timer = setInterval(() => {
      this.#checking ??= this.#check().finally(() => {
        this.#checking = null;
      });
    }, POLL_MS).unref();
  }

  /** Reported to other nodes, so that they do not transfer leadership to this one. */
  get isLow(): boolean {
    return this.#isLow;
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#checking;
  }

  /** Never rejects. */
  async #check(): Promise<void> {
    try {
      const space = await this.#disk.read();
      if (space !== null) {
        await this.#update(space);
      }
    } catch (error) {
      this.#logger.debug(
        { reason: String(error) },
        "disk space check failed; the reserve is unchanged",
      );
    }
  }

  async #update({ freeBytes, sizeBytes }: Space): Promise<void> {
    const { fileSystem } = this.#disk;
    if (this.#heldBytes < 0) {
      this.#heldBytes = await withFile(fileSystem, this.#file, (file) => file.size()).catch(
        () => 0,
      );
    }
    const left = Math.min(sizeBytes * SHARE, MAX_LEFT_BYTES);
    const held = Math.floor(Math.min(sizeBytes * SHARE, MAX_HELD_BYTES));
    const isHeld = this.#heldBytes > 0;
    // Once the file is deleted, its space is for deletes only.
    this.#isLow = freeBytes < left + (isHeld ? 0 : held);
    if (isHeld && freeBytes < held / 4) {
      this.#heldBytes = 0;
      await removeIfThere(fileSystem, this.#file);
    } else if (!isHeld && freeBytes > left + 2 * held) {
      // Random bytes, so that the file system cannot compress the file.
      const bytes = Buffer.alloc(held, randomBytes(RANDOM_BYTES));
      await removeIfThere(fileSystem, this.#file);
      await withFile(
        fileSystem,
        this.#file,
        (file) => writeFrom(file, bytes, 0, held, 0),
        "create",
      );
      this.#heldBytes = held;
    }
    if (this.#isLow) {
      await this.#transferLeadership();
    }
    if (this.hasSpace === this.#isLow) {
      this.hasSpace = !this.#isLow;
      this.#logger.warn(
        { freeBytes },
        this.#isLow
          ? "the disk is nearly full; rejecting puts"
          : "disk space is available again; accepting puts",
      );
    }
  }

  /** Transfers the leadership of trees, and of groups with a store, to nodes with free space, if there are any. */
  async #transferLeadership(): Promise<void> {
    const nowMs = performance.now();
    const led = this.#raft.groups().filter((group) => this.#leadsGuarded(group));
    if (led.length === 0 || nowMs - this.#triedMs < TRANSFER_MS) {
      return;
    }
    this.#triedMs = nowMs;
    // Puts are accepted until this completes, so an unreachable node is waited for once and not for each tree.
    const others = new Map(
      led.flatMap((group) => this.#othersOf(group)).map((member) => [member.nodeId, member]),
    );
    const responses = await askNodes(this.#client.raft, [...others.values()], ASK_MS);
    const free = responses.filter(({ report }) => report !== null && !report.lacksSpace);
    await Promise.all(
      led.map(async (group) => {
        const ids = this.#othersOf(group).map(({ nodeId }) => nodeId);
        const successor = free.find(({ nodeId }) => ids.includes(nodeId));
        if (successor !== undefined) {
          await group.transferLeadership(successor.nodeId).catch(() => {}); // Retried later.
        }
      }),
    );
  }

  /** The other nodes that can lead the group. */
  #othersOf({ configuration }: RaftGroup<never>): Member[] {
    const { members, voters, witnesses = [] } = configuration;
    return members.filter(
      ({ nodeId }) =>
        nodeId !== this.#raft.nodeId && voters.includes(nodeId) && !witnesses.includes(nodeId),
    );
  }

  #leadsGuarded(group: RaftGroup<never>): boolean {
    return (
      (group.stateMachine instanceof KvStateMachine || "store" in group.stateMachine) &&
      group.stopped === null &&
      group.status().role === "leader"
    );
  }
}
