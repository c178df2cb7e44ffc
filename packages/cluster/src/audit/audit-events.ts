// Releases, topics and groups are changed by client libraries, so the server derives the events from the keys that they write.
import { isCount, isRecord, tryParseJson } from "@dt/codec/internal";
import type { ObservedWrite } from "@dt/kv/internal";
import type { Member } from "@dt/raft";
import { GROUPS } from "../metadata/group-entry.ts";
import { ACL_ROOT, TOPICS } from "../metadata/names.ts";
import type { AuditEvent } from "./audit-record.ts";

/** The start of all keys of releases. */
export const RELEASES_PREFIX = "config/";
const RELEASE_KEY =
  /^config\/(?<namespace>.+?)\/(?<part>current|draft|history|instances|releases)(?:\/(?<rest>.*))?$/su;
const ASSIGNMENTS: Readonly<Record<string, AuditEvent["action"]>> = {
  publish: "publish",
  gray: "canary",
  promote: "promote",
  rollback: "rollback",
};

/** Whether a write to this key of the configuration tree, or a delete below it, may be recorded. */
export function mayBeAudited(key: string): boolean {
  const path = key.replace(/^\//u, "");
  const part = RELEASE_KEY.exec(path)?.groups?.["part"];
  return (
    RELEASES_PREFIX.startsWith(path) ||
    (path.startsWith(RELEASES_PREFIX) && part !== "draft" && part !== "instances")
  );
}

/** The events of one request to the configuration tree. */
export function releaseEvents(writes: readonly ObservedWrite[]): AuditEvent[] {
  const events = writes.flatMap(releaseEvent);
  // A publication also writes its release and its history, and deletes an old release. A deletion has several keys.
  const main = new Set(
    events.flatMap(({ action, target }) =>
      action === "edit-release" || action === "policy" ? [] : target,
    ),
  );
  return distinct(
    events.filter(({ action, target }) => action !== "edit-release" || !main.has(target)),
  );
}

function releaseEvent({ key, kind, value }: ObservedWrite): AuditEvent[] {
  const { namespace: target, part, rest = "" } = RELEASE_KEY.exec(key)?.groups ?? {};
  if (target === undefined) {
    const detail = kind === "delete prefix" ? "keys with this prefix" : "with nested namespaces";
    return kind === "put" || kind === "delete"
      ? []
      : [{ action: "delete", target: key.slice(RELEASES_PREFIX.length), detail }];
  }
  if (part === "current" && kind === "put") {
    return [assignmentEvent(target, parse(value))];
  }
  if (part === "releases" && rest === "policy" && kind === "put") {
    const { secrets, schema } = parse(value);
    const keys =
      (Array.isArray(secrets) && secrets.filter((each) => typeof each === "string").join(", ")) ||
      "none";
    return [
      {
        action: "policy",
        target,
        detail: `${isRecord(schema) ? "a" : "no"} schema; secret keys: ${keys}`,
      },
    ];
  }
  if (part === "draft" || part === "instances") {
    return [];
  }
  const edit = part === "releases" && rest === "policy" ? "policy" : "edit-release";
  return [{ action: part === "current" ? "delete" : edit, target, detail: "" }];
}

function assignmentEvent(target: string, change: Readonly<Record<string, unknown>>): AuditEvent {
  const { kind, release, newest, rules, rollout } = change;
  const action =
    (typeof kind === "string" && Object.hasOwn(ASSIGNMENTS, kind) && ASSIGNMENTS[kind]) ||
    "promote";
  const number = action === "publish" ? newest : release;
  const {
    state,
    wave,
    release: rolled,
  } = isRecord(rollout) ? rollout : ({} as Record<string, unknown>);
  const canaries = (Array.isArray(rules) ? rules : []).filter(isRecord);
  const hasRelease = isCount(number) && action !== "canary";
  const endings = {
    done: "automatic, after the last wave",
    failed: `automatic, because release ${JSON.stringify(rolled)} failed in wave ${JSON.stringify(wave)}`,
  };
  const notes = state === "done" || state === "failed" ? [endings[state]] : [];
  const parts = [
    ...(hasRelease ? [`release ${number}`] : []),
    ...canaries.map(
      ({ release: canary, ...selectors }) =>
        `release ${JSON.stringify(canary)} for ${JSON.stringify(selectors)}`,
    ),
    ...(state === "running" ? [`wave ${JSON.stringify(wave)}`] : notes),
  ];
  const fields = {
    ...(hasRelease && { release: number }),
    ...(canaries.length > 0 && { rules: canaries }),
    ...(state === "running" && isCount(wave) && { wave }),
    ...(notes.length > 0 && { notes, isAutomatic: action === "rollback" || action === "promote" }),
  };
  return { action, target, detail: parts.join("; "), fields };
}

/** Whether a write is a step of a topic's creation or deletion, other than the one that takes effect. `held` is the value before it. */
function isTopicStep({ key, value }: ObservedWrite, held: Buffer | undefined): boolean {
  const [before, after] = [parse(held), parse(value)];
  if (key.startsWith(`${TOPICS}/`)) {
    return held === undefined
      ? after["state"] === "creating"
      : before["state"] === "removing" && (value === undefined || after["state"] === "removing");
  }
  const isPartition = key.startsWith(`${GROUPS}/`) && "topic" in { ...before, ...after };
  return isPartition && !(before["state"] === "wanted" && after["state"] === "wanted");
}

/** The events of one request to the cluster metadata. The groups of a topic count as part of it. */
export function metadataEvents(
  writes: readonly ObservedWrite[],
  heldAt: (key: string) => Buffer | undefined = () => undefined,
): AuditEvent[] {
  const events: AuditEvent[] = [];
  const groupIds: string[] = [];
  const groupDetails = new Set<string>();
  for (const { key, kind, value } of writes.filter(
    (each) => !isTopicStep(each, heldAt(each.key)),
  )) {
    const [root = "", name = ""] = key.split(/\/(.*)/su);
    if (root === TOPICS) {
      const { groups, ...entry } = parse(value);
      const isDeleted = kind !== "put" || entry["state"] === "removing";
      const detail = JSON.stringify({
        ...(Array.isArray(groups) && { partitions: groups.length }),
        ...entry,
      });
      events.push(
        isDeleted
          ? { action: "delete-topic", target: name, detail: "" }
          : { action: "topic", target: name, detail },
      );
    } else if (root === ACL_ROOT) {
      events.push({ action: "permissions", target: name, detail: value?.toString() ?? "deleted" });
    } else if (root === GROUPS) {
      groupIds.push(name);
      groupDetails.add(value?.toString() ?? "deleted");
    }
  }
  const notes = [...groupDetails];
  return events.length === 0 && groupIds.length > 0
    ? [{ action: "groups", target: groupIds.join(","), detail: notes.join(" "), fields: { notes } }]
    : distinct(events);
}

/** The event of a change of the cluster's nodes. */
export function memberEvent(
  next: Readonly<Record<"voters" | "observers", readonly Member[]>>,
): AuditEvent {
  const [voters, observers] = [next.voters, next.observers].map((members) =>
    members.map(({ nodeId }) => nodeId).join(","),
  );
  return {
    action: "members",
    target: "",
    detail: `voters ${voters}${observers === "" ? "" : `, observers ${observers}`}`,
  };
}

function distinct(events: readonly AuditEvent[]): AuditEvent[] {
  return [...new Map(events.map((event) => [`${event.action} ${event.target}`, event])).values()];
}

/** Any client with permission may have written anything. */
function parse(value: Buffer | undefined): Readonly<Record<string, unknown>> {
  const parsed = tryParseJson(value ?? "");
  return isRecord(parsed) ? parsed : {};
}
