import { isRecord, tryParseJson } from "@dt/codec/internal";
import { KvClient } from "@dt/kv";
import { listEntries } from "@dt/kv/internal";
import type { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";

/** The parent key of the records in the cluster metadata: `audit/<time>-<term>-<sequence>`. */
export const AUDIT = "audit";

/** The actions that the audit trail records. */
export const AUDIT_ACTIONS = [
  "publish",
  "canary",
  "promote",
  "rollback",
  "policy",
  "edit-release",
  "delete",
  "reveal",
  "permissions",
  "topic",
  "delete-topic",
  "groups",
  "members",
  "drain",
  "transfer",
  // Only earlier releases record it.
  "take-over",
  "recover",
  "backup",
  "trim",
  "queue",
  "delete-jobs",
  "retry-jobs",
  "schedule",
  "delete-offsets",
  "revoke",
] as const;

/** What a request changes. It never contains a value of a user's key. */
export interface AuditEvent {
  readonly action: (typeof AUDIT_ACTIONS)[number];
  /** A namespace, a topic, or a part of the permissions or of the cluster. */
  readonly target: string;
  readonly detail: string;
  /** Absent in the records of 0.4.0 and earlier, and if `detail` is cut. */
  readonly fields?: AuditFields;
}

/** The contents of a detail that has several, for programs. */
interface AuditFields {
  /** The name of a queue or a schedule. */
  readonly name?: string;
  /** What was done to a schedule or to jobs. */
  readonly operation?: string;
  readonly release?: number;
  /** The canary rules, as the client wrote them. */
  readonly rules?: readonly object[];
  /** The wave of a running rollout. */
  readonly wave?: number;
  /** The event ends a rollout. Several drivers may attempt that step, and all but one are rejected. */
  readonly isAutomatic?: boolean;
  /** The rest of the detail. Each item is a JSON object or plain text. */
  readonly notes?: readonly string[];
}

/** One record of the audit trail. */
export interface AuditRecord extends AuditEvent {
  /** By the clock of the config group's leader. */
  readonly timeMs: number;
  /** The login as `kind:name`. */
  readonly user: string;
  readonly address: string;
  /** A record is stored before its change. It stays `unknown` if the leader fails before it knows the result. */
  readonly outcome: "ok" | "rejected" | "unknown";
}

/** A record of a command that another part of the cluster has run. */
export type Report = Omit<AuditRecord, "timeMs">;

/** Selects records. `user` matches a login with or without its kind, and `target` matches the start of a target. */
export interface AuditFilter {
  readonly user?: string | undefined;
  readonly action?: string | undefined;
  readonly target?: string | undefined;
  readonly sinceMs?: number | undefined;
  readonly limit: number;
}

/** The keys of a time sort after those of all earlier times. */
export function auditKey(timeMs: number): string {
  return `${AUDIT}/${String(Math.max(0, Math.floor(timeMs))).padStart(14, "0")}`;
}

/** Returns the newest matching records, newest first. The client must be an administrator or a node. */
export async function readAudit(raft: RaftClient, filter: AuditFilter): Promise<AuditRecord[]> {
  const tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory" });
  const records: AuditRecord[] = [];
  if ((await tree.get(AUDIT)) === null) {
    return records;
  }
  const entries = listEntries((startAfter) => tree.list(AUDIT, { descending: true, startAfter }));
  for await (const { key, node } of entries) {
    if (key < auditKey(filter.sinceMs ?? 0) || records.length === filter.limit) {
      return records;
    }
    const record = decode(key, node.kind === "value" ? node.value.toString() : "");
    if (matches(record, filter)) {
      records.push(record);
    }
  }
  return records;
}

/** An administrator can write any key of the metadata, so a corrupt record must not hide the others. */
function decode(key: string, text: string): AuditRecord {
  const corrupt = {
    timeMs: 0,
    user: "",
    address: "",
    action: "",
    target: key,
    detail: "corrupt record",
    outcome: "unknown",
  };
  const record = tryParseJson(text);
  const isValid =
    isRecord(record) &&
    Object.entries(corrupt).every(([name, value]) => typeof record[name] === typeof value);
  return (isValid ? record : corrupt) as unknown as AuditRecord;
}

function matches(
  record: AuditRecord,
  { user = "", action = "", target = "" }: AuditFilter,
): boolean {
  return (
    [record.user, record.user.slice(record.user.indexOf(":") + 1), ""].includes(user) &&
    [record.action, ""].includes(action) &&
    record.target.startsWith(target)
  );
}
