import type { KvResult } from "@dt/kv";
import type { Logger, RaftGroup } from "@dt/raft";
import { startsHistory } from "@dt/raft/internal";
import type { LeaderTerm } from "../config-group/leader-tasks.ts";
import type { NodeClient } from "../config-group/node-client.ts";
import { swapLocally } from "../config-group/swap-locally.ts";
import type { LocalMetadata } from "../groups/local-metadata.ts";
import { encodeGroupEntry, groupKey, type GroupEntry } from "../metadata/group-entry.ts";
import { recoveredEntry } from "../metadata/recovered-groups.ts";
import { wantedGroups } from "../metadata/valid-groups.ts";
import { awaitsWitnessChange } from "../metadata/wanted-replicas.ts";
import { Spread } from "../placement/spread.ts";
import { askNodes, reportedGroups, type NodeResponse } from "../status/node-reports.ts";
import { GroupAdmin } from "./group-admin.ts";
import { changedEntry } from "../metadata/entry-changes.ts";

const CHECK_MS = 5000;
const RESPONSE_MS = 2000;

/**
 * A task of the config group's leader. It finishes what a command could not: it adds replicas on the nodes that were unavailable,
 * adds and removes witnesses, and cancels a move to nodes that a recovery has abandoned.
 */
export async function finishResizes(
  term: LeaderTerm,
  group: RaftGroup<KvResult>,
  source: LocalMetadata,
  client: NodeClient,
  logger: Logger,
): Promise<void> {
  const isNode = (id: number): boolean => source.member(id) !== null;
  const isUnfinished = (entry: GroupEntry): boolean =>
    !entry.members.some(isNode) || awaitedBy(entry).some(isNode) || awaitsWitnessChange(entry);
  // A newer entry is left to the command that wrote it.
  for (let seen = source.revision; await term.sleep(CHECK_MS); seen = source.revision) {
    const due = wantedGroups(source.groups()).filter(
      ({ entry, revision }) => revision <= seen && isUnfinished(entry),
    );
    if (due.length === 0) {
      continue;
    }
    const responses = await askNodes(client.raft, group.configuration.members, RESPONSE_MS);
    const reported = reportedGroups(responses);
    for (const { groupId, entry, revision } of due) {
      const leader = reported(groupId, entry).find(({ nodeId, leaderId }) => nodeId === leaderId);
      if (leader === undefined || term.signal.aborted) {
        continue;
      }
      try {
        const next =
          !entry.members.some(isNode) && startsHistory(0, leader.term)
            ? recoveredEntry(entry, leader.voters)
            : (grownEntry(groupId, entry, responses, source) ??
              (await new GroupAdmin(client.raft).entryAfterResize(groupId, entry)));
        if (next !== null) {
          await swapLocally(group, groupKey(groupId), revision, encodeGroupEntry(groupId, next));
        }
      } catch (err) {
        logger.warn({ groupId, err }, "cannot finish a resize; retrying");
      }
    }
  }
}

/** An earlier version keeps `awaited` when it changes the members. */
function awaitedBy({ members, replicas = 0, awaited = [] }: GroupEntry): readonly number[] {
  return members.length < replicas ? awaited.filter((id) => !members.includes(id)) : [];
}

/** Adds the awaited nodes that have returned. Null if there are none. */
function grownEntry(
  groupId: number,
  entry: GroupEntry,
  responses: readonly NodeResponse[],
  source: LocalMetadata,
): GroupEntry | null {
  const { kind, members, replicas = 0 } = entry;
  const awaited = awaitedBy(entry);
  const returned = awaited.filter(
    (id) =>
      !responses.some(({ report }) => report?.abandoned?.nodeIds.includes(id)) &&
      responses.some(
        ({ report }) => report?.nodeId === id && !report.isDrained && report.kinds.includes(kind),
      ),
  );
  const { nodes, leaderZones } = source.topology();
  const spread = new Spread(nodes, entry.leaderZones ?? leaderZones);
  const added = spread.choose(replicas - members.length, returned, members);
  return added.length === 0
    ? null
    : changedEntry(groupId, entry, {
        members: [...members, ...added],
        replicas,
        awaited,
        isChosen: false,
      });
}
