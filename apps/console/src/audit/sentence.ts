import type { Audit, Target } from "../api/responses.ts";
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
  "take-over": "Forced a takeover on",
  recover: "Recovered the cluster",
  backup: "Saved a backup from",
  trim: "Trimmed the topic",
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
  const { action, target } = record;
  const [verb, detail] = split(record);
  const isRelease = /^release \d/u.test(detail);
  // A detail has JSON objects, with text between them.
  const words = detail.replaceAll(/\{".*?\}(?=$|; | \{")|\{\}/gu, (json) => {
    try {
      return isRelease ? targetText(JSON.parse(json) as Target) : wordsOf(JSON.parse(json));
    } catch {
      // A long detail is cut.
      return json;
    }
  });
  const after =
    words === "" ? "." : `${action === "rollback" && isRelease ? " to" : ":"} ${words}.`;
  if (action !== "permissions") {
    return [verb, target, after];
  }
  if (target === "switch" && /^(?:not )?on$/u.test(words)) {
    return ["Switched the", "permission checks", words === "on" ? " on." : " off."];
  }
  const [, kind, name = target] = /^(user|role)s\/(.+)$/su.exec(target) ?? [];
  return [kind === undefined ? verb : `Changed the ${kind}`, name, after];
}

/** Returns the words before the target, and the part of the detail that they do not cover. */
function split({ action, detail }: AuditRecord): readonly [string, string] {
  if (action === "queue") {
    const [, name = "", settings = detail] = /^(.*?) (\{".*)$/su.exec(detail) ?? [];
    return [`Configured the queue ${name} of`, settings];
  }
  if (action === "schedule") {
    const [, verb = "", name = "", rest = ""] =
      /^(\w+) (.*?)(?:; (further .*))?$/su.exec(detail) ?? [];
    return [`${SCHEDULE_VERBS[verb] ?? "Changed"} the schedule ${name} of`, rest];
  }
  if (action === "delete-jobs") {
    const [deed = "", rest = ""] = detail
      .replace(/^aborted a/u, "canceled a running")
      .split(/; (?=further )/u);
    return [`${deed.charAt(0).toUpperCase()}${deed.slice(1)} in`, rest];
  }
  const verb = Object.hasOwn(VERBS, action) ? VERBS[action] : undefined;
  const rest = detail
    .replace(/^(release \d+); (?=\1 for )/u, "")
    // The percentage of a wave's rule is a hash threshold, not a share of the instances.
    .replace(/ for \{[^{}]*"percent"[^{}]*\}(.*); (wave \d+)$/u, " in $2$1");
  return [verb ?? action, rest];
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
    const space =
      groupId === 0 ? "topics" : groupId === 1 ? "keys" : `keys of group ${wordsOf(groupId)}`;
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
