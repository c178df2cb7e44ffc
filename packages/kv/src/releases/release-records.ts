import { isCount, isRecord } from "@dt/codec/internal";
import type { KvNode } from "../command/node-record.ts";
import { KvError } from "../errors.ts";
import type { DraftEntryJson } from "./draft.ts";
import type { Assignment, CanaryRule, Instance } from "./canary-rule.ts";
import {
  fromValueJson,
  hashEntries,
  toEntries,
  type StoredValues,
  type ValueJson,
} from "./stored-values.ts";

/** What each field of a record has to be. */
type Shape<T> = { readonly [Field in keyof Required<T>]: (value: unknown) => boolean };

function hasShape<T>(value: unknown, shape: Shape<T>): value is T {
  return (
    isRecord(value) &&
    Object.entries<(field: unknown) => boolean>(shape).every(([name, isRight]) =>
      isRight(value[name]),
    )
  );
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

/** Milliseconds that a date can show. */
function isTime(value: unknown): boolean {
  return typeof value === "number" && !Number.isNaN(new Date(value).getTime());
}

function isTexts(value: unknown): boolean {
  return Array.isArray(value) && value.every(isText);
}

function isLabels(value: unknown): boolean {
  return isRecord(value) && Object.values(value).every(isText);
}

function optional(isRight: (value: unknown) => boolean): (value: unknown) => boolean {
  return (value) => value === undefined || isRight(value);
}

/** A complete copy of a namespace, which never changes. */
export interface Release {
  /** 1, 2, 3, ... in each namespace. */
  readonly release: number;
  readonly values: StoredValues;
  /** SHA-256 of the values: equal hashes, equal values. */
  readonly hash: string;
  readonly author: string;
  readonly comment: string;
  /** Milliseconds since the epoch, by the clock of who has published it. */
  readonly timeMs: number;
}

/** A step in the history of a namespace: who was to run what from then on. */
export interface ReleaseChange extends Assignment {
  /** 1, 2, 3, ... in each namespace. */
  readonly change: number;
  /**
   * `publish` made a release. The others are about those that there were: `gray` gives one to some instances, `rollback` and
   * `promote` an earlier and a later one to all.
   */
  readonly kind: "publish" | "gray" | "rollback" | "promote";
  /** The last release that was made until then. */
  readonly newest: number;
  readonly author: string;
  readonly comment: string;
  readonly timeMs: number;
}

/** What an instance says of itself while it runs. */
export interface InstanceReport extends Instance {
  /** The one in use, 0 for none. */
  readonly release: number;
  /** Why it does not run the release that it should. */
  readonly problem: string | null;
  /** Since when it says so. */
  readonly timeMs: number;
}

interface ReleaseJson extends Omit<Release, "values"> {
  readonly values: readonly (readonly [string, ValueJson])[];
}

interface DraftJson {
  readonly draft: readonly DraftEntryJson[];
}

const NOTE = { author: isText, comment: isText, timeMs: isTime };
const RULE: Shape<CanaryRule> = {
  release: isCount,
  labels: optional(isLabels),
  addresses: optional(isTexts),
  percent: optional((value) => typeof value === "number"),
};
const CHANGE: Shape<ReleaseChange> = {
  ...NOTE,
  change: isCount,
  kind: (value) => ["publish", "gray", "rollback", "promote"].includes(value as string),
  newest: isCount,
  release: isCount,
  rules: (value) => Array.isArray(value) && value.every((rule) => hasShape(rule, RULE)),
};
const INSTANCE: Shape<InstanceReport> = {
  id: isText,
  addresses: isTexts,
  labels: isLabels,
  release: isCount,
  problem: (value) => value === null || isText(value),
  timeMs: isTime,
};
const RELEASE: Shape<ReleaseJson> = {
  ...NOTE,
  release: isCount,
  hash: isText,
  values: (value) => Array.isArray(value) && value.every(isEntry),
};
const EDIT: Shape<DraftEntryJson> = {
  key: isText,
  value: optional(isValue),
  author: isText,
  timeMs: isTime,
};
const DRAFT: Shape<DraftJson> = {
  draft: (value) => Array.isArray(value) && value.every((edit) => hasShape(edit, EDIT)),
};

function isEntry(value: unknown): boolean {
  return Array.isArray(value) && isText(value[0]) && isValue(value[1]);
}

function isValue(value: unknown): boolean {
  return value === null || isText(value) || (isRecord(value) && isText(value["base64"]));
}

const FORMAT = 1;

/** Everything about releases is kept as JSON, for people and other programs to read. */
export function toRecord(content: object): string {
  return JSON.stringify({ format: FORMAT, ...content });
}

/** Throws DT_KV_RELEASE_DAMAGED, as all that read a record do. */
export function readChange(key: string, node: KvNode): ReleaseChange {
  return fromRecord(key, node, CHANGE);
}

export function readInstance(key: string, node: KvNode): InstanceReport {
  return fromRecord(key, node, INSTANCE);
}

export function readDraft(key: string, node: KvNode): readonly DraftEntryJson[] {
  return fromRecord(key, node, DRAFT).draft;
}

/** Whoever may write to a namespace can have put anything there. */
function fromRecord<T>(key: string, node: KvNode, shape: Shape<T>): T {
  let record: unknown = null;
  try {
    record = JSON.parse(node.kind === "value" ? node.value.toString("utf8") : "null");
  } catch {
    // It has no shape either.
  }
  if (!isRecord(record) || record["format"] !== FORMAT || !hasShape(record, shape)) {
    throw damaged(key, "it is not what this version writes there");
  }
  const { format: _format, ...content } = record;
  return content as T;
}

/** One record that cannot be read hides no other one: its error stands in its place. */
export function orDamage<T>(read: () => T): T | KvError {
  try {
    return read();
  } catch (error) {
    if (error instanceof KvError && error.code === "DT_KV_RELEASE_DAMAGED") {
      return error;
    }
    throw error;
  }
}

export function makeRelease(fields: Omit<Release, "hash">): Release {
  return { ...fields, hash: hashEntries(toEntries(fields.values)) };
}

export function toReleaseRecord({ values, ...fields }: Release): string {
  return toRecord({ ...fields, values: toEntries(values) });
}

export function fromReleaseRecord(key: string, node: KvNode): Release {
  const { values, ...fields } = fromRecord(key, node, RELEASE);
  if (hashEntries(values) !== fields.hash) {
    throw damaged(key, "its values do not match its hash");
  }
  return {
    ...fields,
    values: new Map(values.map(([name, value]) => [name, fromValueJson(value)])),
  };
}

function damaged(key: string, problem: string): KvError {
  return new KvError({
    code: "DT_KV_RELEASE_DAMAGED",
    problems: [`${JSON.stringify(key)}: ${problem}`],
  });
}
