import type { Audit, AuditFields, Target } from "../api/responses.ts";
import { targetText } from "../config/releases.ts";
import { durationText } from "../ui/count-text.ts";

type AuditRecord = Audit["records"][number];

/** The words before a record's target. */
const VERBS: Readonly<Record<string, string>> = {
  publish: "Published",
  canary: "Changed the canary release of",
  promote: "Promoted a release of",
  rollback: "Rolled back",
  policy: "Changed the policy of",
  "edit-release": "Edited the release records of",
  delete: "Deleted",
  reveal: "Revealed the secrets of",
  permissions: "Changed the permissions in",
  topic: "Configured the topic",
  "delete-topic": "Deleted the topic",
  groups: "Changed the raft group",
  members: "Changed the cluster's nodes",
  drain: "Changed the drain of",
  transfer: "Transferred the leadership of",
  "take-over": "Forced a takeover on",
  recover: "Recovered the cluster",
  backup: "Saved a backup from",
  trim: "Trimmed the topic",
  queue: "Configured a queue of",
  schedule: "Changed a schedule of",
  "delete-jobs": "Deleted jobs in",
  "retry-jobs": "Retried jobs in",
  revoke: "Revoked the lease of",
  "delete-offsets": "Deleted the offsets of",
};

const SCHEDULE_VERBS: Readonly<Record<string, string>> = {
  set: "Set",
  pause: "Paused",
  resume: "Resumed",
  remove: "Removed",
};
/** The fields that only the cluster itself needs. */
const INTERNAL = new Set(["format", "founders", "incarnation"]);
const LIST = new Intl.ListFormat("en-GB");

/** Describes a record as its subject, with the words before and after it. */
export function sentenceOf(record: AuditRecord): readonly [string, string, string] {
  try {
    return describe(record, record.fields ?? { notes: [record.detail] });
  } catch {
    // The fields hold what a client wrote, which may have any shape.
    return describe(record, { notes: [record.detail] });
  }
}

function describe(
  { action, target }: AuditRecord,
  fields: AuditFields,
): readonly [string, string, string] {
  const verb = verbOf(action, fields);
  const words = [...releaseTexts(fields), ...(fields.notes ?? []).map(noteText)].join("; ");
  const after = words === "" ? "." : `${action === "rollback" ? " to" : ":"} ${words}.`;
  if (action !== "permissions") {
    return [verb, target, after];
  }
  if (target === "switch" && (words === "on" || words === "not on")) {
    return ["Switched the", "permission checks", words === "on" ? " on." : " off."];
  }
  const [, kind, name = target] = /^(user|role)s\/(.+)$/su.exec(target) ?? [];
  return [kind === undefined ? verb : `Changed the ${kind}`, name, after];
}

function verbOf(action: string, { name, operation = "" }: AuditFields): string {
  if (name !== undefined) {
    return action === "queue"
      ? `Configured the queue ${name} of`
      : `${SCHEDULE_VERBS[operation] ?? "Changed"} the schedule ${name} of`;
  }
  if (operation !== "") {
    return `${operation.charAt(0).toUpperCase()}${operation.slice(1)} in`;
  }
  return Object.hasOwn(VERBS, action) ? (VERBS[action] as string) : action;
}

function releaseTexts({ release, rules = [], wave }: AuditFields): string[] {
  const canaries = rules as readonly (Target & { readonly release: number })[];
  // The percentage of a wave's rule is a hash threshold, not a share of the instances.
  const waveRule = wave === undefined ? undefined : canaries.find((rule) => "percent" in rule);
  return [
    ...(release === undefined || release === canaries[0]?.release ? [] : [`release ${release}`]),
    ...canaries.map(
      (rule) =>
        `release ${rule.release} ${rule === waveRule ? `in wave ${wave}` : `for ${targetText(rule)}`}`,
    ),
    ...(wave === undefined || waveRule !== undefined ? [] : [`wave ${wave}`]),
  ];
}

function noteText(note: string): string {
  try {
    return note.startsWith("{") ? wordsOf(JSON.parse(note)) : note;
  } catch {
    // A long detail is cut.
    return note;
  }
}

function wordsOf(value: unknown): string {
  if (Array.isArray(value)) {
    return LIST.format(value.map(wordsOf)) || "none";
  }
  if (typeof value !== "object" || value === null) {
    return value === null ? "none" : String(value as string | number | boolean);
  }
  const { right, prefix, groupId } = value as Readonly<Record<string, unknown>>;
  if (typeof right === "string" && typeof prefix === "string") {
    const keys = groupId === 1 ? "keys" : `keys of group ${wordsOf(groupId)}`;
    const space = groupId === 0 ? "topics" : keys;
    return prefix === "" ? `${right} on all ${space}` : `${right} on the ${space} below ${prefix}`;
  }
  return Object.entries(value).map(fieldText).filter(Boolean).join("; ");
}

/** Turns `isPaused: true` into "paused", and `retentionMs: 5000` into "retention 5 s". */
function fieldText([name, value]: readonly [string, unknown]): string {
  const words = name.replaceAll(/[A-Z]/gu, (letter) => ` ${letter.toLowerCase()}`);
  const text = wordsOf(value);
  if (typeof value === "boolean") {
    return `${value ? "" : "not "}${words.replace(/^is /u, "")}`;
  }
  const subject = words.replace(/ ms$/u, "");
  if (value === null) {
    return `no ${subject.replace(/(?:concurrency|^rate)$/u, "$& limit")}`;
  }
  if (subject !== words && typeof value === "number") {
    return `${subject} ${value < 1000 ? `${value} ms` : durationText(value)}`;
  }
  return text === "" || INTERNAL.has(name) ? "" : `${words} ${text}`;
}
