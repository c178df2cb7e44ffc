import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { errorCodeOf } from "@dt/codec/internal";
import { connect, type KvChange, type KvClient, type KvNode, type KvWatch } from "@dt/kv";
import { listEntries } from "@dt/kv/internal";
import type { SimRandom } from "@dt/raft/testing";
import { CONFIG } from "../../cluster/groups.ts";
import type { Activity, Application } from "../application.ts";

const CATCH_UP_MS = 15_000;

/** A write of one key, and when the watch delivered it. */
export interface Change {
  readonly key: string;
  readonly revision: number;
  readonly node: KvNode | null;
  readonly text: string | null;
  readonly timeMs: number;
}

export function textOf(node: KvNode | null | undefined): string | null {
  return node?.kind === "value" ? node.value.toString().trim() : null;
}

/** A copy of a directory that a watch keeps. The watch must deliver every write once and in order, also after its process restarts. */
export class Mirror {
  /** The events of the watch, in order. */
  readonly changes: Change[] = [];
  readonly #app: Application;
  readonly #directory: string;
  readonly #problems: string[] = [];
  readonly #nodes = new Map<string, KvNode>();
  /** The revisions that a new watch has replaced with the current state. */
  readonly #gaps: [from: number, to: number][] = [];
  #revision = 0;

  constructor(app: Application, directory: string) {
    this.#app = app;
    this.#directory = directory;
  }

  async start(random: SimRandom): Promise<this> {
    const app = this.#app;
    const activity = app.activity(`watch of ${this.#directory}`, CONFIG);
    await app.client(`${this.#directory}-watcher`, async () => {
      const kv = await connect(app.cluster.endpoints, app.options(random));
      const options = { prefix: true, previous: true, replica: random.chance(0.5) };
      /** During an outage, the start of a watch times out. */
      const watch = (from?: number): Promise<KvWatch> =>
        kv
          .watch(`${this.#directory}/`, { ...options, from, initial: from === undefined })
          .catch(async (error: unknown) => {
            if (errorCodeOf(error) === "DT_KV_COMPACTED") {
              throw error;
            }
            app.onError(error);
            return watch(await sleep(500, from));
          });
      let from = this.#revision === 0 ? undefined : this.#revision + 1;
      void app.follow(CONFIG, "DT_KV_COMPACTED", async () => {
        const watching = watch(from);
        let mayBeState = from === undefined;
        from = undefined;
        for await (const change of await watching) {
          if (change.kind === "state" && !mayBeState) {
            this.#problems.push(
              `the watch replaced the changes up to revision ${change.revision} with a state`,
            );
          }
          mayBeState = false;
          this.#apply(change, activity);
        }
      });
      app.repeat(5000, () => this.#replay(kv, random));
    });
    return this;
  }

  /** Whether the watch has delivered the events of this revision. */
  hasSeen(revision: number): boolean {
    return !this.#gaps.some(([from, to]) => revision > from && revision <= to);
  }

  /** The last write of a key up to a revision. Undefined if there is none, or if a loss hides it. */
  at(key: string, revision: number): Change | undefined {
    const change = this.changes.findLast((each) => each.key === key && each.revision <= revision);
    const isHidden = this.#gaps.some(
      ([from]) => from >= (change?.revision ?? 0) && from <= revision,
    );
    return isHidden ? undefined : change;
  }

  /** Waits until the copy equals the directory. Call it when the writers have stopped. */
  async check(): Promise<string[]> {
    const { cluster } = this.#app;
    const stored = await cluster.program(async () => {
      const kv = await connect(cluster.endpoints, cluster.login("app"));
      const nodes = new Map<string, KvNode>();
      const pageAfter = (startAfter: string) =>
        kv.list({ prefix: `${this.#directory}/` }, { startAfter, limit: 7 });
      for await (const { key, node } of listEntries(pageAfter)) {
        nodes.set(key, node);
      }
      return nodes;
    });
    const differences = await cluster.world.waitFor(CATCH_UP_MS, () =>
      [...new Set([...stored.keys(), ...this.#nodes.keys()])].flatMap((key) =>
        isDeepStrictEqual(stored.get(key), this.#nodes.get(key))
          ? []
          : `the watch has ${textOf(this.#nodes.get(key))} at ${key} instead of ${textOf(stored.get(key))}`,
      ),
    );
    return [...this.#problems, ...differences];
  }

  /** A second watch of the same client reads recent changes from the history. */
  async #replay(kv: KvClient, random: SimRandom): Promise<void> {
    const app = this.#app;
    const only = random.chance(0.3) ? ("puts" as const) : undefined;
    const { revision: from = 0, timeMs = 0 } = this.changes.at(-random.int(1, 20)) ?? {};
    const expected = this.changes.filter(
      ({ revision, node }) => from > 0 && revision >= from && (only === undefined || node !== null),
    );
    const { result, endMs } = await app.call(null, async () => {
      const seen: Pick<Change, "key" | "revision" | "node">[] = [];
      const options = {
        recursive: true,
        from,
        only,
        replica: random.chance(0.5),
        signal: AbortSignal.timeout(10_000),
      };
      for await (const { revision, events } of expected.length > 0
        ? await kv.watch(this.#directory, options)
        : []) {
        seen.push(
          ...events.flatMap(({ key, node }) =>
            key === this.#directory ? [] : { key, revision, node },
          ),
        );
        if (revision >= (expected.at(-1)?.revision ?? 0)) {
          return seen;
        }
      }
      return null;
    });
    const isSame = isDeepStrictEqual(
      result,
      expected.map(({ key, revision, node }) => ({ key, revision, node })),
    );
    if (result && !isSame && !app.cluster.losses.affects(CONFIG, { startMs: timeMs, endMs })) {
      this.#problems.push(
        `a watch from revision ${from} delivered [${result.map(({ revision }) => revision).join()}]`,
      );
    }
  }

  #apply({ kind, revision, events }: KvChange, activity: Activity): void {
    if (kind === "state") {
      this.#gaps.push([this.#revision, revision]);
      this.#nodes.clear();
    } else if (revision <= this.#revision) {
      this.#problems.push(`the watch delivered revision ${revision} after ${this.#revision}`);
    }
    for (const { key, node, previous } of events) {
      const known = this.#nodes.get(key) ?? null;
      const fields = {
        version: (known?.version ?? 0) + 1,
        createRevision: known?.createRevision ?? revision,
        modRevision: revision,
      };
      if (kind === "events") {
        this.changes.push({ key, revision, node, text: textOf(node), timeMs: this.#app.nowMs });
        if (!isDeepStrictEqual([previous, node], [known, node && { ...node, ...fields }])) {
          this.#problems.push(
            `revision ${revision} of ${key} does not follow revision ${known?.modRevision}`,
          );
        }
      }
      void (node === null ? this.#nodes.delete(key) : this.#nodes.set(key, node));
    }
    [this.#revision, activity.servedMs] = [revision, this.#app.nowMs];
  }
}
