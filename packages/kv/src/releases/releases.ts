import { isRecord, ANY, FLAG, type OptionRules } from "@dt/codec/internal";
import type { KvClient } from "../client/kv-client.ts";
import { malformed, rejection } from "../client/client-check.ts";
import type { RevisionOptions } from "../client/client-options.ts";
import type { KvNode } from "../command/node-record.ts";
import type { TxnOperation } from "../command/txn/txn-request.ts";
import { KvError, checker } from "../errors.ts";
import { rejectionWithCode } from "../rejection.ts";
import {
  applyDraft,
  checkedKey,
  fromEntryJson,
  toEntry,
  toEntryJson,
  withEntry,
  type DraftEdit,
  type DraftEntry,
} from "./records/draft.ts";
import { conflictBetween } from "./records/conflict.ts";
import { violationsOf } from "./schemas/json-schema.ts";
import { movesBetween, UNASSIGNED, withRule } from "./records/assignment.ts";
import {
  checkNewRule,
  checkTarget,
  type Assignment,
  type CanaryTarget,
} from "./records/canary-rule.ts";
import { followersOf, listInstances } from "./instances/listed-instances.ts";
import { makePreview, type Preview, type PublishProposal } from "./preview.ts";
import { markInProfiles, otherSecrets } from "./values/profile-secrets.ts";
import { ReleaseKeys } from "./records/release-keys.ts";
import {
  fromReleaseRecord,
  makeRelease,
  orDamage,
  readChange,
  readDraft,
  readPolicy,
  toRecord,
  toReleaseRecord,
  type Policy,
  type Release,
  type ReleaseChange,
} from "./records/release-records.ts";
import type {
  AssignNote,
  PublishNote,
  ReleaseNote,
  ReleaseState,
  RunningInstance,
} from "./records/release-state.ts";
import {
  besideRollout,
  nextWave,
  planRollout,
  withMembers,
  type RollingAssignment,
  type RollingOptions,
} from "./rollouts/rollout.ts";
import { keepSecrets, type WithSecrets } from "./values/kept-secrets.ts";
import { checkNoMasks, checkSecretsKnown, secretsOf } from "./values/secrets.ts";
import { isReordered, type StoredValues } from "./values/stored-values.ts";

/** The number of releases to retain. A release that is still assigned is also retained. */
const KEPT_RELEASES = 100;
const HISTORY_LIMIT = 100;

const ASSIGN_RULES: OptionRules<AssignNote> = {
  author: ANY,
  onBehalfOf: ANY,
  comment: ANY,
  rolling: ANY,
};
const PUBLISH_RULES: OptionRules<PublishNote> = {
  ...ASSIGN_RULES,
  only: ANY,
  secrets: ANY,
  deleteSecrets: ANY,
};

/** A key that a change depends on. The change is rejected if the key was modified after it was read. */
type Precondition = "current" | "draft" | "policy";

/** A checked change that is not written yet. */
export interface PendingChange {
  readonly namespace: string;
  readonly seen: ReleaseState;
  readonly preconditions: readonly Precondition[];
  readonly writes: readonly TxnOperation[];
}

export interface PendingRelease extends PendingChange {
  readonly release: Release;
  readonly change: ReleaseChange;
}

/** What `dt config` records about the source of a release's values. */
export type Origin = Pick<Release, "mergedProfiles" | "files">;

type ValuesOf = (release: number) => Promise<StoredValues>;

/**
 * Manages the releases of a namespace. Edits collect in a draft and are published together.
 * Releases are immutable, and one key assigns them to instances.
 *
 * Every change is one transaction. If two clients publish concurrently, one succeeds, and the other
 * gets DT_KV_RELEASE_CONFLICT with the changed keys.
 */
export class Releases {
  readonly #kv: KvClient;
  readonly #keys: ReleaseKeys;

  /** The namespace is a key, such as `app/web`. Throws if it is invalid. */
  constructor(kv: KvClient, namespace: string) {
    this.#kv = kv;
    this.#keys = new ReleaseKeys(namespace);
  }

  get namespace(): string {
    return this.#keys.namespace;
  }

  /** Reads the current assignment and the draft. Pass the result to the methods that change them. */
  async state(): Promise<ReleaseState> {
    const keys = [this.#keys.current, this.#keys.draft, this.#keys.policy];
    const [current = null, draft = null, policy = null] = (await this.#kv.batchGet(keys)).map(
      (result) => {
        if (!result.isOk) {
          throw rejection(rejectionWithCode(result.code), this.namespace);
        }
        return result.node;
      },
    );
    const change = current === null ? null : readChange(this.#keys.current, current);
    const base = change === null ? 0 : (change.rules[0]?.release ?? change.release);
    const release = base === 0 ? null : await this.release(base);
    const entries = draft === null ? [] : this.#readDraft(draft);
    const { related, denied } = await otherSecrets(this.#kv, this.#keys);
    return {
      current: change,
      base: release,
      draft: entries,
      values: applyDraft(release?.values ?? new Map(), entries),
      policy: readPolicy(this.#keys.policy, policy),
      ...(related.length > 0 && { relatedSecrets: related }),
      ...(denied.length > 0 && { deniedPolicies: denied }),
      currentRevision: current?.modRevision ?? 0,
      draftRevision: draft?.modRevision ?? 0,
      policyRevision: policy?.modRevision ?? 0,
    };
  }

  /** Reads a release. Rejects with DT_KV_RELEASE_UNKNOWN if it does not exist. */
  async release(number: number, options?: RevisionOptions): Promise<Release> {
    const key = this.#keys.release(number);
    const node = await this.#kv.get(key, options);
    if (node === null) {
      const problems = [`${JSON.stringify(this.namespace)} has no release ${number}`];
      throw new KvError({ code: "DT_KV_RELEASE_UNKNOWN", problems });
    }
    return fromReleaseRecord(key, node);
  }

  /** Reads the schema and the secret keys that are stored in this namespace. */
  async policy(options?: RevisionOptions): Promise<Policy> {
    return readPolicy(this.#keys.policy, await this.#kv.get(this.#keys.policy, options));
  }

  /**
   * Replaces the given fields of the policy. Rejects with DT_KV_RELEASE_INVALID if a new schema is invalid, or if an
   * assigned release violates it. New secret keys are also marked in the namespaces directly below this one.
   */
  async setPolicy(seen: ReleaseState, change: Partial<Policy>): Promise<void> {
    checker.checkOptions(change, { secrets: ANY, schema: ANY });
    const { secrets = seen.policy.secrets, schema = seen.policy.schema } = change;
    if (!Array.isArray(secrets) || !(schema === null || isRecord(schema))) {
      throw malformed("secrets must be an array of keys, and schema must be an object or null");
    }
    if (schema !== null && change.schema !== undefined) {
      // This compiles the schema even if no release is assigned.
      await violationsOf(new Map(), schema);
      const assigned = seen.current ?? UNASSIGNED;
      rejectViolations(await this.#violations(schema, UNASSIGNED, assigned, this.#reader(seen)));
    }
    await this.#commit(seen, ["current", "policy"], [this.#putPolicy(seen, secrets, schema)]);
    if (secrets.some((key) => !seen.policy.secrets.includes(key))) {
      await markInProfiles(this.#kv, this.#keys, secrets.map(checkedKey));
    }
  }

  /**
   * Adds edits to the draft. Safe to call while other clients edit it. An edit replaces everything at and
   * below its key. With `seen`, it rejects with DT_KV_RELEASE_CONFLICT if the draft or the releases have changed since that was read.
   */
  async edit(edits: readonly DraftEdit[], author: string, seen?: ReleaseState): Promise<void> {
    checkNote({ author });
    const timeMs = Date.now();
    const added = edits.map((edit) => toEntry(edit, author, timeMs));
    if (seen !== undefined) {
      const value = toRecord({ draft: withEntry(seen.draft, added).map(toEntryJson) });
      return this.#commit(
        seen,
        ["current", "draft"],
        [{ op: "put", key: this.#keys.draft, value }],
      );
    }
    for (;;) {
      const node = await this.#kv.get(this.#keys.draft);
      const held = node === null ? [] : this.#readDraft(node);
      const draft = withEntry(held, added).map(toEntryJson);
      const expected = { revision: node?.modRevision ?? 0 };
      const { isSwapped } = await this.#kv.cas(this.#keys.draft, expected, toRecord({ draft }));
      if (isSwapped) {
        return;
      }
    }
  }

  /** Deletes the draft, unless it has changed since `seen` was read. */
  async discard(seen: ReleaseState): Promise<void> {
    await this.#commit(seen, ["draft"], [{ op: "delete", key: this.#keys.draft }]);
  }

  /**
   * Returns what each instance would get from a new release or from an assignment. Changes nothing. Pass the same
   * `seen` to `publish`, `replace` or `assign` to apply exactly this preview.
   */
  async preview(
    seen: ReleaseState,
    proposal: PublishProposal | Assignment = {},
    options: { readonly reveal?: boolean | undefined } = {},
  ): Promise<Preview> {
    checker.checkOptions(options, { reveal: FLAG });
    const { reveal = false } = options;
    const isNew = !("rules" in proposal);
    const assignment = besideRollout(
      seen.current,
      isNew ? assignNext(seen, proposal.only) : proposal,
    );
    assignment.rules.forEach(checkTarget);
    const next = isNew ? await this.nextValues(seen, proposal) : undefined;
    const valuesOf = this.#reader(seen, next?.values);
    const { schema } = seen.policy;
    const secrets = secretsOf(seen);
    const preview = await makePreview({
      namespace: this.namespace,
      seen,
      assignment,
      isDraft: isNew && proposal.values === undefined,
      secrets: reveal ? [] : [...secrets, ...((isNew && proposal.secrets?.map(checkedKey)) || [])],
      instances: (await this.instances()).flatMap((each) => (each instanceof KvError ? [] : each)),
      valuesOf,
    });
    return {
      ...preview,
      keptSecrets: next?.keptSecrets ?? [],
      replacedSecrets: next?.replacedSecrets ?? [],
      violations: await this.#violations(schema, seen.current, assignment, valuesOf),
    };
  }

  /** Publishes the draft in `seen` as a new release. Rejects with DT_KV_RELEASE_INVALID if it violates the schema. */
  async publish(seen: ReleaseState, note: PublishNote): Promise<Release> {
    const pending = await this.prepare(seen, undefined, note);
    await commitChanges(this.#kv, [pending]);
    return pending.release;
  }

  /**
   * Publishes these values, for example from a repository. A secret that they lack keeps its value, unless it is in
   * `deleteSecrets`. The draft is kept for the next release.
   */
  async replace(seen: ReleaseState, values: StoredValues, note: PublishNote): Promise<Release> {
    const pending = await this.prepare(seen, values, note);
    await commitChanges(this.#kv, [pending]);
    return pending.release;
  }

  /**
   * Assigns existing releases to instances. Use it to roll back, to start a canary release or to promote one. A running rollout
   * ends, unless the change only gives its release to more instances.
   */
  async assign(
    seen: ReleaseState,
    { release, rules }: Assignment,
    note: AssignNote,
  ): Promise<ReleaseChange> {
    checker.checkOptions(note, ASSIGN_RULES);
    rules.filter((rule) => seen.current?.rules.includes(rule) !== true).forEach(checkNewRule);
    rules.forEach(checkTarget);
    const valuesOf = this.#reader(seen);
    for (const number of [release, ...rules.map((rule) => rule.release)]) {
      await valuesOf(number);
    }
    rejectViolations(
      await this.#violations(seen.policy.schema, seen.current, { release, rules }, valuesOf),
    );
    const base = seen.base?.release ?? 0;
    // A cancelled canary release can be older than the stable one.
    const isBack = release < base || (release > base && release === seen.current?.release);
    const next = await this.#inWaves(seen, { release, rules }, note.rolling, valuesOf);
    const forAll = isBack ? "rollback" : "promote";
    const kind = next.rules.length > 0 ? "gray" : forAll;
    const { newest = 0 } = seen.current ?? {};
    const change = this.#next(seen, { kind, ...next, newest }, note);
    await this.#commit(seen, ["current", "policy"], this.#writesOf(change));
    return change;
  }

  /** Deletes the releases, the draft, the history and the policy. Nested namespaces and instance records remain. */
  async delete(seen: ReleaseState): Promise<void> {
    const { current, draft, history, releases, instances, root } = this.#keys;
    await this.#commit(
      seen,
      ["current", "draft", "policy"],
      [current, draft, history, releases].map((key) => ({ op: "delete", key, recursive: true })),
    );
    // Each of these deletes is rejected if its directory is still in use. A grant on the namespace alone omits its root.
    await this.#kv
      .batch([instances, root].map((key) => ({ success: [{ op: "delete", key }] })))
      .catch((error: unknown) => {
        if (!(error instanceof KvError && error.code === "DT_KV_DENIED")) {
          throw error;
        }
      });
  }

  /** Returns the changes, newest first. A corrupt record is returned as a DT_KV_RELEASE_DAMAGED error. */
  async history(limit: number = HISTORY_LIMIT): Promise<(ReleaseChange | KvError)[]> {
    const { entries } = await this.#kv.list(this.#keys.history, { descending: true, limit });
    return entries.map(({ key, node }) => orDamage(() => readChange(key, node)));
  }

  /**
   * Returns the instances that follow the namespace and have permission to report it. Corrupt
   * records are returned as errors, as in `history`.
   */
  async instances(): Promise<(RunningInstance | KvError)[]> {
    const current = await this.#kv.get(this.#keys.current);
    return (await listInstances(this.#kv, this.#keys, current)).map(({ instance }) => instance);
  }

  /** With `rolling`, returns the first wave toward `goal`. Rejects with DT_KV_RELEASE_INVALID if no wave can be checked. */
  async #inWaves(
    { current }: ReleaseState,
    goal: Assignment,
    rolling: RollingOptions | undefined,
    valuesOf: ValuesOf,
  ): Promise<RollingAssignment> {
    if (rolling === undefined) {
      const { rollout: kept, ...next } = besideRollout(current, goal);
      return kept === undefined
        ? next
        : withMembers(this.namespace, next, kept, followersOf(await this.instances()));
    }
    if (goal.rules.length > 0) {
      throw malformed("a rolling release goes to all instances, and cannot have selectors");
    }
    const rollout = planRollout(goal.release, rolling);
    if (current === null || current.release === 0 || current.release === goal.release) {
      return goal;
    }
    if (current.rollout?.state === "running") {
      rejectViolations(
        [`release ${current.rollout.release} is still rolling out; wait for it, or roll it back`],
        false,
      );
    }
    const running = followersOf(await this.instances());
    if (running.length === 0) {
      // A change in one Spring profile can reorder the documents of another, which may not run in this cluster.
      const [before, after] = [await valuesOf(current.release), await valuesOf(goal.release)];
      if (current.rules.length === 0 && isReordered(before, after)) {
        return goal;
      }
      rejectViolations(
        [
          `a rolling release needs instances that report their health, and ${this.namespace} has none`,
          `an instance reports only if it has write permission on ${this.#keys.instances}`,
        ],
        false,
      );
    }
    return nextWave(this.namespace, current, rollout, running);
  }

  /**
   * Makes the checks of `replace`, or of `publish` without `given`, and writes nothing. It is for `dt config`, and can change in any release.
   * @internal
   */
  async prepare(
    seen: ReleaseState,
    given: StoredValues | undefined,
    note: PublishNote,
    origin: Origin = {},
  ): Promise<PendingRelease> {
    checker.checkOptions(note, PUBLISH_RULES);
    const { values } = await this.nextValues(seen, { ...note, values: given });
    const preconditions: Precondition[] =
      given === undefined ? ["current", "draft", "policy"] : ["current", "policy"];
    const number = nextRelease(seen);
    const assignment = assignNext(seen, note.only);
    const valuesOf = this.#reader(seen, values);
    const first = await this.#inWaves(seen, assignment, note.rolling, valuesOf);
    const change = this.#next(seen, { kind: "publish", ...first, newest: number }, note);
    const { schema, secrets } = seen.policy;
    rejectViolations(await this.#violations(schema, seen.current, assignment, valuesOf));
    const { author, comment, timeMs } = change;
    const { mergedProfiles } = given === undefined ? (seen.base ?? { mergedProfiles: [] }) : origin;
    const { files = seen.base?.files } = origin;
    const read = { ...(mergedProfiles && { mergedProfiles }), ...(files && { files }) };
    const release = makeRelease({ release: number, values, author, comment, timeMs, ...read });
    const writes: TxnOperation[] = [
      { op: "put", key: this.#keys.release(number), value: toReleaseRecord(release) },
      ...this.#writesOf(change),
    ];
    if (preconditions.includes("draft")) {
      writes.push({ op: "delete", key: this.#keys.draft });
    }
    const added = note.secrets?.filter((key) => !secrets.includes(key)) ?? [];
    if (added.length > 0) {
      writes.push(this.#putPolicy(seen, [...secrets, ...added], schema));
    }
    const old = number - KEPT_RELEASES;
    if (old > 0 && old !== change.release && !change.rules.some((rule) => rule.release === old)) {
      writes.push({ op: "delete", key: this.#keys.release(old) });
    }
    return { namespace: this.namespace, seen, preconditions, writes, release, change };
  }

  /**
   * Returns the values that a proposal would publish. Its instances keep the secrets that they have now.
   * @internal
   */
  async nextValues(
    seen: ReleaseState,
    { values, only, secrets = [], deleteSecrets = [] }: PublishProposal,
  ): Promise<WithSecrets> {
    const marks = [...secretsOf(seen), ...secrets.map(checkedKey)];
    if (values === undefined && deleteSecrets.length > 0) {
      throw malformed("deleteSecrets does not apply to the draft; delete the keys with an edit");
    }
    if (values !== undefined) {
      checkSecretsKnown(seen);
    }
    checkNoMasks(values ?? seen.values, seen.base?.values, marks);
    if (values === undefined || marks.length === 0) {
      return { values: values ?? seen.values, keptSecrets: [], replacedSecrets: [] };
    }
    const valuesOf = this.#reader(seen);
    const replaced = await Promise.all(
      movesBetween(seen.current ?? UNASSIGNED, assignNext(seen, only))
        .filter(([, to]) => to === nextRelease(seen))
        .map(([from]) => valuesOf(from)),
    );
    return keepSecrets(values, replaced, marks, deleteSecrets.map(checkedKey));
  }

  /** Returns a function that reads each release once. `next` has the values of the release that is not stored yet. */
  #reader(seen: ReleaseState, next?: StoredValues): ValuesOf {
    const known = new Map<number, StoredValues>([[0, new Map()]]);
    if (seen.base !== null) {
      known.set(seen.base.release, seen.base.values);
    }
    if (next !== undefined) {
      known.set(nextRelease(seen), next);
    }
    return async (number) => {
      const values = known.get(number) ?? (await this.release(number)).values;
      known.set(number, values);
      return values;
    };
  }

  /** Validates every release that an instance can move to. */
  async #violations(
    schema: object | null,
    before: Assignment | null,
    after: Assignment,
    valuesOf: ValuesOf,
  ): Promise<string[]> {
    const problems: string[] = [];
    for (const number of new Set(movesBetween(before ?? UNASSIGNED, after).map(([, to]) => to))) {
      if (schema !== null && number !== 0) {
        const found = await violationsOf(await valuesOf(number), schema);
        problems.push(...found.map((problem) => `release ${number}: ${problem}`));
      }
    }
    return problems;
  }

  #putPolicy(
    { policy }: ReleaseState,
    keys: readonly string[],
    schema: object | null,
  ): TxnOperation {
    const secrets = [...new Set(keys.map(checkedKey))].toSorted();
    const value = toRecord({ ...policy, secrets, schema });
    return { op: "put", key: this.#keys.policy, value };
  }

  #next(
    { current }: ReleaseState,
    what: Pick<ReleaseChange, "kind" | "release" | "rules" | "newest" | "rollout">,
    { author, onBehalfOf, comment = "" }: ReleaseNote,
  ): ReleaseChange {
    const note = { author, ...(onBehalfOf === undefined ? {} : { onBehalfOf }), comment };
    checkNote(note);
    return { change: (current?.change ?? 0) + 1, ...what, ...note, timeMs: Date.now() };
  }

  #writesOf(change: ReleaseChange): TxnOperation[] {
    const value = toRecord(change);
    return [
      { op: "put", key: this.#keys.current, value },
      { op: "put", key: this.#keys.change(change.change), value },
    ];
  }

  #commit(
    seen: ReleaseState,
    preconditions: readonly Precondition[],
    writes: readonly TxnOperation[],
  ): Promise<void> {
    return commitChanges(this.#kv, [{ namespace: this.namespace, seen, preconditions, writes }]);
  }

  #readDraft(node: KvNode): DraftEntry[] {
    return readDraft(this.#keys.draft, node).map(fromEntryJson);
  }
}

/** Writes the changes in one transaction, if the keys in their `preconditions` are unchanged since `seen` was read. */
export async function commitChanges(
  kv: KvClient,
  changes: readonly PendingChange[],
): Promise<void> {
  const compare = changes.flatMap(({ namespace, seen, preconditions }) =>
    preconditions.map((name) => ({
      key: new ReleaseKeys(namespace)[name],
      modRevision: seen[`${name}Revision`],
    })),
  );
  const { isSuccess } = await kv.txn({ compare, success: changes.flatMap(({ writes }) => writes) });
  for (const [i, { namespace, seen, preconditions }] of isSuccess ? [] : changes.entries()) {
    const now = await new Releases(kv, namespace).state();
    const hasChanged = preconditions.some(
      (name) => now[`${name}Revision`] !== seen[`${name}Revision`],
    );
    if (hasChanged || i === changes.length - 1) {
      throw conflictBetween(seen, now);
    }
  }
}

function checkNote({ author, onBehalfOf = "", comment = "" }: ReleaseNote): void {
  if ([author, onBehalfOf, comment].some((text) => typeof text !== "string")) {
    throw malformed("author, onBehalfOf and comment must be strings");
  }
}

function rejectViolations(problems: readonly string[], violatesSchema: boolean = true): void {
  if (problems.length > 0) {
    throw new KvError({
      code: "DT_KV_RELEASE_INVALID",
      problems,
      ...(violatesSchema && { violatesSchema }),
    });
  }
}

function nextRelease({ current }: ReleaseState): number {
  return (current?.newest ?? 0) + 1;
}

/** Returns the assignment after the next release is published. */
function assignNext(seen: ReleaseState, only: CanaryTarget | undefined): Assignment {
  const release = nextRelease(seen);
  return only === undefined
    ? { release, rules: [] }
    : withRule(seen.current ?? UNASSIGNED, { ...only, release });
}
