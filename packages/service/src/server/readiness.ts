import { setTimeout as sleep } from "node:timers/promises";
import { CONFIG_GROUP_ID, type RunningNode } from "@dt/cluster";
import { withCommands } from "@dt/cluster/internal";
import { is, messageOf } from "@dt/codec/internal";
import type { ReplicatedService } from "../definition/service.ts";
import { checker, MethodError, UNAVAILABLE } from "../errors.ts";
import { SHARDS } from "./service-kind.ts";

const POLL_MS = 50;

/** The options of `RunningReplica.ready`. */
export interface ReadyOptions {
  /** How long to wait in milliseconds. 0 only checks, as a probe should. Default: until the node closes. */
  readonly timeoutMs?: number | undefined;
  /** Also waits until everything in this version is enabled on this node's replicas, even if that needs the deploy of other nodes. Default false. */
  readonly upgraded?: boolean | undefined;
  /**
   * Rejects as soon as a migration has failed. An unexpected error is only the `cause`, because a probe may publish the message. The node keeps running, and retries the migration every 30 seconds.
   * False waits for a retry that succeeds. Default true.
   */
  readonly failFast?: boolean | undefined;
}

/** Implements `RunningReplica.ready`. */
export async function whenReady(
  service: ReplicatedService,
  node: RunningNode,
  closing: AbortSignal,
  options: ReadyOptions | undefined,
): Promise<void> {
  const {
    timeoutMs = Infinity,
    upgraded = false,
    failFast = true,
  } = checker.resolve<ReadyOptions>(
    options,
    { timeoutMs: undefined, upgraded: undefined, failFast: undefined },
    { timeoutMs: is.integer(0), upgraded: is.boolean, failFast: is.boolean },
  );
  for (const endMs = performance.now() + timeoutMs; ; await sleep(POLL_MS)) {
    if (node.raft.refusal !== null) {
      const cause = withCommands(node.raft.refusal);
      throw new MethodError(UNAVAILABLE, `the node is not ready: ${cause.message}`, { cause });
    }
    const obstacle = closing.aborted ? "it is closing" : obstacleOf(service, node, upgraded);
    if (obstacle === null) {
      return;
    }
    if (closing.aborted || performance.now() >= endMs || (failFast && obstacle instanceof Error)) {
      const cause = obstacle instanceof Error ? { cause: obstacle.cause } : {};
      throw new MethodError(UNAVAILABLE, `the node is not ready: ${messageOf(obstacle)}`, cause);
    }
  }
}

/** Returns an error only for a failed migration. */
function obstacleOf(
  { groupId, shards }: ReplicatedService,
  node: RunningNode,
  needsUpgrade: boolean,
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
    const group = isMember ? node.raft.group(groupId + shard) : null;
    const { served, versions } = (group && SHARDS.get(group)) ?? {};
    if (versions?.waitsForDeploy === true && group?.stopped === null && !needsUpgrade) {
      continue;
    }
    const problem = isMember ? problemOf(node, groupId + shard) : null;
    if (problem !== null) {
      return `${name} ${problem}`;
    }
    const migration = served?.migrationProblem();
    if (migration) {
      const message = `${name} cannot use this version: ${messageOf(migration)}`;
      return migration instanceof Error ? new Error(message, { cause: migration.cause }) : message;
    }
    const pending = needsUpgrade && served?.pendingUpgrade();
    if (pending) {
      return `${name} has not enabled ${pending}`;
    }
    if (needsUpgrade && group?.wouldReplayOldEntries === true) {
      return `${name} has not saved its state since the upgrade`;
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
  if (group.stateMachine.blockedEntry) {
    return "waits for the leader's data, because it cannot verify an entry with this version of SQLite";
  }
  if (group.freshness().ageMs > group.options.electionTimeoutMaxMs) {
    return "has not caught up";
  }
  return null;
}
