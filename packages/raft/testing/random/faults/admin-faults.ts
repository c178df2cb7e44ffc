import type { MemberLists } from "../../../src/core/membership/config-request.ts";
import { isJoint, isMemberOf } from "../../../src/core/membership/membership.ts";
import type { NodeId } from "../../../src/core/message.ts";
import type { AdminCall } from "../../sim/admin-call.ts";
import type { SimNode } from "../../sim/sim-node.ts";
import { writeToLeader } from "./bursts.ts";
import { healLater } from "./link-faults.ts";
import type { FaultContext } from "./fault-context.ts";
import { reviveLater } from "./node-faults.ts";

/** Requests a leadership transfer while clients write. */
export function transferLeadership(nemesis: FaultContext): void {
  const { cluster, random } = nemesis;
  const { leader } = cluster;
  if (leader !== null) {
    const to = random.chance(0.3) ? 0 : random.pick(cluster.nodes).id;
    writeToLeader(nemesis, random.int(0, 5));
    nemesis.ask(leader.id, { action: "transfer", to });
  }
}

/** Asks a node to campaign, regardless of the current leader. */
export function campaign(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    nemesis.ask(victim.id, { action: "campaign" });
  }
}

/** Requests a membership change, which may complete automatically, be committed, be aborted or be left pending. */
export function changeMembers(nemesis: FaultContext): void {
  const { cluster, random, profile } = nemesis;
  const { leader } = cluster;
  if (leader === null) {
    return;
  }
  const { configuration } = leader.core;
  const isOver = !isJoint(configuration);
  const leavesByItself = random.chance(0.5);
  if (isOver) {
    const { voters, observers } = configuration;
    const next = drawMembers(nemesis, leader);
    const members = [...next.voters, ...next.observers]
      .filter((id) => !isMemberOf(configuration, id))
      .map((nodeId) => ({ nodeId, host: "sim", port: 7000 + nodeId }));
    const isForced = random.chance(0.2);
    const old = { voters, observers };
    writeToLeader(nemesis, random.int(0, 3));
    nemesis.ask(leader.id, { action: "prepare", old, next, members, leavesByItself, isForced });
  }
  if (!isOver || !leavesByItself) {
    const electionMs = profile.core.electionTimeoutMinMs;
    nemesis.later(0, 2 * electionMs, () => endChange(nemesis));
  }
}

/**
 * Makes one member the sole voter. The final entry reaches every member except that one, and then the leader crashes.
 */
export function endOutOfReach(nemesis: FaultContext): void {
  const { cluster, random, profile } = nemesis;
  const { leader } = cluster;
  const { voters = [], observers = [] } = leader?.core.configuration ?? {};
  const others = voters.filter((id) => id !== leader?.id);
  if (leader === null || others.length === 0 || isJoint(leader.core.configuration)) {
    return;
  }
  const heir = random.pick(others);
  const next = { voters: [heir], observers: [...voters, ...observers].filter((id) => id !== heir) };
  const old = { voters, observers };
  const plan = { old, next, members: [], leavesByItself: false, isForced: true };
  nemesis.ask(leader.id, { action: "prepare", ...plan });
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(0.4 * electionMs, electionMs, () => {
    if (!leader.leads || !isJoint(leader.core.configuration)) {
      return;
    }
    cluster.network.cut([heir], next.observers);
    const prepareIndex = leader.core.configuration.index;
    nemesis.ask(leader.id, { action: "commit", prepareIndex });
    nemesis.later(0.1 * electionMs, 0.3 * electionMs, () => {
      if (leader.isUp) {
        leader.crash();
        reviveLater(nemesis, leader);
      }
      healLater(nemesis);
    });
  });
}

/** Picks the next membership by changing the roles of up to three nodes. */
function drawMembers({ cluster, random }: FaultContext, leader: SimNode): MemberLists {
  const { configuration } = leader.core;
  const voters = new Set(configuration.voters);
  const observers = new Set(configuration.observers);
  for (let moves = random.int(1, 3); moves > 0; moves--) {
    const { id } = random.pick(cluster.nodes);
    const isGone = configuration.removed.includes(id);
    if (voters.has(id)) {
      voters.delete(id);
      // Removed nodes never return, so most voters are only demoted.
      if (random.chance(0.8)) {
        observers.add(id);
      }
    } else if (observers.has(id)) {
      observers.delete(id);
      voters.add(id);
    } else if (!isGone) {
      (random.chance(0.3) ? voters : observers).add(id);
    }
  }
  return { voters: [...voters], observers: [...observers] };
}

/** Commits or aborts the leader's joint configuration. */
function endChange(nemesis: FaultContext): void {
  const { leader } = nemesis.cluster;
  if (leader !== null && isJoint(leader.core.configuration)) {
    const action = nemesis.random.chance(0.7) ? "commit" : "abort";
    const prepareIndex = leader.core.configuration.index;
    nemesis.ask(leader.id, { action, prepareIndex });
  }
}

/** Counts the accepted requests of one kind. */
export function countDone(calls: readonly AdminCall[], action: "transfer" | "change"): number {
  return calls.filter(({ request, answer }) => {
    const isTransfer = request.action === "transfer";
    const isChange = !isTransfer && request.action !== "campaign";
    return answer?.refusal === null && (action === "transfer" ? isTransfer : isChange);
  }).length;
}

/** Returns the initial voters of a run. */
export function startVoters(count: number): NodeId[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}
