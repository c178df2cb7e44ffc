// Without the config group, a node stores its part of a cluster recovery, restarts, and applies that part before it opens any group.
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import type { Member } from "@dt/raft";
import { nodeFileSystem, type DataDirectory, type FileSystem } from "@dt/raft-log-file";
import { readText, writeText } from "@dt/raft-log-file/internal";
import { auditKey, type AuditRecord } from "../audit/audit-record.ts";
import { MEMBERS } from "../config-group/stored-members.ts";
import { argumentError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { putMetadata } from "../metadata/recovered-groups.ts";
import type { OfflineOptions } from "../offline/offline-kinds.ts";
import { ID } from "./abandonment.ts";
import { applyRecovery } from "./apply-recovery.ts";
import { planRecovery, type RecoveryPlan } from "./recovery-plan.ts";
import * as z from "zod";

const NAME = "staged-recovery.json";
/** The file has this name once the logs may have changed. From then on, every start must finish the part. */
const STARTED_NAME = "started-recovery.json";
/** Identifies this process in the parts that it stages. */
const PROCESS = randomUUID();

/** This key of the cluster metadata exists from the recovery of the config group until the last step of the cluster recovery. */
export const UNFINISHED_KEY = "unfinished-recovery";

export const PART = z.object({
  keep: MEMBERS,
  /** The groups that continue from this node's log. */
  groups: z.array(ID).min(1),
  /** The groups that start empty on this node, if it recovers the config group. */
  emptied: z.array(ID),
});

/** One node's part of a cluster recovery. */
export type RecoveryPart = z.output<typeof PART>;

interface Staged extends RecoveryPart {
  /** Null without an audit trail. */
  readonly caller: Pick<AuditRecord, "user" | "address"> | null;
}

export function stageRecovery({ path, fileSystem }: DataDirectory, staged: Staged): Promise<void> {
  return writeText(fileSystem, join(path, NAME), JSON.stringify({ ...staged, process: PROCESS }));
}

/**
 * Applies the staged part, if there is one. A part that cannot be planned is dropped, and the result says why. After a rejection,
 * the part stays staged and the node must not start.
 */
export async function applyStaged(
  dataDir: string,
  start: readonly Member[],
  options: OfflineOptions,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<string> {
  const started = join(dataDir, STARTED_NAME);
  const startedText = await readText(fileSystem, started);
  const file = startedText === null ? join(dataDir, NAME) : started;
  const text = startedText ?? (await readText(fileSystem, file));
  if (text === null) {
    return "";
  }
  const staged = JSON.parse(text) as Staged & { readonly process: string };
  if (file !== started && staged.process !== PROCESS) {
    // The majority may have returned and acknowledged writes since the confirmation.
    await fileSystem.remove(file);
    return "the node was interrupted before it changed anything; run dt cluster recover again if the majority is still lost";
  }
  // `NodeOptions.recovery` also has `restart`, which `planRecovery` would report as unknown.
  const { kinds, queue, offlineStore } = options;
  const plan = await planPart(dataDir, staged, { kinds, queue, offlineStore, start }).catch(
    (error: unknown) =>
      // The part belongs to the process that has the directory.
      errorCodeOf(error) === "DT_LOG_IN_USE" ? Promise.reject(error) : messageOf(error),
  );
  if (typeof plan !== "string") {
    await fileSystem.rename(file, started);
    await fileSystem.syncDirectory(dataDir);
    await applyRecovery(plan);
  }
  await fileSystem.remove(typeof plan === "string" ? file : started);
  await fileSystem.syncDirectory(dataDir);
  return typeof plan === "string" ? plan : "";
}

async function planPart(
  dataDir: string,
  { keep, groups, emptied, caller }: Staged,
  options: OfflineOptions & { readonly start: readonly Member[] },
): Promise<RecoveryPlan> {
  if (!groups.includes(CONFIG_GROUP_ID)) {
    return checked(await planRecovery(dataDir, { ...options, keep, groups }), groups);
  }
  const whole = checked(await planRecovery(dataDir, { ...options, keep }), groups);
  const except = whole.groups
    .filter(
      ({ groupId, action }) => !(action.kind === "restart" ? emptied : groups).includes(groupId),
    )
    .map(({ groupId }) => groupId);
  const plan =
    except.length === 0 ? whole : await planRecovery(dataDir, { ...options, keep, except });
  const timeMs = Date.now();
  const detail = describeRecovery(keep, plan.gone, emptied);
  const record = { timeMs, ...caller, action: "recover", target: "", detail, outcome: "ok" };
  const audit = caller === null ? [] : [putMetadata(auditKey(timeMs), JSON.stringify(record))];
  return { ...plan, commands: [putMetadata(UNFINISHED_KEY, ""), ...audit] };
}

/** The detail of a recovery's audit record. */
export function describeRecovery(
  keep: readonly Member[],
  gone: readonly number[],
  emptied: readonly number[],
): string {
  return `kept nodes ${keep.map(({ nodeId }) => nodeId).join()}; abandoned nodes ${gone.join() || "none"}${emptied.length === 0 ? "" : `; emptied groups ${emptied.join()}`}`;
}

/** A running node does not know of corruption in old entries, so nobody has confirmed their loss. */
function checked(plan: RecoveryPlan, chosen: readonly number[]): RecoveryPlan {
  for (const { groupId, action, problem } of plan.groups) {
    const isCorrupt = action.kind === "force" && action.foundIndex !== null;
    if (chosen.includes(groupId) && (isCorrupt || problem !== null)) {
      throw argumentError(`group ${groupId}: ${problem ?? "its log is corrupt"}`);
    }
  }
  return plan;
}
