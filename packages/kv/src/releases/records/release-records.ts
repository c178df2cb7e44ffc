import { isCount, isRecord } from "@dt/codec/internal";
import type { KvNode } from "../../command/node-record.ts";
import { KvError } from "../../errors.ts";
import type { DraftEntryJson } from "./draft.ts";
import type { Assignment, CanaryRule, Instance } from "./canary-rule.ts";
import type { Rollout } from "../rollouts/rollout.ts";
import {
  fromEntries,
  hashEntries,
  toEntries,
  type StoredValues,
  type EntryJson,
} from "../values/stored-values.ts";

/** A validator for each field of a record. */
type Shape<T> = { readonly [Field in keyof Required<T>]: (value: unknown) => boolean };

function hasShape<T>(value: unknown, shape: Shape<T>): value is T {
  return (
    isRecord(value) &&
    Object.entries<(field: unknown) => boolean>(shape).every(([name, isValid]) =>
      isValid(value[name]),
    )
  );
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

/** Whether the value is a valid time in milliseconds. */
function isTime(value: unknown): boolean {
  return typeof value === "number" && !Number.isNaN(new Date(value).getTime());
}

function isTexts(value: unknown): boolean {
  return Array.isArray(value) && value.every(isText);
}

function isLabels(value: unknown): boolean {
  return isRecord(value) && Object.values(value).every(isText);
}

function optional(isValid: (value: unknown) => boolean): (value: unknown) => boolean {
  return (value) => value === undefined || isValid(value);
}

/** An immutable, complete copy of a namespace's values. */
export interface Release {
  /** The release number, counted from 1 in each namespace. */
  readonly release: number;
  readonly values: StoredValues;
  /** The SHA-256 hash of the values. Releases with equal values have equal hashes. */
  readonly hash: string;
  readonly author: string;
  readonly comment: string;
  /** Milliseconds since the epoch, by the publisher's clock. */
  readonly timeMs: number;
  /** The Spring profiles whose documents were merged into the values. Absent if that is unknown, as in releases of 0.4.0. */
  readonly mergedProfiles?: readonly string[] | undefined;
  /** The files that `dt config import` last read for this namespace, without their extensions. Empty if `--application` has named it. */
  readonly files?: readonly string[] | undefined;
}

/** An entry in the history of a namespace, with the assignment that it established. */
export interface ReleaseChange extends Assignment {
  /** The change number, counted from 1 in each namespace. */
  readonly change: number;
  /**
   * `publish` created a release. The other kinds reassign existing releases: `gray` assigns one to some instances (a
   * canary release), `rollback` assigns an earlier one to all, and `promote` assigns a later one to all.
   */
  readonly kind: "publish" | "gray" | "rollback" | "promote";
  /** The newest release at the time of this change. */
  readonly newest: number;
  /** For the rollback of a failed rollout, this is `automatic`, and `onBehalfOf` is the author of the rollout. */
  readonly author: string;
  /** An unverified name that the author gave, such as the person who started a pipeline. */
  readonly onBehalfOf?: string | undefined;
  readonly comment: string;
  readonly timeMs: number;
  /** Set if the change is a step of a rolling release. A change without it ends that release's rollout. */
  readonly rollout?: Rollout | undefined;
}

/** The status that a running instance reports. */
export interface InstanceReport extends Instance {
  /** The release in use, or 0 for none. */
  readonly release: number;
  /** The release with which `dt config exec` is restarting its command. `release` is 0 until the command has passed its checks. */
  readonly starting?: number | undefined;
  /** Why the instance does not run its assigned release, or null. */
  readonly problem: string | null;
  /** The release that the instance failed to load, or 0. Earlier versions omit it. */
  readonly rejected?: number | undefined;
  /** Set for an HTTP client that sent no ETag, and so may never ask again. A rolling release does not wait for it. */
  readonly isUnconfirmed?: boolean | undefined;
  /**
   * Set during a rollout by an instance with a health check, and keeps the wave from passing. It is `failing` if the latest
   * check failed, and otherwise `waiting` until a check passes that started after the wave's healthy time.
   */
  readonly health?: "waiting" | "failing" | undefined;
  /** The formats, of `env` and `properties`, in which the instance reads the release. Earlier versions omit it. */
  readonly formats?: readonly string[] | undefined;
  /** When this status began, in milliseconds since the epoch. */
  readonly timeMs: number;
}

/** The rules of a namespace. They apply to all its releases. */
export interface Policy {
  /** The keys whose values are masked, including everything below them. */
  readonly secrets: readonly string[];
  /**
   * The JSON Schema that a release must satisfy, or null.
   *
   * It may use draft 2020-12, 2019-09 or 07, and have at most 5,000 JSON values. `format` is not checked.
   *
   * The check runs in a worker thread, so a bundled program that publishes with a schema must keep `dt`
   * external. Reading settings needs no thread.
   */
  readonly schema: object | null;
}

interface ReleaseJson extends Omit<Release, "values"> {
  readonly values: readonly EntryJson[];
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
const ROLLOUT: Shape<Rollout> = {
  release: isCount,
  state: isText,
  waves: (value) => Array.isArray(value) && value.every((each) => typeof each === "number"),
  wave: isCount,
  instances: isCount,
  healthyMs: isCount,
  timeoutMs: isCount,
  maxFailures: isCount,
  stopped: optional(isCount),
  problems: isTexts,
  tolerated: optional(isTexts),
};
const CHANGE: Shape<ReleaseChange> = {
  ...NOTE,
  onBehalfOf: optional(isText),
  change: isCount,
  kind: (value) => ["publish", "gray", "rollback", "promote"].includes(value as string),
  newest: isCount,
  release: isCount,
  rules: (value) => Array.isArray(value) && value.every((rule) => hasShape(rule, RULE)),
  rollout: optional((value) => hasShape(value, ROLLOUT)),
};
const INSTANCE: Shape<InstanceReport> = {
  id: isText,
  addresses: isTexts,
  labels: isLabels,
  release: isCount,
  problem: (value) => value === null || isText(value),
  starting: optional(isCount),
  rejected: optional(isCount),
  health: optional(isText),
  formats: optional(isTexts),
  isUnconfirmed: optional((value) => typeof value === "boolean"),
  timeMs: isTime,
};
const POLICY: Shape<Policy> = {
  secrets: isTexts,
  schema: (value) => value === null || isRecord(value),
};
const RELEASE: Shape<ReleaseJson> = {
  ...NOTE,
  release: isCount,
  hash: isText,
  mergedProfiles: optional(isTexts),
  files: optional(isTexts),
  values: (value) => Array.isArray(value) && value.every(isEntry),
};
const EDIT: Shape<DraftEntryJson> = {
  key: isText,
  value: optional(isValue),
  mark: optional((value) => isText(value) || isRecord(value)),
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

/** All release data is stored as JSON, so that people and other programs can read it. */
export function toRecord(content: object): string {
  return JSON.stringify({ format: FORMAT, ...content });
}

/** Throws DT_KV_RELEASE_DAMAGED, like all record readers here. */
export function readChange(key: string, node: KvNode): ReleaseChange {
  return fromRecord(key, node, CHANGE);
}

export function readInstance(key: string, node: KvNode): InstanceReport {
  return fromRecord(key, node, INSTANCE);
}

/** The part of a node that holds a record. */
export type RecordNode =
  | { readonly kind: "value"; readonly value: Buffer }
  | { readonly kind: "directory" };

export function readPolicy(key: string, node: RecordNode | null): Policy {
  return node === null ? { secrets: [], schema: null } : fromRecord(key, node, POLICY);
}

export function readDraft(key: string, node: KvNode): readonly DraftEntryJson[] {
  return fromRecord(key, node, DRAFT).draft;
}

/** Validates the record, because any client with write permission may have stored anything. */
function fromRecord<T>(key: string, node: RecordNode, shape: Shape<T>): T {
  let record: unknown = null;
  try {
    record = JSON.parse(node.kind === "value" ? node.value.toString("utf8") : "null");
  } catch {
    // Invalid JSON fails the shape check below.
  }
  if (!isRecord(record) || record["format"] !== FORMAT || !hasShape(record, shape)) {
    throw corruptRecord(key, "the record is not in a format that this version can read");
  }
  const { format: _format, ...content } = record;
  return content as T;
}

/** Returns the error in place of a corrupt record, so that it does not hide the other records. */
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
    throw corruptRecord(key, "the values do not match their hash");
  }
  return { ...fields, values: fromEntries(values) };
}

function corruptRecord(key: string, problem: string): KvError {
  return new KvError({
    code: "DT_KV_RELEASE_DAMAGED",
    problems: [`${JSON.stringify(key)}: ${problem}`],
  });
}
