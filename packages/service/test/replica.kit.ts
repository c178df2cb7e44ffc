import { KNOWN_FEATURE_LEVEL, type AsyncStateMachine } from "@dt/raft";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import { commandOf } from "../src/definition/description.ts";
import { type Database, defineService, type ReplicatedService } from "../src/index.ts";
import { CHECKED, EFFECTS, isMethod, isMigration } from "../src/replica/capabilities.ts";
import type { Prepared, Work } from "../src/replica/effect-log.ts";
import { DECLINED, encodeJson, EntryKind, failureOf } from "../src/replica/entries.ts";
import { Replica } from "../src/replica/replica.ts";
import type { SqliteBackend } from "../src/sqlite/sqlite-backend.ts";
import { errorLog } from "./cluster.kit.ts";

export const NOW = Date.UTC(2030, 0, 2, 3, 4, 5, 678);

/** What the log has for a write. */
export const FORMATS = ["inputs of 0.3.0", "checked inputs", "effects"] as const;
export type Format = (typeof FORMATS)[number];

/** A replica to which a test applies entries, each as a batch. */
export async function openReplica(
  service: ReplicatedService,
  directory = scratchDirectory(),
  level = KNOWN_FEATURE_LEVEL,
) {
  const { errors, logger } = errorLog();
  const replica = new Replica(service, 0, directory, logger);
  onTestFinished(() => replica.close());
  // The entries of earlier releases record no version of SQLite.
  replica.effects?.guard.trust(0);
  const machine = replica.stateMachine as Required<AsyncStateMachine<Buffer>>;
  const { store } = replica.stateMachine as AsyncStateMachine<Buffer>;
  await store?.load();
  let index = replica.progress.index;
  const apply = (bizType: number, buf: Buffer): unknown => {
    void store?.begin?.();
    index = Math.max(index, replica.progress.index) + 1;
    const result = replica.apply({
      bizType,
      buf,
      start: 0,
      end: buf.length,
      index,
      timestampMs: NOW,
      level,
    });
    void store?.commit(new Map());
    return decode(result);
  };
  return { directory, replica, machine, errors, apply };
}

function decode(result: Buffer): unknown {
  if (result === DECLINED || result.length === 0) {
    return result.length === 0 ? undefined : "declined";
  }
  return failureOf(result)?.join(": ") ?? JSON.parse(String(result));
}

/** A replica with SQLite, driven as its leader drives it. `write` runs any function as the next entry. */
export async function openSqlite(
  format: Format,
  migrations: ReplicatedService["migrations"],
  directory = scratchDirectory(),
  level = KNOWN_FEATURE_LEVEL,
) {
  let body: (db: Database) => unknown = () => null;
  const service = defineService({
    name: "test",
    database: "sqlite",
    migrations: migrations as string[],
    methods: ({ write }) => ({ run: write((db) => body(db)) }),
  });
  const opened = await openReplica(service, directory, level);
  const { replica, apply } = opened;
  const { progress, inputs, effects } = replica;
  const seed = () => `seed-${progress.index}`;
  const prepare = (...works: Work[]): Prepared[] => {
    const prepared: Prepared[] = [];
    effects?.prepare(
      NOW,
      works[0]?.upgrade?.foreignKeys ?? true,
      (run) => works.forEach((work, at) => prepared.push(run(work, `${seed()}-${at}`))),
      level,
    );
    return prepared;
  };
  const upgrade = (): unknown => {
    const wanted = () =>
      progress.pending().filter((each) => format === "effects" || each !== EFFECTS);
    const first = wanted().filter((each) => !isMigration(each) && !isMethod(each));
    if (format === "inputs of 0.3.0") {
      return apply(EntryKind.upgrade, encodeJson(wanted().filter((each) => each !== CHECKED)));
    }
    if (!progress.enabled.has(format === "effects" ? EFFECTS : CHECKED)) {
      apply(EntryKind.upgrade, encodeJson(first));
    }
    const enables = wanted();
    const pending = migrations.slice(
      migrations.length - enables.filter((each) => isMigration(each)).length,
    );
    const { trials } = replica.backend as SqliteBackend;
    const { revision } = trials;
    const foreignKeys = pending.every((each) => !trials.withoutForeignKeys.has(each));
    const { outcome, payload } =
      format === "effects"
        ? (prepare({ name: "a migration", upgrade: { enables, foreignKeys } })[0] as Prepared)
        : inputs.tryUpgrade({ enables, foreignKeys }, seed(), NOW, level);
    if (revision !== trials.revision) {
      return upgrade();
    }
    return outcome?.failure
      ? decode(Buffer.from(outcome.result))
      : apply(EntryKind.migration, payload);
  };
  const work = (run: typeof body): Work => ({ name: "run", run: (db) => run(db as Database) });
  return {
    ...opened,
    upgraded: upgrade(),
    /** Returns the entries of writes that follow each other, without applying them. */
    prepare: (...runs: (typeof body)[]) => prepare(...runs.map((run) => work(run))),
    write: (run: typeof body): unknown => {
      if (format === "effects") {
        return apply(EntryKind.effects, (prepare(work(run))[0] as Prepared).payload);
      }
      body = run;
      const command = commandOf("test", "run", service.methods.run);
      return apply(command, inputs.encodeWrite(command, "anonymous:", "", seed()));
    },
    read: (run: typeof body): unknown => replica.backend.read((db) => run(db as Database)),
  };
}
