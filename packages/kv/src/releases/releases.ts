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

/** Tells whoever comes second who was first, and which keys are not as they were seen. No values: they may be secret. */
function conflictBetween(seen: ReleaseState, now: ReleaseState): KvError {
  const problems: string[] = [];
  if (now.currentRevision !== seen.currentRevision && now.current !== null) {
    const { author, comment, kind, newest, release } = now.current;
    const what = kind === "publish" ? `published release ${newest}` : `assigned release ${release}`;
    const why = comment === "" ? "" : ` (${JSON.stringify(comment)})`;
    const keys = changedKeys(seen.base?.values ?? new Map(), now.base?.values ?? new Map());
    problems.push(`${JSON.stringify(author)} has ${what} meanwhile${why}, which changes ${keys}`);
  } else {
    const authors = now.draft
      .filter(({ timeMs, key }) => !seen.draft.some((e) => e.key === key && e.timeMs === timeMs))
      .map(({ author }) => JSON.stringify(author));
    const who = authors.length === 0 ? "somebody" : [...new Set(authors)].join(", ");
    problems.push(
      `${who} has edited the draft meanwhile, which changes ${changedKeys(seen.values, now.values)}`,
    );
  }
  return new KvError({ code: "DT_KV_RELEASE_CONFLICT", problems });
}

function changedKeys(before: StoredValues, after: StoredValues): string {
  const keys = diffValues(before, after).map(({ key }) => JSON.stringify(key));
  const more = keys.length > SHOWN_KEYS ? `, and ${keys.length - SHOWN_KEYS} more` : "";
  return keys.length === 0 ? "no key" : `${keys.slice(0, SHOWN_KEYS).join(", ")}${more}`;
}

/** So many releases are kept, and those that somebody is to run. */
const KEPT_RELEASES = 100;
const HISTORY_LIMIT = 100;

/** What a change goes by: it is refused when that is not as it was seen. */
type Ground = "current" | "draft";

/**
 * Releases of a namespace: edits are collected in a draft, and published together. A release never changes, and one key says
 * who is to run which one. Every change is one transaction, so of two people who publish at once, one wins, and the other gets
 * DT_KV_RELEASE_CONFLICT with what has changed.
 */
export class Releases {
  readonly #kv: KvClient;
  readonly #keys: ReleaseKeys;

  /** The namespace is a key, such as `app/web`. Throws for one that is none. */
  constructor(kv: KvClient, namespace: string) {
    this.#kv = kv;
    this.#keys = new ReleaseKeys(namespace);
  }

  get namespace(): string {
    return this.#keys.namespace;
  }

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

  /** Rejects with DT_KV_RELEASE_UNKNOWN. */
  async release(number: number, options?: RevisionOptions): Promise<Release> {
    const key = this.#keys.release(number);
    const node = await this.#kv.get(key, options);
    if (node === null) {
      const problems = [`${JSON.stringify(this.namespace)} has no release ${number}`];
      throw new KvError({ code: "DT_KV_RELEASE_UNKNOWN", problems });
    }
    return fromReleaseRecord(key, node);
  }

  /** Changes the draft, also while others do. */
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

  /** Forgets the draft that was seen. */
  async discard(seen: ReleaseState): Promise<void> {
    await this.#commit(seen, ["draft"], [{ op: "delete", key: this.#keys.draft }]);
  }

  /** Makes a release of the draft that was seen. */
  publish(seen: ReleaseState, note: PublishNote): Promise<Release> {
    return this.#release(seen, ["current", "draft"], seen.values, note);
  }

  /** Makes a release of these values alone, such as those of a repository. The draft stays for the next one. */
  replace(seen: ReleaseState, values: StoredValues, note: PublishNote): Promise<Release> {
    return this.#release(seen, ["current"], values, note);
  }

  /** Gives releases that there are to instances: to go back, to try one with some, or to give it to all. */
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

  /** What was changed, the latest first; DT_KV_RELEASE_DAMAGED in place of a record that cannot be read. */
  async history(limit: number = HISTORY_LIMIT): Promise<(ReleaseChange | KvError)[]> {
    const { entries } = await this.#kv.list(this.#keys.history, { descending: true, limit });
    return entries.map(({ key, node }) => orDamage(() => readChange(key, node)));
  }

  /** Who follows the namespace at this moment, and may write that down; what cannot be read as in `history`. */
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
    grounds: readonly Ground[],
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
    if (grounds.includes("draft")) {
      writes.push({ op: "delete", key: this.#keys.draft });
    }
    const old = number - KEPT_RELEASES;
    if (old > 0 && old !== change.release && !change.rules.some((rule) => rule.release === old)) {
      writes.push({ op: "delete", key: this.#keys.release(old) });
    }
    await this.#commit(seen, grounds, writes);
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

  /** Writes if all that it goes by is as it was seen. */
  async #commit(
    seen: ReleaseState,
    grounds: readonly Ground[],
    success: readonly TxnOperation[],
  ): Promise<void> {
    const compare = grounds.map((ground) => ({
      key: this.#keys[ground],
      modRevision: seen[`${ground}Revision`],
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
    throw malformed("author and comment are texts");
  }
}

/** The newest rule comes first; it takes the place of one for the same instances. */
function withRule(rules: readonly CanaryRule[], next: CanaryRule): CanaryRule[] {
  const targetOf = ({ addresses, labels, percent }: CanaryTarget): unknown => [
    addresses,
    labels,
    percent,
  ];
  return [next, ...rules.filter((rule) => !isDeepStrictEqual(targetOf(rule), targetOf(next)))];
}
