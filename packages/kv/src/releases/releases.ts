import { isDeepStrictEqual } from "node:util";
import type { KvClient } from "../client/kv-client.ts";
import { malformed, rejection } from "../client/client-check.ts";
import type { RevisionOptions } from "../client/client-options.ts";
import type { KvNode } from "../command/node-record.ts";
import type { TxnOperation } from "../command/txn/txn-request.ts";
import { KvError } from "../errors.ts";
import { rejectionWithCode } from "../rejection.ts";
import {
  applyDraft,
  fromEntryJson,
  toEntry,
  toEntryJson,
  withEntry,
  type DraftEdit,
  type DraftEntry,
} from "./draft.ts";
import {
  checkTarget,
  resolveRelease,
  type Assignment,
  type CanaryRule,
  type CanaryTarget,
} from "./canary-rule.ts";
import { ReleaseKeys } from "./release-keys.ts";
import {
  fromReleaseRecord,
  makeRelease,
  orDamage,
  readChange,
  readDraft,
  readInstance,
  toRecord,
  toReleaseRecord,
  type Release,
  type ReleaseChange,
} from "./release-records.ts";
import type { PublishNote, ReleaseNote, ReleaseState, RunningInstance } from "./release-state.ts";
import { diffValues, type StoredValues } from "./stored-values.ts";

const SHOWN_KEYS = 10;

/** Builds a conflict error that names the other author and the changed keys. It omits values, which may be secret. */
function conflictBetween(seen: ReleaseState, now: ReleaseState): KvError {
  const problems: string[] = [];
  if (now.currentRevision !== seen.currentRevision && now.current !== null) {
    const { author, comment, kind, newest, release } = now.current;
    const what = kind === "publish" ? `published release ${newest}` : `assigned release ${release}`;
    const why = comment === "" ? "" : ` (${JSON.stringify(comment)})`;
    const keys = changedKeys(seen.base?.values ?? new Map(), now.base?.values ?? new Map());
    problems.push(`${JSON.stringify(author)} ${what} concurrently${why}, which changes ${keys}`);
  } else {
    const authors = now.draft
      .filter(({ timeMs, key }) => !seen.draft.some((e) => e.key === key && e.timeMs === timeMs))
      .map(({ author }) => JSON.stringify(author));
    const who = authors.length === 0 ? "another client" : [...new Set(authors)].join(", ");
    problems.push(
      `${who} edited the draft concurrently, which changes ${changedKeys(seen.values, now.values)}`,
    );
  }
  return new KvError({ code: "DT_KV_RELEASE_CONFLICT", problems });
}

function changedKeys(before: StoredValues, after: StoredValues): string {
  const keys = diffValues(before, after).map(({ key }) => JSON.stringify(key));
  const more = keys.length > SHOWN_KEYS ? `, and ${keys.length - SHOWN_KEYS} more` : "";
  return keys.length === 0 ? "no keys" : `${keys.slice(0, SHOWN_KEYS).join(", ")}${more}`;
}

/** The number of releases to retain. A release that is still assigned is also retained. */
const KEPT_RELEASES = 100;
const HISTORY_LIMIT = 100;

/** A key that a change depends on. The change is rejected if the key was modified after it was read. */
type Precondition = "current" | "draft";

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
    const keys = [this.#keys.current, this.#keys.draft];
    const [current = null, draft = null] = (await this.#kv.batchGet(keys)).map((result) => {
      if (!result.isOk) {
        throw rejection(rejectionWithCode(result.code), this.namespace);
      }
      return result.node;
    });
    const change = current === null ? null : readChange(this.#keys.current, current);
    const base = change === null ? 0 : (change.rules[0]?.release ?? change.release);
    const release = base === 0 ? null : await this.release(base);
    const entries = draft === null ? [] : this.#readDraft(draft);
    return {
      current: change,
      base: release,
      draft: entries,
      values: applyDraft(release?.values ?? new Map(), entries),
      currentRevision: current?.modRevision ?? 0,
      draftRevision: draft?.modRevision ?? 0,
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

  /** Adds edits to the draft. Safe to call while other clients edit it. */
  async edit(edits: readonly DraftEdit[], author: string): Promise<void> {
    checkNote({ author });
    const timeMs = Date.now();
    const added = edits.map((edit) => toEntry(edit, author, timeMs));
    for (;;) {
      const node = await this.#kv.get(this.#keys.draft);
      const held = node === null ? [] : this.#readDraft(node);
      const draft = added.reduce(withEntry, held).map(toEntryJson);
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

  /** Publishes the draft in `seen` as a new release. */
  publish(seen: ReleaseState, note: PublishNote): Promise<Release> {
    return this.#release(seen, ["current", "draft"], seen.values, note);
  }

  /** Publishes exactly these values, for example from a repository. The draft is kept for the next release. */
  replace(seen: ReleaseState, values: StoredValues, note: PublishNote): Promise<Release> {
    return this.#release(seen, ["current"], values, note);
  }

  /** Assigns existing releases to instances. Use it to roll back, to start a canary release or to promote one. */
  async assign(
    seen: ReleaseState,
    { release, rules }: Assignment,
    note: ReleaseNote,
  ): Promise<ReleaseChange> {
    rules.forEach(checkTarget);
    for (const number of new Set([release, ...rules.map((rule) => rule.release)])) {
      if (number !== 0) {
        await this.release(number);
      }
    }
    const isBack = release < (seen.base?.release ?? 0);
    const kind = rules.length > 0 ? "gray" : isBack ? "rollback" : "promote";
    const { newest = 0 } = seen.current ?? {};
    const change = this.#next(seen, { kind, release, rules, newest }, note);
    await this.#commit(seen, ["current"], this.#writesOf(change));
    return change;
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
    const assignment: Assignment =
      current === null ? { release: 0, rules: [] } : readChange(this.#keys.current, current);
    const running: (RunningInstance | KvError)[] = [];
    for (let startAfter = ""; ;) {
      const { entries, hasMore } = await this.#kv.list(this.#keys.instances, { startAfter });
      for (const { key, node } of entries) {
        const instance = orDamage(() => readInstance(key, node));
        running.push(
          instance instanceof KvError
            ? instance
            : { ...instance, due: resolveRelease(this.namespace, assignment, instance) },
        );
      }
      const last = entries.at(-1);
      if (!hasMore || last === undefined) {
        return running;
      }
      startAfter = last.key;
    }
  }

  async #release(
    seen: ReleaseState,
    preconditions: readonly Precondition[],
    values: StoredValues,
    note: PublishNote,
  ): Promise<Release> {
    const { release: before = 0, rules = [], newest = 0 } = seen.current ?? {};
    const { only } = note;
    if (only !== undefined) {
      checkTarget(only);
    }
    const number = newest + 1;
    const assignment =
      only === undefined
        ? { release: number, rules: [] }
        : { release: before, rules: withRule(rules, { ...only, release: number }) };
    const change = this.#next(seen, { kind: "publish", ...assignment, newest: number }, note);
    const { author, comment, timeMs } = change;
    const release = makeRelease({ release: number, values, author, comment, timeMs });
    const writes: TxnOperation[] = [
      { op: "put", key: this.#keys.release(number), value: toReleaseRecord(release) },
      ...this.#writesOf(change),
    ];
    if (preconditions.includes("draft")) {
      writes.push({ op: "delete", key: this.#keys.draft });
    }
    const old = number - KEPT_RELEASES;
    if (old > 0 && old !== change.release && !change.rules.some((rule) => rule.release === old)) {
      writes.push({ op: "delete", key: this.#keys.release(old) });
    }
    await this.#commit(seen, preconditions, writes);
    return release;
  }

  #next(
    { current }: ReleaseState,
    what: Pick<ReleaseChange, "kind" | "release" | "rules" | "newest">,
    { author, comment = "" }: ReleaseNote,
  ): ReleaseChange {
    checkNote({ author, comment });
    return { change: (current?.change ?? 0) + 1, ...what, author, comment, timeMs: Date.now() };
  }

  #writesOf(change: ReleaseChange): TxnOperation[] {
    const value = toRecord(change);
    return [
      { op: "put", key: this.#keys.current, value },
      { op: "put", key: this.#keys.change(change.change), value },
    ];
  }

  /** Writes only if the keys in `preconditions` are unchanged since `seen` was read. */
  async #commit(
    seen: ReleaseState,
    preconditions: readonly Precondition[],
    success: readonly TxnOperation[],
  ): Promise<void> {
    const compare = preconditions.map((precondition) => ({
      key: this.#keys[precondition],
      modRevision: seen[`${precondition}Revision`],
    }));
    const { isSuccess } = await this.#kv.txn({ compare, success });
    if (!isSuccess) {
      throw conflictBetween(seen, await this.state());
    }
  }

  #readDraft(node: KvNode): DraftEntry[] {
    return readDraft(this.#keys.draft, node).map(fromEntryJson);
  }
}

function checkNote({ author, comment = "" }: ReleaseNote): void {
  if (typeof author !== "string" || typeof comment !== "string") {
    throw malformed("author and comment must be strings");
  }
}

/** Puts the new rule first. It replaces any rule with the same target. */
function withRule(rules: readonly CanaryRule[], next: CanaryRule): CanaryRule[] {
  const targetOf = ({ addresses, labels, percent }: CanaryTarget): unknown => [
    addresses,
    labels,
    percent,
  ];
  return [next, ...rules.filter((rule) => !isDeepStrictEqual(targetOf(rule), targetOf(next)))];
}
