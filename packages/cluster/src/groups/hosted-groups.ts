import {
  RaftError,
  type GroupOptions,
  type Member,
  type RaftGroup,
  type RaftServer,
  type Logger,
} from "@dt/raft";
import type { DataDirectory, FileLogOptions } from "@dt/raft-log-file";
import { addBackupService } from "../backup/backup-service.ts";
import { FIRST_WITNESS, type GroupEntry } from "../metadata/group-entry.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { groupOptionsOn, type GroupLimits } from "../node/group-limits.ts";
import { logRecovery } from "../node/recovery-log.ts";
import { requireFreeFiles } from "./free-files.ts";
import type { GroupKinds, GroupParts, GroupNode } from "./group-kinds.ts";

interface HostOptions extends GroupLimits {
  readonly storage: FileLogOptions;
}

/** The initial state of a replica. */
export interface GroupStart {
  /** Empty for a node that waits to be added. */
  readonly members: readonly Member[];
  /** The first leader of a new group. Null if the replica existed before, or waits to be added. */
  readonly firstLeader: number | null;
}

export interface GroupEvents {
  readonly onLeading: (term: number | null) => void;
  readonly onFailed: (error: RaftError) => void;
}

/** Starts, updates and stops groups on this node. Merges the options of the node, the kind and the entry. */
export class HostedGroups {
  readonly #raft: RaftServer;
  readonly #data: DataDirectory;
  readonly #config: HostOptions;
  readonly #logger: Logger;
  readonly #node: GroupNode;
  readonly #kinds: GroupKinds;
  /** The parts of each opened group. */
  readonly #opened = new Map<number, Pick<GroupParts, "options" | "onStopped">>();
  /** The number of groups that are starting. */
  #starting = 0;

  constructor(
    raft: RaftServer,
    data: DataDirectory,
    config: HostOptions,
    logger: Logger,
    node: GroupNode,
    kinds: GroupKinds,
  ) {
    this.#kinds = kinds;
    this.#node = node;
    this.#raft = raft;
    this.#data = data;
    this.#config = config;
    this.#logger = logger;
  }

  /** Rejects with DT_SERVER_GROUP_KIND, with an error thrown by the kind, or like `addGroup` of @dt/raft. */
  async open(
    groupId: number,
    entry: GroupEntry,
    { members, firstLeader }: GroupStart,
    events: GroupEvents,
  ): Promise<RaftGroup<never>> {
    const made = this.#kinds.get(entry.kind)(groupId, entry, this.#node) as GroupParts<never>;
    this.#opened.set(groupId, made);
    const { storage } = this.#config;
    // A replica that failed to start may still hold the log open.
    await this.#raft.removeGroup(groupId, { keepData: true });
    requireFreeFiles(this.#data.path, this.#starting);
    const onRecovery = logRecovery(this.#logger, groupId);
    const log = this.#data.log(groupId, { ...storage, onRecovery });
    made.onLog?.(log);
    const snapshots = this.#data.snapshots(groupId);
    this.#starting++;
    try {
      return await this.#raft.addGroup<never>({
        groupId,
        incarnation: entry.incarnation,
        members,
        // The first witness only. The group's log records later ones.
        witness: {
          store: this.#node.witnesses,
          nodeId: entry.witness === undefined ? undefined : FIRST_WITNESS,
        },
        stateMachine: made.stateMachine,
        commands: (table, group) => {
          made.commands?.(table, group);
          addBackupService(table, { group, snapshots, identity: () => this.#data.identity });
        },
        log,
        snapshots,
        options: this.#optionsOf(groupId, entry),
        firstLeader: firstLeader ?? undefined,
        // Every node supports the config group's feature level. A higher one would lock out a slow
        // node during a rolling upgrade.
        assumedLevel: this.#raft.group(CONFIG_GROUP_ID)?.status().level ?? 0,
        ...events,
        onLeading: (term) => {
          made.onLeading?.(term);
          events.onLeading(term);
        },
      });
    } catch (error) {
      // `addGroup` leaves both open when it rejects. A retry or a removal opens them again.
      if (!(error instanceof RaftError && error.code === "DT_RAFT_LOG_DAMAGED")) {
        await Promise.all([log.close(), snapshots.close()]);
      }
      throw error;
    } finally {
      this.#starting--;
    }
  }

  /** Rejects with DT_RAFT_OPTIONS, in which case nothing has changed. */
  async update(groupId: number, entry: GroupEntry): Promise<void> {
    await this.#raft.updateGroup(groupId, this.#optionsOf(groupId, entry));
  }

  /** Stops a group and keeps its data. */
  async stop(groupId: number): Promise<void> {
    await this.#raft.removeGroup(groupId, { keepData: true });
    this.#forget(groupId);
  }

  /** Stops a group if it is running, and deletes its data. Idempotent. */
  async remove(groupId: number): Promise<void> {
    await this.#raft.removeGroup(groupId);
    this.#forget(groupId);
    const log = this.#data.log(groupId, this.#config.storage);
    await log.close();
    await this.#data.snapshots(groupId).removeAll();
    // Last, because removing the log makes the data directory forget the group.
    await log.remove();
  }

  #forget(groupId: number): void {
    const made = this.#opened.get(groupId);
    this.#opened.delete(groupId);
    made?.onStopped?.();
  }

  #optionsOf(groupId: number, entry: GroupEntry): GroupOptions {
    return groupOptionsOn(this.#config, this.#opened.get(groupId)?.options, entry.options);
  }
}
