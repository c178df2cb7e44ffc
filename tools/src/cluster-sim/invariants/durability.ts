// What a log reports as durable must survive a power loss at any later moment.
import { basename } from "node:path";
import { messageOf } from "@dt/codec/internal";
import type { LogState, RaftLog } from "@dt/raft";
import { firstIntact } from "@dt/raft/internal";
import { DataDirectory, nodeFileSystem, type FileLog } from "@dt/raft-log-file";
import { readIdentity } from "@dt/raft-log-file/internal";
import { NOTHING_SURVIVES, randomCrash } from "@dt/raft-log-file/testing/internal";
import type { SimRandom } from "@dt/raft/testing";
import { DATA_DIR } from "../cluster/machine.ts";
import type { Disk } from "../runtime/disk.ts";
import { Host } from "../runtime/host.ts";
import { SimProcess } from "../runtime/sim-process.ts";
import type { World } from "../runtime/world.ts";
import { StoredLog } from "./stored-log.ts";

/** The mean time between two recoveries after one kind of file operation. Rare kinds thus get as many as frequent ones. */
const RECOVERY_MS = 16_000;
const NO_LOCK = { lock: async () => ({ release: async () => {} }) };

/** Checks every write against the synced bytes, and recovers copies of a disk at sampled moments. */
export class Durability {
  readonly #world: World;
  readonly #random: SimRandom;
  /** By disk and group. They outlast their process. */
  readonly #logs = new WeakMap<Disk, Map<number, StoredLog>>();
  readonly #opened = new WeakMap<RaftLog, StoredLog>();
  /** By kind of file operation. */
  readonly #nextRecoveryMs = new Map<string, number>();
  readonly #recoverer: SimProcess;
  #isRecovering = false;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random("durability");
    this.#recoverer = new SimProcess(new Host(world, "recoverer"));
  }

  storedOf(log: RaftLog): StoredLog | undefined {
    return this.#opened.get(log);
  }

  /** An offline command may change anything on the disk. */
  forget(disk: Disk): void {
    this.#logs.get(disk)?.clear();
  }

  /** Follows a log that a server has created but not yet opened. */
  watch({ name, disk }: Host, groupId: number, log: FileLog): void {
    const logs = this.#logs.get(disk) ?? new Map<number, StoredLog>();
    this.#logs.set(disk, logs);
    disk.onChange = (operation, path) => this.#onChange(name, disk, operation, path);
    const fail = (problems: readonly string[]): void =>
      this.#world.fail(
        "durability",
        ...problems.map((text) => `group ${groupId} on ${name} ${text}`),
      );
    const onOpened = (state: LogState): LogState => {
      const stored = new StoredLog(groupId, state);
      logs.set(groupId, stored);
      this.#opened.set(log, stored);
      this.#onChange(name, disk, "open", `${DATA_DIR}/${groupId}`);
      return state;
    };
    const [open, repair, cutDamage, write, remove] = [
      log.open.bind(log),
      log.repair.bind(log),
      log.cutDamage.bind(log),
      log.write.bind(log),
      log.remove.bind(log),
    ];
    log.open = async () => {
      const state = await open();
      const before = disk.damagedGroups.has(groupId) ? undefined : logs.get(groupId);
      fail(
        before
          ?.expectation()(state, -1)
          .map((text) => `${text} after a restart`) ?? [],
      );
      return onOpened(state);
    };
    log.repair = (batches) => repair(batches).then(onOpened);
    log.cutDamage = () => cutDamage().then(onOpened);
    log.write = (each, done) => {
      const stored = this.#opened.get(log);
      stored?.onSubmitted(each);
      if (each.reset !== null || each.truncateFrom > 0) {
        this.#world.reach(each.reset === null ? "truncated log" : "snapshot from the leader");
      }
      write(each, (error) => {
        const missing = (error === null && stored?.onCompleted(each, disk)) || [];
        fail(missing.map((what) => `reports ${what} as durable before it is synced`));
        done(error);
      });
    };
    const close = log.close.bind(log);
    log.close = () =>
      close().finally(() => Object.assign(this.#opened.get(log) ?? {}, { isClosed: true }));
    log.remove = (...args) => {
      logs.delete(groupId);
      return remove(...args);
    };
  }

  #onChange(name: string, disk: Disk, operation: string, path: string): void {
    const kind = `${operation} ${path.replaceAll(/\d+/gu, "")}`;
    const { nowMs } = this.#world;
    if (disk.find(`${DATA_DIR}/identity`) === undefined) {
      // A pod that rejoins has set its data aside.
      this.forget(disk);
    }
    if (operation === "rename" && path.startsWith(`${DATA_DIR}/dropped/`)) {
      // A recovery starts the group empty, as its confirmed plan says.
      this.#logs.get(disk)?.delete(Number(basename(path)));
    }
    if (kind === `sync ${DATA_DIR}/journal-`) {
      this.#world.reach("write in the journal");
    }
    if (this.#isRecovering || nowMs < (this.#nextRecoveryMs.get(kind) ?? 0)) {
      return;
    }
    const groupId = Number.parseInt(path.slice(`${DATA_DIR}/`.length));
    const logs = [...(this.#logs.get(disk)?.values() ?? [])].filter(
      (log) =>
        log.entries.lastIndex > 0 &&
        !disk.damagedGroups.has(log.groupId) &&
        (Number.isNaN(groupId) || log.groupId === groupId),
    );
    if (logs.length === 0) {
      return;
    }
    this.#nextRecoveryMs.set(kind, nowMs + this.#random.between(0, 2 * RECOVERY_MS));
    // A file system can store a rename or a removal before the data that was written earlier.
    const worst = {
      ...NOTHING_SURVIVES,
      names: (count: number) => (operation === "sync" || operation === "open" ? 0 : count),
    };
    this.#recoverer.host.disk.copyAfterCrash(
      disk,
      this.#random.chance(0.7) ? worst : randomCrash(this.#random),
    );
    const expected = logs.map((log) => ({
      groupId: log.groupId,
      compare: log.expectation(),
      // A database needs no snapshot, and the removal of a closed replica begins with its snapshots.
      needsSnapshot: !log.isClosed && disk.find(`${DATA_DIR}/${log.groupId}/state`) === undefined,
    }));
    this.#isRecovering = true;
    void this.#recoverer
      .run(() => recover(expected))
      .catch((error: unknown) => [`the directory does not open: ${messageOf(error)}`])
      .then((problems) => {
        this.#isRecovering = false;
        this.#world.reach("recovery of a disk's copy");
        const when = `if ${name} lost its power after the ${operation} of ${path}`;
        this.#world.fail("durability", ...problems.map((text) => `${when}, ${text}`));
      });
  }
}

/** Opens the data directory as a restart would, and returns what it has lost. */
async function recover(
  expected: readonly {
    groupId: number;
    compare: ReturnType<StoredLog["expectation"]>;
    needsSnapshot: boolean;
  }[],
): Promise<string[]> {
  const identity = await readIdentity(nodeFileSystem, DATA_DIR);
  if (identity === null) {
    return ["the directory has no identity"];
  }
  const { clusterId, nodeId } = identity;
  await using data = await DataDirectory.open({ path: DATA_DIR, clusterId, nodeId }, NO_LOCK);
  const problems: string[] = [];
  for (const { groupId, compare, needsSnapshot } of expected) {
    const [log, snapshots] = [
      data.log(groupId, { segmentBytes: 64 << 10 }),
      data.snapshots(groupId),
    ];
    const state = await log.open();
    const listed = await snapshots.open();
    const { index = 0 } = (await firstIntact(snapshots, listed)) ?? {};
    problems.push(
      ...[
        ...compare(state, index),
        ...(log.lostEnd === null ? [] : ["may have lost its last entries"]),
        ...(index === (listed[0]?.index ?? 0) ? [] : ["has a corrupt snapshot"]),
        ...(index >= state.prevIndex || !needsSnapshot
          ? []
          : [`has no snapshot for entry ${state.prevIndex}`]),
      ].map((text) => `group ${groupId} ${text}`),
    );
  }
  return problems;
}
