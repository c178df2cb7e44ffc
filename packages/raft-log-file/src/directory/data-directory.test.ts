import { describe, expect, test } from "vitest";
import { EntryMaker, store } from "../../test/entry-maker.ts";
import { FaultyDisk } from "../testing/index.ts";
import { NOTHING_SURVIVES } from "../testing/crash-choices.ts";
import { DataDirectory, type DataDirectoryDeps } from "./data-directory.ts";
import type { DirectoryLog } from "./directory-log.ts";

const OPTIONS = { path: "/srv/data", clusterId: "orders", nodeId: 3 };

/** Dependencies that record which directories are locked, and which ever were. */
function depsOn(disk: FaultyDisk): DataDirectoryDeps & { locked: string[]; everLocked: string[] } {
  const locked: string[] = [];
  const everLocked: string[] = [];
  const deps: DataDirectoryDeps = {
    fileSystem: disk,
    async lock(path) {
      await Promise.resolve();
      locked.push(path);
      everLocked.push(path);
      return {
        async release() {
          await Promise.resolve();
          locked.splice(locked.indexOf(path), 1);
        },
      };
    },
  };
  // An enumerable field would be an unknown option.
  const records = { locked: { value: locked }, everLocked: { value: everLocked } };
  return Object.defineProperties(deps, records) as ReturnType<typeof depsOn>;
}

function newDisk(): FaultyDisk {
  return new FaultyDisk();
}

async function snapshot(disk: FaultyDisk): Promise<Map<string, Buffer | null>> {
  const content = new Map<string, Buffer | null>();
  for (const path of disk.paths()) {
    content.set(
      path,
      path.includes(".") || path.endsWith("identity") ? disk.contentOf(path) : null,
    );
  }
  return content;
}

describe("a new data directory", () => {
  test("gets a persistent identity and a unique store id", async () => {
    const disk = newDisk();
    const first = await DataDirectory.open(OPTIONS, depsOn(disk));
    const { identity } = first;
    expect(identity).toMatchObject({ clusterId: "orders", nodeId: 3 });
    expect(identity.storeId).toHaveLength(16);
    await first.close();
    const again = await DataDirectory.open(OPTIONS, depsOn(disk.crash(NOTHING_SURVIVES)));
    expect(again.identity).toEqual({ ...identity, starts: 2 });
    const other = await DataDirectory.open(OPTIONS, depsOn(newDisk()));
    expect(other.identity.storeId).not.toEqual(identity.storeId);
  });

  test("is created atomically, whenever a crash happens", async () => {
    for (let moment = 0; moment < 20; moment++) {
      const disk = newDisk();
      let number = 0;
      disk.fault = () => (number++ === moment ? { powerCutAfterBytes: 100 } : null);
      await Promise.race([DataDirectory.open(OPTIONS, depsOn(disk)), disk.whenOff]);
      for (const choices of [NOTHING_SURVIVES, { sectors: () => true, names: (n: number) => n }]) {
        const directory = await DataDirectory.open(OPTIONS, depsOn(disk.crash(choices)));
        expect(directory.identity.nodeId).toBe(3);
      }
    }
  });

  test.each(["/srv", "/"])(
    "is durable even if an earlier attempt failed to sync %s",
    async (ancestor) => {
      const disk = newDisk();
      disk.fault = ({ kind, path }) =>
        kind === "syncDirectory" && path === ancestor ? { error: "EIO" } : null;
      await expect(DataDirectory.open(OPTIONS, depsOn(disk))).rejects.toThrow("EIO");
      disk.fault = () => null;
      const first = await DataDirectory.open(OPTIONS, depsOn(disk));
      const { identity } = first;
      const again = await DataDirectory.open(OPTIONS, depsOn(disk.crash(NOTHING_SURVIVES)));
      expect(again.identity).toEqual({ ...identity, starts: 2 });
    },
  );

  test.each([
    ["/srv", "EACCES"],
    ["/", "EROFS"],
  ] as const)(
    "is created in an existing directory if syncing %s fails with %s",
    async (ancestor, error) => {
      const disk = newDisk();
      await disk.makeDirectory("/srv");
      await disk.makeDirectory("/srv/data");
      disk.fault = ({ kind, path }) =>
        kind === "syncDirectory" && path === ancestor ? { error } : null;
      const directory = await DataDirectory.open(OPTIONS, depsOn(disk));
      expect(directory.identity.nodeId).toBe(3);
      await directory.close();
    },
  );

  test("stores cluster names in any script", async () => {
    const disk = newDisk();
    const options = { ...OPTIONS, clusterId: "заказы-注文-🛒".repeat(5) };
    await (await DataDirectory.open(options, depsOn(disk))).close();
    const again = await DataDirectory.open(options, depsOn(disk));
    expect(again.identity.clusterId).toBe(options.clusterId);
  });
});

describe("the identity of a data directory", () => {
  test("counts starts and stores the latest start ids before open resolves", async () => {
    let disk = newDisk();
    const ids: string[] = [];
    for (let number = 1; number <= 20; number++) {
      const { identity, peers } = await DataDirectory.open(OPTIONS, depsOn(disk));
      expect(identity.starts).toBe(number);
      ids.unshift(peers.ownStart?.ids[0] ?? "");
      expect(peers.ownStart).toEqual({ number, ids: ids.slice(0, 16) });
      disk = disk.crash(NOTHING_SURVIVES);
    }
    expect(new Set(ids).size).toBe(20);
  });

  test("opens without space for the start number, and does not advertise that start", async () => {
    const disk = newDisk();
    await (await DataDirectory.open(OPTIONS, depsOn(disk))).close();
    disk.fault = ({ kind, path }) =>
      kind === "write" && path.endsWith("identity.tmp") ? { error: "ENOSPC" } : null;
    const full = await DataDirectory.open(OPTIONS, depsOn(disk));
    expect(full.peers.ownStart).toBeNull();
    await full.close();
    disk.fault = () => null;
    const { peers } = await DataDirectory.open(OPTIONS, depsOn(disk));
    expect(peers.ownStart).toMatchObject({ number: 2 });
  });

  test("stores a feature level that older versions reject, and never lowers it", async () => {
    const disk = newDisk();
    const version = (): number => disk.contentOf("/srv/data/identity").readUInt32BE(8);
    const first = await DataDirectory.open(OPTIONS, depsOn(disk));
    expect([first.identity.level, version()]).toEqual([0, 1]);
    await Promise.all([first.raiseLevel(3), first.raiseLevel(2)]);
    await first.close();
    const again = await DataDirectory.open(OPTIONS, depsOn(disk.crash(NOTHING_SURVIVES)));
    expect([again.identity.level, version()]).toEqual([3, 2]);
  });

  test("keeps its initial history id, and rejects a different one", async () => {
    const disk = newDisk();
    const historyId = Buffer.alloc(16, 7);
    await (await DataDirectory.open({ ...OPTIONS, historyId }, depsOn(disk))).close();
    const again = await DataDirectory.open(OPTIONS, depsOn(disk));
    expect(again.identity.historyId).toEqual(historyId);
    expect(again.peers.ownHistory).toBe("07".repeat(16));
    await again.close();
    const other = { ...OPTIONS, historyId: Buffer.alloc(16, 8) };
    await expect(DataDirectory.open(other, depsOn(disk))).rejects.toMatchObject({
      code: "DT_LOG_IDENTITY",
      fault: { found: expect.stringContaining("07070707") },
    });
  });

  test("adopts a peer's history id, unless one of its groups has had a term", async () => {
    const history = "ab".repeat(16);
    for (const hasPast of [false, true]) {
      const disk = newDisk();
      const directory = await DataDirectory.open(OPTIONS, depsOn(disk));
      const log = directory.log(5);
      await log.open();
      if (hasPast) {
        const write = new EntryMaker().write([], 0, { term: 1, vote: 1, commitIndex: 0 });
        await store(log, write);
      }
      expect(directory.peers.takeHistory(history)).toBe(true);
      await directory.close();
      expect(directory.peers.ownHistory).toBe(hasPast ? null : history);
      expect(directory.peers.takeHistory(history)).toBe(false);
      const again = await DataDirectory.open(OPTIONS, depsOn(disk.crash(NOTHING_SURVIVES)));
      expect(again.peers.ownHistory).toBe(hasPast ? null : history);
    }
  });
});

describe("a foreign data directory", () => {
  test.each([
    ["another node's", { nodeId: 4 }],
    ["another cluster's", { clusterId: "users" }],
  ])("%s is rejected before anything is modified", async (_, change) => {
    const disk = newDisk();
    await (await DataDirectory.open(OPTIONS, depsOn(disk))).close();
    const before = await snapshot(disk);
    const deps = depsOn(disk);
    await expect(DataDirectory.open({ ...OPTIONS, ...change }, deps)).rejects.toMatchObject({
      code: "DT_LOG_IDENTITY",
      fault: { file: "/srv/data/identity", found: 'node 3 of cluster "orders"' },
    });
    expect(await snapshot(disk)).toEqual(before);
    expect(deps.everLocked).toEqual([]);
  });

  test("D21 is rejected before anything is modified if its format is newer", async () => {
    const disk = newDisk();
    await (await DataDirectory.open(OPTIONS, depsOn(disk))).close();
    const { crc32 } = await import("@dt/codec");
    disk.damage("/srv/data/identity", (bytes) => {
      bytes.writeUInt32BE(3, 8);
      bytes.writeUInt32BE(crc32(bytes, 0, 508), 508);
    });
    const before = await snapshot(disk);
    await expect(DataDirectory.open(OPTIONS, depsOn(disk))).rejects.toMatchObject({
      code: "DT_LOG_FORMAT",
      fault: { file: "/srv/data/identity", version: 3, supported: 2 },
    });
    expect(await snapshot(disk)).toEqual(before);
  });

  test("is rejected if its identity is corrupt", async () => {
    const disk = newDisk();
    await (await DataDirectory.open(OPTIONS, depsOn(disk))).close();
    for (const offset of [0, 15, 20, 40, 511]) {
      const copy = disk.clone();
      copy.damage("/srv/data/identity", (bytes) => {
        bytes[offset] = (bytes[offset] as number) ^ 1;
      });
      await expect(DataDirectory.open(OPTIONS, depsOn(copy))).rejects.toMatchObject({
        code: "DT_LOG_CORRUPT",
      });
    }
    const cut = disk.clone();
    cut.damage("/srv/data/identity", (bytes) => bytes.subarray(0, 100));
    await expect(DataDirectory.open(OPTIONS, depsOn(cut))).rejects.toMatchObject({
      code: "DT_LOG_CORRUPT",
    });
  });

  test("reports all invalid options together", async () => {
    const options = { path: "", clusterId: "x".repeat(256), nodeId: 0 };
    await expect(DataDirectory.open(options, depsOn(newDisk()))).rejects.toMatchObject({
      code: "DT_LOG_OPTIONS",
      fault: {
        problems: [/^path/, /^clusterId/, /^nodeId/].map((each) => expect.stringMatching(each)),
      },
    });
  });
});

describe("the logs of a data directory", () => {
  test("are open at most once per group, and close with the directory", async () => {
    const disk = newDisk();
    const deps = depsOn(disk);
    const directory = await DataDirectory.open(OPTIONS, deps);
    const log = directory.log(5);
    await log.open();
    expect(() => directory.log(5)).toThrow(/DT_LOG_IN_USE/);
    const maker = new EntryMaker();
    await store(log, maker.write(maker.filled(1, 2, 10), 0, { term: 1, vote: 1, commitIndex: 0 }));
    await log.close();
    const again = directory.log(5);
    expect((await again.open()).lastIndex).toBe(2);
    expect(disk.paths()).toContain("/srv/data/5/status");
    await Promise.all([directory.close(), directory.close()]);
    expect(again.isClosed).toBe(true);
    expect(disk.openFiles).toBe(0);
    expect(deps.locked).toEqual([]);
    expect(() => directory.log(6)).toThrow(/DT_LOG_CLOSED/);
  });

  test("remember the leader's commit index, unless their durability can lose committed entries", async () => {
    const heard = { index: 9, term: 2 };
    const found: unknown[] = [];
    const disk = newDisk();
    for (const durability of ["fsync", "fsync", "os"] as const) {
      const directory = await DataDirectory.open(OPTIONS, depsOn(disk));
      const log = directory.log(5, { durability }) as DirectoryLog;
      found.push((await log.open()).heardCommit);
      log.keepHeardCommit(heard);
      await directory.close();
    }
    expect(found).toEqual([{ index: 0, term: 0 }, heard, undefined]);
  });
});

test.each([Number.NaN, -1, 0, 1.5, 2 ** 32])("rejects the group id %s", async (id) => {
  const disk = newDisk();
  const data = await DataDirectory.open(OPTIONS, depsOn(disk));
  const before = disk.paths();
  expect(() => data.log(id)).toThrow("DT_LOG_OPTIONS");
  expect(() => data.snapshots(id)).toThrow("DT_LOG_OPTIONS");
  await data.close();
  expect(disk.paths()).toEqual(before);
});

test("a group's snapshot store cannot be reopened until it is closed", async () => {
  const data = await DataDirectory.open(OPTIONS, depsOn(newDisk()));
  const snapshots = data.snapshots(7);
  await snapshots.open();
  const membership = Buffer.from("members");
  const head = { id: "a", index: 5, term: 1, chain: 1, timestampMs: 5, membership };
  const writer = await snapshots.create({ ...head, membershipIndex: 1 });
  await writer.write(Buffer.alloc(200_000));
  const closing = snapshots.close();
  expect(() => data.snapshots(7)).toThrow("DT_LOG_IN_USE");
  await closing;
  expect(await data.snapshots(7).open()).toEqual([]);
  await data.close();
});
