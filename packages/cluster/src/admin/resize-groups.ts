import { setTimeout as sleep } from "node:timers/promises";
import { MOVES } from "../placement/departure.ts";
import type { Placement } from "../placement/placement.ts";
import type { Resize } from "../placement/resize-plan.ts";
import {
  rowsById,
  unavailableIn,
  hasVoters,
  type ClusterStatus,
} from "../status/cluster-status.ts";
import { pending } from "./admin-errors.ts";
import type { GroupAdmin } from "./group-admin.ts";

const PAUSE_MS = 100;

export interface ResizeParts {
  readonly groups: GroupAdmin;
  readonly status: () => Promise<ClusterStatus>;
  /** Called before replicas move. */
  readonly onMoves: (moves: Placement[]) => void;
  /** The limit on the time without progress. */
  readonly timeoutMs: number;
}

/** Carries out a plan, a few groups at a time. A group without a leader waits, and does not block the others. */
export async function resizeGroups(
  { groups, status, onMoves, timeoutMs }: ResizeParts,
  first: ClusterStatus,
  plan: readonly Resize[],
  isChosen: boolean = false,
): Promise<void> {
  const waiting = new Set(plan);
  const running = new Set<Resize>();
  // These groups have their members, but tolerate no failure until their witness votes.
  const awaitingWitness = new Set<Resize>();
  let endMs = performance.now() + timeoutMs;
  for (
    let clusterStatus = first;
    waiting.size + running.size + awaitingWitness.size > 0;
    clusterStatus = await status()
  ) {
    const rows = rowsById(clusterStatus);
    const isLed = ({ groupId }: Resize): boolean => (rows.get(groupId)?.leaderId ?? 0) !== 0;
    const isRemoved = ({ groupId }: Resize): boolean => rows.get(groupId)?.state !== "wanted";
    for (const stage of [waiting, running, awaitingWitness]) {
      [...stage].filter(isRemoved).forEach((resize) => stage.delete(resize));
    }
    // Another resize may have removed the witness.
    [...awaitingWitness]
      .filter(({ groupId }) => rows.get(groupId)?.hasWitness !== true)
      .forEach((resize) => awaitingWitness.delete(resize));
    const arrived = [...running].filter(
      (each) => isLed(each) && hasVoters(rows.get(each.groupId), each.members),
    );
    await Promise.all(
      arrived.map(({ groupId, hasWitness }) => groups.setWitness(groupId, hasWitness)),
    );
    arrived.forEach((resize) => running.delete(resize));
    arrived.filter(({ hasWitness }) => hasWitness).forEach((each) => awaitingWitness.add(each));
    const awaited = awaitingWitness.size;
    await Promise.all(
      [...awaitingWitness].filter(isLed).map(async (resize) => {
        if (await groups.hasVotingWitness(resize.groupId)) {
          awaitingWitness.delete(resize);
        }
      }),
    );
    const next = [...waiting].filter(isLed).slice(0, MOVES - running.size);
    const moves = next.filter(({ groupId, members }) => !hasVoters(rows.get(groupId), members));
    if (moves.length > 0) {
      onMoves(moves.map(toPlacement));
    }
    await Promise.all(
      next.map(({ groupId, members, wantedReplicas: replicas }) =>
        groups.change(groupId, {
          members,
          replicas,
          awaited: unavailableIn(first),
          isChosen,
        }),
      ),
    );
    for (const resize of next) {
      waiting.delete(resize);
      running.add(resize);
    }
    const left = [...awaitingWitness, ...running, ...waiting].map(({ groupId }) => groupId);
    if (arrived.length + next.length > 0 || awaitingWitness.size < awaited) {
      endMs = performance.now() + timeoutMs;
    } else if (left.length > 0 && performance.now() >= endMs) {
      throw pending(clusterStatus, left);
    } else {
      await sleep(PAUSE_MS);
    }
  }
}

export function toPlacement({ groupId, members, leaderId }: Placement): Placement {
  return { groupId, members, leaderId };
}
