import { setTimeout as sleep } from "node:timers/promises";
import { ANY, FLAG } from "@dt/codec/internal";
import { KvClient, type KvNode, type ReadOptions } from "@dt/kv";
import { listEntries } from "@dt/kv/internal";
import { RaftAdmin, type RaftClient, type WitnessKey } from "@dt/raft";
import { RpcError, Status } from "@dt/rpc";
import { ServerError, checker } from "../errors.ts";
import { creationTermOf, KEPT_DELETED } from "../metadata/creation-term.ts";
import {
  type NewGroup,
  NEW_GROUP_RULES,
  type GroupChange,
  GROUP_CHANGE_RULES,
  newEntry,
  changedEntry,
} from "../metadata/entry-changes.ts";
import {
  decodeGroupEntry,
  encodeGroupEntry,
  FIRST_WITNESS,
  groupIdOf,
  groupKey,
  isDeletedPartition,
  GROUPS,
  type GroupEntry,
  type ListedGroup,
} from "../metadata/group-entry.ts";
import {
  decodeTopology,
  labelsByNode,
  LEADER_ZONES_KEY,
  TOPOLOGY,
  type LabelsByNode,
  type Topology,
} from "../metadata/labels.ts";
import { CONFIG_GROUP_ID, TOPICS } from "../metadata/names.ts";
import { idAfter, idAfterLost } from "../metadata/next-group-id.ts";
import { areSameNodes } from "../metadata/next-members.ts";
import { ETCD_STORE_KEY, etcdGroupIn } from "../metadata/system-groups.ts";
import { validEntry, wantedGroups } from "../metadata/valid-groups.ts";
import {
  awaitsWitnessChange,
  needsTopicCount,
  topicCounts,
  wantedReplicas,
} from "../metadata/wanted-replicas.ts";
import { witnessesOf, witnessKey, WITNESSES } from "../metadata/witness-entry.ts";
import { retryUntil } from "../retry-until.ts";
import {
  askCandidates,
  askNodes,
  isFromOtherNode,
  reportedGroups,
  type NodeResponse,
} from "../status/node-reports.ts";
import { ClusterWitnessStore, isFailedProposal } from "../witness/cluster-witness-store.ts";
import { checkNewGroup, hasBegun, isEnding } from "./new-group-check.ts";

/** Options of `GroupAdmin` and `ClusterAdmin`. */
export interface AdminOptions {
  /** The timeout in milliseconds for a call, or for each step of a multi-step operation. Default: 10,000. */
  readonly timeoutMs?: number;
}

interface StoredValue {
  readonly key: string;
  readonly value: Buffer;
  readonly revision: number;
}

/** The decoded entries of the last `list`, with their stored bytes. */
type DecodedEntries = Map<number, { value: Buffer; entry: ListedGroup["entry"] }>;

/** Shared per client, because callers often create an admin for a single operation. */
const decodedEntries = new WeakMap<RaftClient, DecodedEntries>();

export const ADMIN_TIMEOUT_MS = 10_000;
const PAUSE_MS = 100;
/** The statuses of a call that a retry would not change. */
const REJECTIONS: ReadonlySet<Status | null> = new Set([
  Status.invalid,
  Status.unauthenticated,
  Status.denied,
  Status.notSupported,
]);
const NO_MEMBERS: Record<"voters" | "witnesses", readonly number[]> = { voters: [], witnesses: [] };
/** The timeout for the report of one node. */
const RESPONSE_MS = 2000;
/** The time to wait for a group's leader before its nodes are queried individually. */
const LEADER_MS = 500;

/**
 * Adds, changes and removes groups in the cluster metadata. The nodes apply each change automatically, shortly after the
 * call.
 */
export class GroupAdmin {
  readonly #raft: RaftClient;
  readonly #tree: KvClient;
  readonly #timeoutMs: number;
  readonly #decoded: DecodedEntries;

  constructor(raft: RaftClient, options: AdminOptions = {}) {
    checker.checkOptions(options, { timeoutMs: ANY });
    const { timeoutMs = ADMIN_TIMEOUT_MS } = options;
    this.#raft = raft;
    this.#tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory", timeoutMs });
    this.#timeoutMs = timeoutMs;
    this.#decoded = decodedEntries.get(raft) ?? new Map();
    decodedEntries.set(raft, this.#decoded);
  }

  /**
   * Lists all groups in id order, including removed ones. With `stale`, any node responds, even
   * while the config group has no leader.
   */
  async list(options: Pick<ReadOptions, "stale"> = {}): Promise<ListedGroup[]> {
    checker.checkOptions(options, { stale: FLAG });
    const { stale = false } = options;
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

  /** Returns the stored replica count of each group that `list` returned, by id. See `list` for `stale`. */
  async wantedReplicas(
    listed: readonly ListedGroup[],
    options: Pick<ReadOptions, "stale"> = {},
  ): Promise<ReadonlyMap<number, number>> {
    checker.checkOptions(options, { stale: FLAG });
    const { stale = false } = options;
    const topics = listed.some(needsTopicCount) ? await this.#valuesIn(TOPICS, stale) : [];
    return wantedReplicas(listed, topicCounts(topics));
  }

  /** Returns the id of the etcd store's group, or 0. See `list` for `stale`. @internal */
  async etcdGroupId({ stale = false }: Pick<ReadOptions, "stale"> = {}): Promise<number> {
    const node = await this.#tree.get(ETCD_STORE_KEY, { stale });
    return etcdGroupIn(node?.kind === "value" ? node.value : null);
  }

  /** Returns the stored labels and the cluster's leader zones. See `list` for `stale`. @internal */
  async topology({ stale = false }: Pick<ReadOptions, "stale"> = {}): Promise<Topology> {
    return decodeTopology(await this.#valuesIn(TOPOLOGY, stale));
  }

  /** See `ClusterAdmin.setLeaderZones`. @internal */
  async storeLeaderZones(zones: readonly string[]): Promise<void> {
    await this.#tree.put(LEADER_ZONES_KEY, JSON.stringify(zones));
  }

  async #valuesIn(parent: string, stale: ReadOptions["stale"] = false): Promise<StoredValue[]> {
    const values: StoredValue[] = [];
    const entries = listEntries((startAfter) => this.#tree.list(parent, { stale, startAfter }));
    for await (const { key, node } of entries) {
      if (node.kind === "value") {
        values.push({ key, value: node.value, revision: node.modRevision });
      }
    }
    return values;
  }

  /**
   * Returns the listed groups whose witness record is lost. Their witness cannot vote until
   * `renewWitness` is called. See `list` for `stale`.
   */
  async withoutWitness(
    listed: readonly ListedGroup[],
    options: Pick<ReadOptions, "stale"> = {},
  ): Promise<ReadonlySet<number>> {
    checker.checkOptions(options, { stale: FLAG });
    const { stale = false } = options;
    const missing = new Map<string, number>();
    for (const { groupId, entry } of wantedGroups(listed)) {
      if (entry.witness !== undefined) {
        const { incarnation, witness } = entry;
        missing.set(witnessKey({ groupId, incarnation, witness }), groupId);
      }
    }
    const records = listEntries((startAfter) =>
      this.#tree.listKeys(WITNESSES, { recursive: true, stale, startAfter }),
    );
    for await (const { key } of missing.size === 0 ? [] : records) {
      if (missing.delete(key) && missing.size === 0) {
        break;
      }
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
    // Copied, because a slice would keep the whole response in memory, and `Buffer.from` a whole pool.
    this.#decoded.set(groupId, { value: Buffer.alloc(value.length, value), entry });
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

  /** Returns the entry of a group, or null if the group never existed or is a partition that was deleted long ago. */
  async get(groupId: number): Promise<ListedGroup | null> {
    return toListed(groupId, await this.#tree.get(groupKey(groupId)));
  }

  /**
   * Adds a group. For the id of a removed group, it waits until the nodes have deleted the old data.
   * Rejects with DT_SERVER_GROUP_EXISTS if the id is in use, and with DT_SERVER_GROUP_INVALID. The latter
   * includes a member that is unreachable or lacks the kind, and unreachable nodes that may still have data
   * of an earlier group with this id.
   *
   * Those nodes block the id only if they could elect a leader for the old group. Otherwise they delete the
   * old data when they return.
   */
  async add(group: NewGroup): Promise<ListedGroup> {
    checker.checkOptions(group, NEW_GROUP_RULES);
    const endMs = performance.now() + this.#timeoutMs;
    for (;;) {
      const groupId = group.groupId ?? idAfter(await this.list());
      const before = await this.get(groupId);
      const previous = removedIncarnation(before);
      // Another caller may have taken the free id. Then the next one is tried.
      const mayRetry = group.groupId === undefined && performance.now() < endMs;
      if (before !== null && previous === null) {
        if (mayRetry) {
          continue;
        }
        throw new ServerError({ code: "DT_SERVER_GROUP_EXISTS", groupId });
      }
      const entry = newEntry(groupId, group, previous);
      const responses = await this.#askNodes(askCandidates);
      const isRunning = responses.some(({ report }) =>
        report?.groups.some((each) => each.groupId === groupId),
      );
      if (mayRetry && before === null && isRunning) {
        await sleep(PAUSE_MS);
        continue;
      }
      if (isEnding(groupId, before, responses) && performance.now() < endMs) {
        await sleep(PAUSE_MS);
        continue;
      }
      checkNewGroup({ ...group, groupId }, before, responses);
      await this.#createWitness(groupId, entry);
      const revision = await this.#store(groupId, entry, before?.revision ?? 0);
      if (revision !== null) {
        return { groupId, entry, revision };
      }
      // Another caller changed the entry first. Retry.
    }
  }

  /**
   * Like `add`, but assigns the ids and needs few requests for many groups. If it rejects, some
   * groups may have been added.
   */
  async addAll(groups: readonly NewGroup[]): Promise<ListedGroup[]> {
    return this.addPlanned(() => groups);
  }

  /** Like `addAll`, for groups that `plan` derives from the existing groups, the reachable nodes, the config group's voters and the unreachable nodes. @internal */
  async addPlanned(
    plan: (
      listed: readonly ListedGroup[],
      reachable: LabelsByNode,
      voters: readonly number[],
      unreachable: readonly number[],
    ) => readonly NewGroup[],
    topic?: string,
  ): Promise<ListedGroup[]> {
    const timeoutMs = this.#timeoutMs;
    const [{ configuration }, listed] = await Promise.all([
      new RaftAdmin(this.#raft, CONFIG_GROUP_ID).status({ timeoutMs }),
      this.list(),
    ]);
    const { members = [], voters = [] } = configuration ?? {};
    const lostId = idAfterLost(listed, configuration?.history);
    const firstId = Math.max(idAfter(listed), lostId);
    const creationTerm =
      topic !== undefined ? await creationTermOf(topic, listed, lostId > 0) : undefined;
    const responses = await askCandidates(
      this.#raft,
      members,
      Math.min(timeoutMs, RESPONSE_MS),
      firstId,
    );
    const stored = responses.some(isFromOtherNode) ? (await this.topology()).nodes : null;
    const reachable = labelsByNode(
      responses.flatMap((response) => {
        const { nodeId, report } = response;
        const labels = isFromOtherNode(response) ? stored?.get(nodeId) : report;
        return report === null ? [] : { ...labels, nodeId };
      }),
    );
    const abandoned = responses.flatMap(({ report }) => report?.abandoned?.nodeIds ?? []);
    const unreachable = members
      .map(({ nodeId }) => nodeId)
      .filter((id) => !reachable.has(id) && !abandoned.includes(id));
    const groups = plan(listed, reachable, voters, unreachable);
    // A group that another caller has added since the list is no obstacle: its id is skipped below.
    const taken = new Set<number>();
    for (const { report } of responses) {
      for (const { groupId } of report?.groups ?? []) {
        if (
          groupId >= firstId &&
          groupId < firstId + groups.length &&
          !taken.has(groupId) &&
          (await this.get(groupId)) !== null
        ) {
          taken.add(groupId);
        }
      }
    }
    groups.forEach((group, at) =>
      taken.has(firstId + at)
        ? undefined
        : checkNewGroup({ ...group, groupId: firstId + at }, null, responses),
    );
    return Promise.all(
      groups.map(async (planned, at): Promise<ListedGroup> => {
        const group = { ...planned, creationTerm };
        const groupId = firstId + at;
        if (taken.has(groupId)) {
          return this.add(group);
        }
        const entry = newEntry(groupId, group, null);
        await this.#createWitness(groupId, entry);
        const revision = await this.#store(groupId, entry, 0);
        // Another caller took the id.
        return revision === null ? this.add(group) : { groupId, entry, revision };
      }),
    );
  }

  /**
   * Changes the members or the options of a group, and resolves with the new entry. The leader then changes one member
   * at a time, and every node applies the options. A member change waits until a new group has started with its initial
   * members. Rejects with DT_SERVER_GROUP_UNKNOWN, also for a removed group, or with DT_SERVER_GROUP_INVALID.
   */
  async change(groupId: number, change: GroupChange): Promise<ListedGroup> {
    checker.checkOptions(change, GROUP_CHANGE_RULES);
    if (change.members !== undefined) {
      await this.#whenStarted(groupId);
    }
    return this.#edit(groupId, (entry) => {
      if (entry.state === "removed") {
        throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
      }
      return changedEntry(groupId, entry, change);
    });
  }

  /**
   * Adds or removes the witness of a group. Call it only after the group has the matching members, because a node
   * treats the witness as an initial member until the group's log has a membership change. Rejects like `change`.
   */
  async setWitness(groupId: number, hasWitness: boolean): Promise<ListedGroup> {
    return this.#edit(groupId, (entry) => this.#withWitness(groupId, entry, hasWitness));
  }

  /**
   * Returns the entry with the witness change that a resize has left, without storing it. Null if there is none, or if the
   * group has no leader or does not have its members yet.
   * @internal
   */
  async entryAfterResize(groupId: number, entry: GroupEntry): Promise<GroupEntry | null> {
    if (!awaitsWitnessChange(entry)) {
      return null;
    }
    const { voters, witnesses } = await this.#finalMembers(groupId).catch(() => NO_MEMBERS);
    const replicas = voters.filter((id) => !witnesses.includes(id));
    return areSameNodes(replicas, entry.members)
      ? this.#withWitness(groupId, entry, entry.wantsWitness === true)
      : null;
  }

  /**
   * Whether a group has committed the membership that adds its witness. Also true if its feature level has no witnesses,
   * or if `authorize` does not permit the query.
   * @internal
   */
  hasVotingWitness(groupId: number): Promise<boolean> {
    return this.#finalMembers(groupId).then(
      ({ witnesses }) => witnesses.length > 0,
      (error: unknown) => error instanceof RpcError && REJECTIONS.has(error.status),
    );
  }

  /** The committed membership of a group. It is empty while a change is in progress. */
  async #finalMembers(groupId: number): Promise<typeof NO_MEMBERS> {
    const status = await new RaftAdmin(this.#raft, groupId).status({ timeoutMs: RESPONSE_MS });
    const { voters = [], nextVoters = [], witnesses = [] } = status.configuration ?? {};
    const isFinal = status.configurationIndex <= status.commitIndex && nextVoters.length === 0;
    return isFinal ? { voters, witnesses } : NO_MEMBERS;
  }

  /** Creates the record of a new witness. Returns null if the entry needs no change. */
  async #withWitness(
    groupId: number,
    entry: GroupEntry,
    hasWitness: boolean,
  ): Promise<GroupEntry | null> {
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
   * Deletes the older entries of deleted partitions, once every node has reported that their data is gone. The entries
   * that determine the next group id stay. `listed` is the result of `list`.
   * @internal
   */
  async forgetDeleted(listed: readonly ListedGroup[], kept: number = KEPT_DELETED): Promise<void> {
    const old = listed
      .slice(0, -1)
      .filter(({ entry }) => isDeletedPartition(entry) && entry.firstTerm === undefined)
      .toSorted((a, b) => b.revision - a.revision)
      .slice(kept);
    if (old.length <= kept / 10) {
      return;
    }
    const reports = (await this.#askNodes()).map(({ report }) => report);
    const seen = Math.min(...reports.map((report) => report?.revision ?? 0));
    const hosted = new Set(
      reports.flatMap((report) => report?.groups.map(({ groupId }) => groupId) ?? []),
    );
    const gone = old.filter(({ groupId, revision }) => revision <= seen && !hosted.has(groupId));
    while (gone.length > 0) {
      const compare = gone
        .splice(0, 64)
        .map(({ groupId, revision }) => ({ key: groupKey(groupId), modRevision: revision }));
      await this.#tree.txn({ compare, success: compare.map(({ key }) => ({ op: "delete", key })) });
    }
  }

  /**
   * Replaces the witness of a group with two replicas, because the cluster may have lost the last update of its record.
   * Resolves with the new entry once the group has removed the old witness. Rejects with DT_SERVER_GROUP_UNKNOWN, also for
   * a group without a witness. Rejects with DT_SERVER_GROUP_PENDING while the group has no leader or its replicas change;
   * the old witness then keeps voting.
   */
  async renewWitness(groupId: number): Promise<ListedGroup> {
    const listed = await this.get(groupId);
    const entry = validEntry(listed);
    if (!listed || entry?.witness === undefined) {
      throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
    }
    const { incarnation, witness: last } = entry;
    const endMs = performance.now() + this.#timeoutMs;
    const voting = await this.#witnesses(groupId, Infinity, endMs);
    if (Math.max(...voting) > last) {
      // The leader is still switching to the previous new witness, and must complete that first.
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
   * Deletes the records of earlier witnesses once the group has removed them. Until then the leader may need
   * their votes. Afterwards, a replica that has missed the change could use one to win an election.
   */
  async #leaveWitnesses(witnessId: WitnessKey, endMs: number): Promise<void> {
    await this.#witnesses(witnessId.groupId, witnessId.witness, endMs);
    const { entries } = await this.#tree.list(witnessesOf(witnessId));
    for (const { key } of entries) {
      if (Number(key.slice(key.lastIndexOf("/") + 1)) > witnessId.witness) {
        await this.#tree.delete(key);
      }
    }
  }

  /** Returns the witnesses in the committed membership of a group. Waits until none has an id above `highest`. */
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
      const reason = status === null ? "no leader" : "membership change in progress";
      const groups = [{ groupId, reason }];
      throw new ServerError({ code: "DT_SERVER_GROUP_PENDING", groups });
    };
    return retryUntil(attempt, {
      timeoutMs: endMs - performance.now(),
      isRetryable: (error) => error instanceof ServerError,
    });
  }

  async #whenStarted(groupId: number): Promise<void> {
    const endMs = performance.now() + this.#timeoutMs;
    while (!(await this.#isLed(groupId))) {
      const entry = validEntry(await this.get(groupId));
      if (entry?.state !== "wanted") {
        return;
      }
      const responses = await this.#askNodes();
      if (hasBegun(groupId, entry, responses)) {
        return;
      }
      if (performance.now() > endMs) {
        const nodes = entry.members.join(", ");
        const failures = reportedGroups(responses)(groupId, entry)
          .filter(({ phase }) => phase === "failed")
          .map(({ nodeId, reason }) => `node ${nodeId}: ${reason}`);
        const cause = failures.join("; ") || `a majority of nodes ${nodes} must be running`;
        const problems = [`the group has not started yet: ${cause}`];
        throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems });
      }
      await sleep(PAUSE_MS);
    }
  }

  /** Also false if the request fails. The caller then queries the nodes. */
  async #isLed(groupId: number): Promise<boolean> {
    try {
      await new RaftAdmin(this.#raft, groupId).status({ timeoutMs: LEADER_MS });
      return true;
    } catch {
      return false;
    }
  }

  /** The witness record must exist before the group does. Creating it again changes nothing. */
  async #createWitness(groupId: number, { incarnation, witness }: GroupEntry): Promise<void> {
    if (witness !== undefined) {
      const store = new ClusterWitnessStore(() => this.#raft);
      await retryUntil(() => store.create({ groupId, incarnation, witness }), {
        timeoutMs: this.#timeoutMs,
        isRetryable: isFailedProposal,
      });
    }
  }

  /** `edit` returns null to leave the entry unchanged. */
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

  async #askNodes(ask: typeof askNodes = askNodes): Promise<NodeResponse[]> {
    const timeoutMs = this.#timeoutMs;
    const { configuration } = await new RaftAdmin(this.#raft, CONFIG_GROUP_ID).status({
      timeoutMs,
    });
    const nodes = configuration?.members ?? [];
    return ask(this.#raft, nodes, Math.min(timeoutMs, RESPONSE_MS));
  }

  /** Returns null if the entry has changed since `revision`. Revision 0 means that there was no entry. */
  async #store(groupId: number, entry: GroupEntry, revision: number): Promise<number | null> {
    const text = encodeGroupEntry(groupId, entry);
    const result = await this.#tree.cas(groupKey(groupId), { revision }, text);
    return result.isSwapped ? result.revision : null;
  }
}

/** The incarnation of a removed group. Null for any other group. */
function removedIncarnation(listed: ListedGroup | null): number | null {
  const entry = validEntry(listed);
  return entry?.state === "removed" ? entry.incarnation : null;
}

function toListed(groupId: number, node: KvNode | null): ListedGroup | null {
  return node?.kind === "value"
    ? { groupId, entry: decodeGroupEntry(groupId, node.value), revision: node.modRevision }
    : null;
}
