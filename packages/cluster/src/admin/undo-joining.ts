import { RaftAdmin, type Member, type RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { connectToNode } from "../status/node-reports.ts";

/** The time for each step of an undo, which follows the timeout of the change. */
const UNDO_MS = 3000;

/** A node that a failed change has left as an observer. */
export interface LateNode {
  readonly node: Member;
  /** The node is no member any more. */
  readonly isUndone: boolean;
}

/**
 * Cleans up after a failed change. It removes the observers among `joining` that the change has added and that do not
 * respond, and keeps their ids usable. An observer that responds may be catching up, so it stays. Never rejects, and
 * does nothing if the leader is unreachable.
 */
export async function undoJoining(
  raft: RaftClient,
  joining: readonly Member[],
  before: readonly { readonly nodeId: number }[],
): Promise<LateNode[]> {
  const admin = new RaftAdmin(raft, CONFIG_GROUP_ID);
  const status = await admin.status({ timeoutMs: UNDO_MS }).catch(() => null);
  if (status?.configuration === undefined) {
    return [];
  }
  const { members, voters, observers, nextVoters, nextObservers } = status.configuration;
  const isJoint = nextVoters.length > 0;
  const observerIds = isJoint ? nextObservers : observers;
  const late: LateNode[] = [];
  for (const node of joining.filter(({ nodeId }) => observerIds.includes(nodeId))) {
    const isNode = ({ nodeId }: { readonly nodeId: number }): boolean => nodeId === node.nodeId;
    const isDead =
      !before.some(isNode) &&
      (status.progress.find(isNode)?.matchIndex ?? 0) === 0 &&
      !(await succeeds(connectToNode(raft, node, UNDO_MS)));
    const others = (ids: readonly number[]): Member[] =>
      members.filter((member) => ids.includes(member.nodeId) && !isNode(member));
    const target = {
      voters: others(isJoint ? nextVoters : voters),
      observers: others(observerIds),
    };
    const undo = { only: [node.nodeId], isUndo: true, timeoutMs: UNDO_MS };
    late.push({ node, isUndone: isDead && (await succeeds(admin.changeMembers(target, undo))) });
  }
  return late;
}

function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  );
}
