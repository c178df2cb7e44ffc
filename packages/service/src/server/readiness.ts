import { setTimeout as sleep } from "node:timers/promises";
import { CONFIG_GROUP_ID, type RunningNode } from "@dt/cluster";
import { is, messageOf } from "@dt/codec/internal";
import type { ReplicatedService } from "../definition/service.ts";
import { checker, MethodError, UNAVAILABLE } from "../errors.ts";
import { SHARDS } from "./service-kind.ts";

const POLL_MS = 50;
/** How long a probe waits for the versions of the other members. */
const ASK_MS = 500;

/** The options of `ServedReplica.ready`. */
export interface ReadyOptions {
  /** How long to wait in milliseconds. 0 only checks, as a probe should. Default: until the node closes. */
  readonly timeoutMs?: number | undefined;
  /** Also waits until everything in this version is enabled on this node's replicas, even if that needs the deploy of other nodes. Default false. */
  readonly upgraded?: boolean | undefined;
}

/** Implements `ServedReplica.ready`. */
export async function whenReady(
  service: ReplicatedService,
  node: RunningNode,
  closing: AbortSignal,
  options: ReadyOptions | undefined,
): Promise<void> {
  const { timeoutMs = Infinity, upgraded = false } = checker.resolve<ReadyOptions>(
    options,
    { timeoutMs: undefined, upgraded: undefined },
    { timeoutMs: is.integer(0), upgraded: is.boolean },
  );
  for (const endMs = performance.now() + timeoutMs; ; await sleep(POLL_MS)) {
    const obstacle = closing.aborted
      ? "it is closing"
      : (obstacleOf(service, node) ?? (await awaitedUpgrade(service, node, upgraded, endMs)));
    if (obstacle === null) {
      return;
    }
    if (closing.aborted || performance.now() >= endMs) {
      const cause = obstacle instanceof Error ? { cause: obstacle.cause } : {};
      throw new MethodError(UNAVAILABLE, `the node is not ready: ${messageOf(obstacle)}`, cause);
    }
  }
}

async function awaitedUpgrade(
  { groupId, shards }: ReplicatedService,
  { raft }: RunningNode,
  isRequired: boolean,
  endMs: number,
): Promise<string | null> {
  const asked = Array.from({ length: shards }, async (_, shard) => {
    const group = raft.group(groupId + shard);
    const capability = group && (await SHARDS.get(group)?.awaitedUpgrade(isRequired));
    return capability ? `shard ${shard} has not enabled ${capability}` : null;
  });
  // A silent member must not fail a probe.
  const limit = endMs - performance.now() < ASK_MS ? [sleep(ASK_MS, [], { ref: false })] : [];
  return (await Promise.race([Promise.all(asked), ...limit])).find((each) => each !== null) ?? null;
}

function obstacleOf(
  { groupId, shards }: ReplicatedService,
  node: RunningNode,
): Error | string | null {
  const config = problemOf(node, CONFIG_GROUP_ID);
  if (config !== null) {
    return `the config group ${config}`;
  }
  for (let shard = 0; shard < shards; shard++) {
    const members = node.locate(groupId + shard);
    if (members.length === 0) {
      return `shard ${shard} has not been created`;
    }
    const isMember = members.some(({ nodeId }) => nodeId === node.configGroup.nodeId);
    const name = `shard ${shard} (group ${groupId + shard})`;
    const problem = isMember ? problemOf(node, groupId + shard) : null;
    if (problem !== null) {
      return `${name} ${problem}`;
    }
    const group = isMember ? node.raft.group(groupId + shard) : null;
    const migration = group && SHARDS.get(group)?.migrationProblem();
    if (migration) {
      const cause = migration instanceof Error ? migration.cause : undefined;
      return new Error(`${name} cannot use this version: ${messageOf(migration)}`, { cause });
    }
  }
  return null;
}

/** Sends no message, so a probe does not wake a quiescent group. */
function problemOf({ raft }: RunningNode, groupId: number): string | null {
  const group = raft.group(groupId);
  if (group === null || group.stopped !== null) {
    return "is not running here; dt cluster status and the log give the reason";
  }
  if ((group.stateMachine.outvotedIndex ?? 0) > 0) {
    return "differs from the majority here";
  }
  if (group.leader() === null) {
    return "has no leader";
  }
  if (group.freshness().ageMs > group.options.electionTimeoutMaxMs) {
    return "has not caught up";
  }
  return null;
}
