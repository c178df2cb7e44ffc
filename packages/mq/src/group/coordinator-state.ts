import type { EntryCursor, SnapshotSource, StateMachine } from "@dt/raft";
import { MqError } from "../errors.ts";
import type { PartitionName } from "./assign.ts";
import { ConsumerGroup, type GroupPosition, type StoredGroup } from "./consumer-group.ts";
import { GROUP_CHANGE, type GroupChange, type GroupOutcome } from "./group-entry.ts";

const DONE: GroupOutcome = Object.freeze({ code: "", refused: [] });
const UNKNOWN: GroupOutcome = Object.freeze({ code: "DT_MQ_MEMBER_UNKNOWN", refused: [] });
const OLD: GroupOutcome = Object.freeze({ code: "DT_MQ_GENERATION", refused: [] });
const IN_USE: GroupOutcome = Object.freeze({ code: "DT_MQ_GROUP_IN_USE", refused: [] });
const PROTOCOL: GroupOutcome = Object.freeze({ code: "DT_MQ_GROUP_PROTOCOL", refused: [] });

/** The positions in one entry of a seek. Each can have 4 KiB of metadata. */
const SEEK_POSITIONS = 100;

/** The consumer groups of one coordinator. */
export class CoordinatorState implements StateMachine<GroupOutcome> {
  readonly groups = new Map<string, ConsumerGroup>();
  /** Called after entries that may have changed an assignment. It must only schedule work. */
  onChange: (() => void) | null = null;
  /** When the coordinator started empty because its data was lost. It comes from the cluster metadata. @internal */
  emptiedMs: number = -Infinity;

  applyBatch(entries: EntryCursor, results: GroupOutcome[]): void {
    let isReassigned = false;
    while (entries.next()) {
      const change = JSON.parse(
        entries.buf.toString("utf8", entries.start, entries.end),
      ) as GroupChange;
      isReassigned ||= change.kind !== "commit";
      results.push(this.#apply(change, entries.timestampMs));
    }
    if (isReassigned) {
      this.onChange?.();
    }
  }

  accepts(bizType: number): boolean {
    return bizType === GROUP_CHANGE;
  }

  /** `seekChanges` as log entries. */
  seekEntries(
    group: string,
    positions: readonly (readonly [PartitionName, GroupPosition])[],
  ): { readonly bizType: number; readonly payload: Buffer }[] {
    return this.seekChanges(group, positions).map((change) => ({
      bizType: GROUP_CHANGE,
      payload: Buffer.from(JSON.stringify(change)),
    }));
  }

  /**
   * The changes that set committed offsets of a group. They remove its members first, because only a group without
   * members accepts such a commit.
   * @internal
   */
  seekChanges(
    group: string,
    positions: readonly (readonly [PartitionName, GroupPosition])[],
  ): GroupChange[] {
    const { members, classic } = this.groups.get(group) ?? new ConsumerGroup();
    const changes = Array.from(members.keys(), (memberId): GroupChange => ({
      kind: "leave",
      group,
      memberId,
    }));
    if (classic !== null && classic.members.length > 0) {
      const empty = { ...classic, generation: classic.generation + 1, leaderId: "", members: [] };
      changes.push({ kind: "classic", group, classic: empty });
    }
    for (let at = 0; at === 0 || at < positions.length; at += SEEK_POSITIONS) {
      changes.push({
        kind: "commit",
        group,
        memberId: "",
        positions: positions.slice(at, at + SEEK_POSITIONS),
      });
    }
    return changes;
  }

  takeSnapshot(): SnapshotSource {
    const groups = [...this.groups].map(([name, group]) => [name, group.toStored()] as const);
    let at = 0;
    return {
      // One line per group, so that serialization does not block for long.
      next: () => (at < groups.length ? Buffer.from(`${JSON.stringify(groups[at++])}\n`) : null),
      close: () => (at = groups.length),
    };
  }

  /** Rejects with DT_MQ_BAD_SNAPSHOT and leaves the state unchanged if the snapshot is malformed. */
  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const chunk of chunks) {
      parts.push(Buffer.from(chunk));
    }
    const lines = Buffer.concat(parts).toString().split("\n").slice(0, -1);
    try {
      const stored = lines.map((line) => JSON.parse(line) as readonly [string, StoredGroup]);
      const groups = stored.map(([name, group]) => [name, new ConsumerGroup(group)] as const);
      this.groups.clear();
      groups.forEach(([name, group]) => this.groups.set(name, group));
    } catch (cause) {
      const reason = "failed to decode the consumer groups in the snapshot";
      throw new MqError({ code: "DT_MQ_BAD_SNAPSHOT", reason }, { cause });
    }
    this.onChange?.();
  }

  #apply(change: GroupChange, timestampMs: number): GroupOutcome {
    const known = this.groups.get(change.group);
    if (change.kind === "deleteOffsets") {
      const { partitions, groupIds } = change;
      known?.deleteOffsets(
        partitions.filter(
          (name, at) =>
            groupIds === undefined || known.positions.get(name)?.groupId === groupIds[at],
        ),
      );
      return DONE;
    }
    if (change.kind === "forget") {
      const { usedMs, unusedMs = 0 } = change;
      const isOld = known !== undefined && timestampMs - known.usedMs >= unusedMs;
      if (isOld && !known.hasMembers && known.usedMs <= usedMs) {
        this.groups.delete(change.group);
      }
      return DONE;
    }
    if (
      change.kind === "join" ||
      change.kind === "classic" ||
      (change.kind === "commit" && change.memberId === "")
    ) {
      const group = known ?? new ConsumerGroup();
      this.groups.set(change.group, group);
      group.usedMs = timestampMs;
      if (change.kind !== "commit" && isOfOthers(group, change)) {
        return PROTOCOL;
      }
      if (change.kind === "join") {
        group.join(change.member, new Map(change.topics));
        return DONE;
      }
      if (change.kind === "classic") {
        group.classic = change.classic;
        return DONE;
      }
      if (group.hasMembers) {
        return IN_USE;
      }
      change.positions.forEach(([name, position]) => group.commit(name, position));
      return DONE;
    }
    if (known === undefined) {
      return UNKNOWN;
    }
    known.usedMs = timestampMs;
    if (change.kind === "topics") {
      known.share(new Map(change.topics));
      return DONE;
    }
    const { memberId } = change;
    if (change.kind === "commit" && change.generation !== undefined) {
      return commitClassic(known, memberId, change.generation, change.positions);
    }
    if (!known.members.has(memberId)) {
      return { code: known.whyOut(memberId), refused: [] };
    }
    switch (change.kind) {
      case "leave":
        known.leave(memberId);
        return DONE;
      case "release":
        known.release(memberId, change.partitions);
        return DONE;
      case "commit": {
        const refused: string[] = [];
        for (const [name, position] of change.positions) {
          if (known.ownerOf(name) === memberId) {
            known.commit(name, position);
          } else {
            refused.push(name);
          }
        }
        return refused.length === 0 ? DONE : { code: "", refused };
      }
    }
  }
}

/** The two protocols cannot be mixed, because each would assign all partitions. */
function isOfOthers(
  { members, classic }: ConsumerGroup,
  change: GroupChange & { readonly kind: "join" | "classic" },
): boolean {
  return change.kind === "join"
    ? (classic?.members.length ?? 0) > 0
    : members.size > 0 && change.classic.members.length > 0;
}

/** Any member of the current generation may commit offsets. */
function commitClassic(
  group: ConsumerGroup,
  memberId: string,
  generation: number,
  positions: (GroupChange & { readonly kind: "commit" })["positions"],
): GroupOutcome {
  const { classic } = group;
  if (classic?.members.some((member) => member.memberId === memberId) !== true) {
    return { code: group.whyOut(memberId), refused: [] };
  }
  if (classic.generation !== generation) {
    return OLD;
  }
  positions.forEach(([name, position]) => group.commit(name, position));
  return DONE;
}
