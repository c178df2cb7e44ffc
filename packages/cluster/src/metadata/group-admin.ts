import { setTimeout as sleep } from "node:timers/promises";
import { KvClient, type KvNode, type ReadOptions } from "@dt/kv";
import { RaftAdmin, type GroupOptions, type RaftClient, type WitnessPlace } from "@dt/raft";
import { askNodes, type NodeResponse } from "../admin/node-reports.ts";
import { ServerError } from "../errors.ts";
import { retryUntil } from "../retry-until.ts";
import { ClusterWitnessStore } from "../witness/cluster-witness-store.ts";
import { witnessesOf, witnessKey, WITNESSES } from "../witness/witness-entry.ts";
import {
  checkGroupEntry,
  decodeGroupEntry,
  encodeGroupEntry,
  FIRST_WITNESS,
  groupIdOf,
  groupKey,
  GROUPS,
  type GroupEntry,
  type ListedGroup,
} from "./group-entry.ts";
import { CONFIG_GROUP_ID, TOPICS } from "./names.ts";
import { checkNewGroup, hasBegun, isEnding } from "./new-group-check.ts";
import {
  REPLICAS_WITH_WITNESS,
  needsTopicCount,
  topicCounts,
  wantedReplicas,
} from "./wanted-replicas.ts";
import { whenSupported } from "./when-supported.ts";

export interface NewGroup {
  /** Default: the one after the highest that was ever used. */
  readonly groupId?: number | undefined;
  readonly kind: string;
  /** The nodes that vote in it. */
  readonly members: readonly number[];
  /** The wanted replica count. `ClusterAdmin.widen` adds the replicas that are missing. Default: the number of `members`. */
  readonly replicas?: number | undefined;
  readonly options?: GroupOptions | undefined;
  /** The topic of `@dt/mq` that it is a part of. */
  readonly topic?: string | undefined;
  /** Two members and a witness instead of three members, see "Two replicas" of @dt/raft. Default false. */
  readonly hasWitness?: boolean | undefined;
}

/** What of a group can be changed while it runs. */
export interface GroupChange {
  /** The nodes that are to vote in it. */
  readonly members?: readonly number[];
  /**
   * The wanted replica count. Default: the number of `members` if that changes, otherwise the count that the group has. With
   * two `members` it also records that the group wants a witness, which `ClusterAdmin.widen` adds.
   */
  readonly replicas?: number;
  /** All of them: those that are left out are as the kind and the servers have them. */
  readonly options?: GroupOptions;
}

export interface AdminOptions {
  /** Milliseconds that a call may take, or a step of several. Default 10 000. */
  readonly timeoutMs?: number;
}

interface StoredValue {
  readonly key: string;
  readonly value: Buffer;
  readonly revision: number;
}

export const ADMIN_TIMEOUT_MS = 10_000;
const PAUSE_MS = 100;
/** For one node to say what it has. */
const RESPONSE_MS = 2000;
/** For a group to say that it has a leader, before its nodes are asked one by one. */
const LEADER_MS = 500;

/**
 * Adds, changes and removes groups in the cluster metadata. The nodes apply each change automatically, shortly after the
 * call.
 */
export class GroupAdmin {
  readonly #raft: RaftClient;
  readonly #tree: KvClient;
  readonly #timeoutMs: number;
  /** The entries of the last list, and the bytes that they were. */
  readonly #decoded = new Map<number, { value: Buffer; entry: ListedGroup["entry"] }>();

  constructor(raft: RaftClient, { timeoutMs = ADMIN_TIMEOUT_MS }: AdminOptions = {}) {
    this.#raft = raft;
    this.#tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory", timeoutMs });
    this.#timeoutMs = timeoutMs;
  }

  /** All groups by id, including removed ones. With `stale`, any node responds, even while the config group has no leader. */
  async list({ stale = false }: Pick<ReadOptions, "stale"> = {}): Promise<ListedGroup[]> {
    const groups: ListedGroup[] = [];
    for (const { key, value, revision } of await this.#valuesIn(GROUPS, stale)) {
      const groupId = groupIdOf(key);
      if (groupId !== null) {
        groups.push({ groupId, entry: this.#decode(groupId, value), revision });
      }
    }
    this.#forgetOthers(groups);
    return groups.toSorted((a, b) => a.groupId - b.groupId);
  }

  /** The wanted replica count of each group that `list` returned, by id. `stale` as for `list`. */
  async wantedReplicas(
    listed: readonly ListedGroup[],
    { stale = false }: Pick<ReadOptions, "stale"> = {},
  ): Promise<ReadonlyMap<number, number>> {
    const topics = listed.some(needsTopicCount) ? await this.#valuesIn(TOPICS, stale) : [];
    return wantedReplicas(listed, topicCounts(topics));
  }

  async #valuesIn(parent: string, stale: ReadOptions["stale"] = false): Promise<StoredValue[]> {
    const values: StoredValue[] = [];
    for (let startAfter: string | undefined; ;) {
      const page = await this.#tree.list(parent, { stale, startAfter });
      for (const { key, node } of page.entries) {
        if (node.kind === "value") {
          values.push({ key, value: node.value, revision: node.modRevision });
        }
      }
      startAfter = page.entries.at(-1)?.key;
      if (!page.hasMore || startAfter === undefined) {
        return values;
      }
    }
  }

  /**
   * Those of the listed groups whose witness gives no vote, because the cluster has lost its record: until `renewWitness`.
   * `stale` as for `list`.
   */
  async withoutWitness(
    listed: readonly ListedGroup[],
    { stale = false }: Pick<ReadOptions, "stale"> = {},
  ): Promise<ReadonlySet<number>> {
    const missing = new Map<string, number>();
    for (const { groupId, entry } of listed) {
      if (
        !(entry instanceof ServerError) &&
        entry.state === "wanted" &&
        entry.witness !== undefined
      ) {
        const { incarnation, witness } = entry;
        missing.set(witnessKey({ groupId, incarnation, witness }), groupId);
      }
    }
    for (let startAfter = "", hasMore = true; hasMore && missing.size > 0;) {
      const from = startAfter === "" ? {} : { startAfter };
      const page = await this.#tree.listKeys(WITNESSES, { recursive: true, stale, ...from });
      page.entries.forEach(({ key }) => missing.delete(key));
      startAfter = page.entries.at(-1)?.key ?? "";
      hasMore = page.hasMore && startAfter !== "";
    }
    return new Set(missing.values());
  }

  /** Cached, because a caller that polls finds nearly all entries unchanged. */
  #decode(groupId: number, value: Buffer): ListedGroup["entry"] {
    const known = this.#decoded.get(groupId);
    if (known?.value.equals(value) === true) {
      return known.entry;
    }
    const entry = decodeGroupEntry(groupId, value);
    // Copied, because a slice would keep the whole response in memory.
    this.#decoded.set(groupId, { value: Buffer.from(value), entry });
    return entry;
  }

  #forgetOthers(groups: readonly ListedGroup[]): void {
    if (this.#decoded.size > groups.length) {
      const ids = new Set(groups.map(({ groupId }) => groupId));
      for (const groupId of this.#decoded.keys()) {
        if (!ids.has(groupId)) {
          this.#decoded.delete(groupId);
        }
      }
    }
  }

  /** Null for a group that never existed. */
  async get(groupId: number): Promise<ListedGroup | null> {
    return toListed(groupId, await this.#tree.get(groupKey(groupId)));
  }

  /**
   * Adds a group. For the id of a removed group, it waits until the nodes have deleted the old data. Rejects with
   * DT_SERVER_GROUP_EXISTS if the id is in use, and with DT_SERVER_GROUP_INVALID. The latter includes a member that is
   * unreachable or lacks the kind, and unreachable nodes that may still have data of an earlier group with this id.
   */
  async add(group: NewGroup): Promise<ListedGroup> {
    const endMs = performance.now() + this.#timeoutMs;
    for (;;) {
      const groupId = group.groupId ?? (await this.#freeId());
      const before = await this.get(groupId);
      const previous = removedIncarnation(before);
      // Another caller may have taken the free id. Then the next one is tried.
      const mayLookAgain = group.groupId === undefined && performance.now() < endMs;
      if (before !== null && previous === null) {
        if (mayLookAgain) {
          continue;
        }
        throw new ServerError({ code: "DT_SERVER_GROUP_EXISTS", groupId });
      }
      const entry = newEntry(groupId, group, previous);
      const responses = await this.#askNodes();
      const isRunning = responses.some(({ report }) =>
        report?.groups.some((each) => each.groupId === groupId),
      );
      if (mayLookAgain && before === null && isRunning) {
        await sleep(PAUSE_MS);
        continue;
      }
      if (isEnding(groupId, before, responses) && performance.now() < endMs) {
        await sleep(PAUSE_MS);
        continue;
      }
      checkNewGroup({ groupId, ...entry }, before, responses);
      await this.#createWitness(groupId, entry);
      const revision = await this.#store(groupId, entry, before?.revision ?? 0);
      if (revision !== null) {
        return { groupId, entry, revision };
      }
      // Another caller changed the entry first. Retry.
    }
  }

  /** As `add`, for many groups that get ids of their own, and with few requests. When it rejects, some may have been added. */
  async addAll(groups: readonly NewGroup[]): Promise<ListedGroup[]> {
    const responses = await this.#askNodes();
    const firstId = await this.#freeId();
    groups.forEach((group, at) =>
      checkNewGroup({ ...group, groupId: firstId + at }, null, responses),
    );
    return Promise.all(
      groups.map(async (group, at): Promise<ListedGroup> => {
        const groupId = firstId + at;
        const entry = newEntry(groupId, group, null);
        await this.#createWitness(groupId, entry);
        const revision = await this.#store(groupId, entry, 0);
        // Another caller took the id.
        return revision === null ? this.add(group) : { groupId, entry, revision };
      }),
    );
  }

  /**
   * Has the leader of a group give it other members, one after the other, or has every node give it other options. Resolves
   * with the entry from then on. Rejects with DT_SERVER_GROUP_UNKNOWN, also for a removed group, and DT_SERVER_GROUP_INVALID.
   * A group that was just added gets other members when it has begun with its first ones.
   */
  async change(groupId: number, change: GroupChange): Promise<ListedGroup> {
    if (change.members !== undefined) {
      await this.#whenBegun(groupId);
    }
    return this.#edit(groupId, (entry) => {
      if (entry.state === "removed") {
        throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
      }
      const { length } = change.members ?? entry.members;
      const resized = length === entry.members.length ? {} : { replicas: length };
      const { wantsWitness: wasWanted = false, ...rest } = entry;
      const isResize = change.members !== undefined && change.replicas !== undefined;
      const wantsWitness =
        length === REPLICAS_WITH_WITNESS && entry.witness === undefined && (isResize || wasWanted);
      const intent = wantsWitness ? { wantsWitness } : {};
      return checkGroupEntry(groupId, { ...rest, ...resized, ...intent, ...change });
    });
  }

  /**
   * Gives a group a witness, or has it give up its witness. Call it only after the group has got the members that go with that: a
   * node takes the witness for one of the initial members until the group's log has a membership change. Rejects as `change`.
   */
  async setWitness(groupId: number, hasWitness: boolean): Promise<ListedGroup> {
    return this.#edit(groupId, async (entry) => {
      const { witness, wantsWitness, ...rest } = entry;
      if (entry.state === "removed") {
        throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
      }
      if (hasWitness === (witness !== undefined)) {
        return wantsWitness === undefined ? null : { ...rest, witness };
      }
      if (witness !== undefined) {
        // The record stays until the group is removed: the leader needs its vote to remove the witness.
        return { ...rest, retiredWitness: witness };
      }
      const next = { ...rest, witness: (entry.retiredWitness ?? FIRST_WITNESS) - 1 };
      await this.#createWitness(groupId, next);
      return next;
    });
  }

  /**
   * Makes every node delete the data of a group, and resolves with the new entry. Idempotent. Rejects with
   * DT_SERVER_GROUP_UNKNOWN, and with DT_SERVER_GROUP_INVALID for an invalid entry.
   */
  async remove(groupId: number): Promise<ListedGroup> {
    const removed = await this.#edit(groupId, (entry) =>
      entry.state === "removed" ? null : { ...entry, state: "removed" },
    );
    const { entry } = removed;
    if (!(entry instanceof ServerError) && (entry.witness ?? entry.retiredWitness) !== undefined) {
      // This incarnation has ended, so its witness must not elect a leader any more.
      const { incarnation } = entry;
      await this.#tree.delete(witnessesOf({ groupId, incarnation }), { recursive: true });
    }
    return removed;
  }

  /**
   * Replaces the witness of a group with two replicas, because the cluster may have lost the last update of its record.
   * Resolves with the new entry once the group has removed the old witness. Rejects with DT_SERVER_GROUP_UNKNOWN, also for
   * a group without a witness. Rejects with DT_SERVER_GROUP_PENDING while the group has no leader or its replicas change;
   * the old witness then keeps voting.
   */
  async renewWitness(groupId: number): Promise<ListedGroup> {
    const listed = await this.get(groupId);
    const entry = listed?.entry;
    if (!listed || !entry || entry instanceof ServerError || entry.witness === undefined) {
      throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
    }
    const { incarnation, witness: last } = entry;
    const endMs = performance.now() + this.#timeoutMs;
    const voting = await this.#witnesses(groupId, Infinity, endMs);
    if (Math.max(...voting) > last) {
      // The leader is on its way to the last new one, and needs that first.
      await this.#leaveWitnesses({ groupId, incarnation, witness: last }, endMs);
      return listed;
    }
    // The cluster metadata may have lost the last witness too.
    const witness = Math.min(last, ...voting) - 1;
    await this.#createWitness(groupId, { ...entry, witness });
    const renewed = await this.#edit(groupId, (now) =>
      now.state === "removed" || now.witness !== last ? null : { ...now, witness },
    );
    await this.#leaveWitnesses({ groupId, incarnation, witness }, endMs);
    return renewed;
  }

  /**
   * Deletes the records of the witnesses before this one when the group has left them: until then its leader may need their votes.
   * Afterwards a replica that has not heard of the new one could still win with one of them.
   */
  async #leaveWitnesses(place: WitnessPlace, endMs: number): Promise<void> {
    await this.#witnesses(place.groupId, place.witness, endMs);
    const { entries } = await this.#tree.list(witnessesOf(place));
    for (const { key } of entries) {
      if (Number(key.slice(key.lastIndexOf("/") + 1)) > place.witness) {
        await this.#tree.delete(key);
      }
    }
  }

  /** Those that vote in a group, by what is decided there; waits until none has an id above `highest`. */
  async #witnesses(groupId: number, highest: number, endMs: number): Promise<readonly number[]> {
    const admin = new RaftAdmin(this.#raft, groupId);
    const attempt = async (): Promise<readonly number[]> => {
      const timeoutMs = Math.max(LEADER_MS, endMs - performance.now());
      const status = await admin.status({ timeoutMs }).catch(() => null);
      const { witnesses = [] } = status?.configuration ?? {};
      const isDecided = status !== null && status.configurationIndex <= status.commitIndex;
      if (isDecided && witnesses.every((id) => id <= highest)) {
        return witnesses;
      }
      const reason = status === null ? "nobody leads it" : "its leader is at it";
      const groups = [{ groupId, reason }];
      throw new ServerError({ code: "DT_SERVER_GROUP_PENDING", groups });
    };
    return retryUntil(attempt, {
      timeoutMs: endMs - performance.now(),
      isRetryable: (error) => error instanceof ServerError,
    });
  }

  async #whenBegun(groupId: number): Promise<void> {
    const endMs = performance.now() + this.#timeoutMs;
    while (!(await this.#isLed(groupId))) {
      const entry = (await this.get(groupId))?.entry;
      const isGone = entry === undefined || entry instanceof ServerError;
      if (isGone || entry.state === "removed" || hasBegun(groupId, entry, await this.#askNodes())) {
        return;
      }
      if (performance.now() > endMs) {
        const nodes = entry.members.join(", ");
        const problems = [`nothing shows that it has begun: most of its nodes ${nodes} must run`];
        throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems });
      }
      await sleep(PAUSE_MS);
    }
  }

  /** False also when it cannot be asked: then its nodes are. */
  async #isLed(groupId: number): Promise<boolean> {
    try {
      await new RaftAdmin(this.#raft, groupId).status({ timeoutMs: LEADER_MS });
      return true;
    } catch {
      return false;
    }
  }

  /** Its record is there before the group is. */
  async #createWitness(groupId: number, { incarnation, witness }: GroupEntry): Promise<void> {
    if (witness !== undefined) {
      const store = new ClusterWitnessStore(() => this.#raft);
      await whenSupported(this.#timeoutMs, () => store.create({ groupId, incarnation, witness }));
    }
  }

  /** `edit` returns null for an entry that stays as it is. */
  async #edit(
    groupId: number,
    edit: (entry: GroupEntry) => GroupEntry | null | Promise<GroupEntry | null>,
  ): Promise<ListedGroup> {
    for (;;) {
      const before = await this.get(groupId);
      if (before === null) {
        throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
      }
      if (before.entry instanceof ServerError) {
        throw before.entry;
      }
      const entry = await edit(before.entry);
      if (entry === null) {
        return before;
      }
      const revision = await this.#store(groupId, entry, before.revision);
      if (revision !== null) {
        return { groupId, entry, revision };
      }
    }
  }

  async #askNodes(): Promise<NodeResponse[]> {
    const timeoutMs = this.#timeoutMs;
    const { configuration } = await new RaftAdmin(this.#raft, CONFIG_GROUP_ID).status({
      timeoutMs,
    });
    const nodes = configuration?.members ?? [];
    return askNodes(this.#raft, nodes, Math.min(timeoutMs, RESPONSE_MS));
  }

  /** Null when the entry has changed since `revision`; 0 = there was none. */
  async #store(groupId: number, entry: GroupEntry, revision: number): Promise<number | null> {
    const text = encodeGroupEntry(groupId, entry);
    const result = await whenSupported(this.#timeoutMs, () =>
      this.#tree.cas(groupKey(groupId), { revision }, text),
    );
    return result.isSwapped ? result.revision : null;
  }

  async #freeId(): Promise<number> {
    const ids = (await this.list()).map(({ groupId }) => groupId);
    return Math.max(CONFIG_GROUP_ID, ...ids) + 1;
  }
}

/** `previous` is the incarnation that was removed before, or null. */
function newEntry(
  groupId: number,
  { kind, members, replicas = members.length, options = {}, topic, hasWitness = false }: NewGroup,
  previous: number | null,
): GroupEntry {
  return checkGroupEntry(groupId, {
    kind,
    members,
    founders: members,
    replicas,
    options,
    state: "wanted",
    // The time keeps it distinct from incarnations that restored metadata has forgotten.
    incarnation: Math.max(Date.now(), (previous ?? 0) + 1),
    ...(previous === null ? {} : { previous }),
    ...(topic === undefined ? {} : { topic }),
    ...(hasWitness ? { witness: FIRST_WITNESS } : {}),
  });
}

/** The incarnation of a group that was removed; null for one that was not. */
function removedIncarnation(listed: ListedGroup | null): number | null {
  const entry = listed?.entry;
  return entry === undefined || entry instanceof ServerError || entry.state !== "removed"
    ? null
    : entry.incarnation;
}

function toListed(groupId: number, node: KvNode | null): ListedGroup | null {
  return node?.kind === "value"
    ? { groupId, entry: decodeGroupEntry(groupId, node.value), revision: node.modRevision }
    : null;
}
