import type { DamagedRange } from "@dt/raft";
import { describe, expect, test } from "vitest";
import { LogError } from "../src/log-error.ts";
import type { RecoveryProgress } from "../src/recover/recovery.ts";
import { LOG_PATH, logOn, newDisk, openOn, segmentPath, STATUS_PATH } from "./disk-log.ts";
import { EntryMaker, readRecords, store } from "./entry-maker.ts";
import type { FaultyDisk } from "../src/testing/index.ts";

const HARD_STATE = { term: 1, vote: 1, commitIndex: 0 };

/** A log with several flushes in three segments, which its process did not close. */
async function someLog(): Promise<{ disk: FaultyDisk; maker: EntryMaker }> {
  const disk = newDisk();
  const maker = new EntryMaker();
  const { log } = await openOn(disk);
  await store(log, maker.write(maker.filled(1, 1, 100), 0, HARD_STATE));
  for (let i = 0; i < 9; i++) {
    await store(log, maker.write(maker.filled(1, 2, 1500)));
  }
  return { disk: disk.afterKill(), maker };
}

function segments(disk: FaultyDisk): string[] {
  return disk.paths().filter((path) => path.endsWith(".log"));
}

/** Opens a corrupt log. Checks that nothing was modified, and returns the error. */
async function rejection(disk: FaultyDisk): Promise<LogError> {
  const before = new Map(disk.paths().map((path) => [path, contentOf(disk, path)]));
  let error: unknown;
  try {
    await logOn(disk).open();
  } catch (thrown) {
    error = thrown;
  }
  expect(error).toBeInstanceOf(LogError);
  expect(new Map(disk.paths().map((path) => [path, contentOf(disk, path)]))).toEqual(before);
  expect(disk.openFiles).toBe(0);
  return error as LogError;
}

/** Opens a log whose corruption has a known end. Checks that nothing was modified, and returns the corrupt range. */
async function damageOf(disk: FaultyDisk): Promise<DamagedRange> {
  const before = new Map(disk.paths().map((path) => [path, contentOf(disk, path)]));
  const { log, state } = await openOn(disk);
  expect(new Map(disk.paths().map((path) => [path, contentOf(disk, path)]))).toEqual(before);
  await expect(store(log, new EntryMaker().write([]))).rejects.toMatchObject({
    code: "DT_LOG_CORRUPT",
  });
  await log.close();
  expect(disk.openFiles).toBe(0);
  expect(state.damaged).toHaveLength(1);
  return state.damaged?.[0] as DamagedRange;
}

function contentOf(disk: FaultyDisk, path: string): Buffer | null {
  try {
    return disk.contentOf(path);
  } catch {
    return null; // A directory.
  }
}

function flipBit(disk: FaultyDisk, path: string, offset: number): void {
  disk.damage(path, (bytes) => {
    bytes[offset] = (bytes[offset] as number) ^ 0x10;
  });
}

/** Offsets of the frames in a segment, found by their marker. */
function frames(disk: FaultyDisk, path: string): number[] {
  const bytes = disk.contentOf(path);
  const found: number[] = [];
  for (let at = 4096; at < bytes.length; at += 8) {
    if (bytes.readUInt32BE(at) === 0xf1a54d7e) {
      found.push(at);
    }
  }
  return found;
}

describe("corruption of acknowledged entries", () => {
  test("D6a in any byte of a flush that is not the last is reported with file and offset", async () => {
    const { disk } = await someLog();
    const path = segments(disk).at(-1) as string;
    const [first = 0, second = 0] = frames(disk, path);
    expect(second).toBeGreaterThan(first);
    for (let offset = first; offset < second; offset += 61) {
      const copy = disk.clone();
      flipBit(copy, path, offset);
      const found = await damageOf(copy);
      expect(found.file).toBe(path);
      expect(found.offset <= offset && found.offset >= first).toBe(true);
    }
  });

  test("D6a that zeroes a flush before the last is not mistaken for the end", async () => {
    const { disk } = await someLog();
    const path = segments(disk).at(-1) as string;
    const [first = 0, second = 0] = frames(disk, path);
    disk.damage(path, (bytes) => {
      bytes.fill(0, first, second);
    });
    expect(await damageOf(disk)).toMatchObject({ file: path, offset: first });
  });

  test("D6a in a sealed segment is never mistaken for a torn tail", async () => {
    const { disk } = await someLog();
    const [path = ""] = segments(disk);
    const last = frames(disk, path).at(-1) as number;
    flipBit(disk, path, last + 100);
    expect(await damageOf(disk)).toMatchObject({ file: path });
  });

  test("D6c in the last flush is reported if a mark shows that it was acknowledged", async () => {
    const disk = newDisk();
    const maker = new EntryMaker();
    const { log } = await openOn(disk);
    await store(log, maker.write(maker.filled(1, 3, 100), 0, HARD_STATE));
    await store(log, maker.write(maker.filled(1, 3, 100)));
    await log.close();
    const [, second = 0] = frames(disk, segmentPath(1));
    flipBit(disk, segmentPath(1), second + 32 + 60);
    expect(await damageOf(disk)).toMatchObject({
      file: segmentPath(1),
      offset: second + 32,
      firstIndex: 4,
      lastIndex: 6,
      chain: maker.chainAt(6),
    });
  });

  test("D6c a mark does not outlive the truncation of the entries that it covers", async () => {
    const disk = newDisk();
    const maker = new EntryMaker();
    const first = await openOn(disk);
    await store(first.log, maker.write(maker.filled(1, 6, 100), 0, HARD_STATE));
    await first.log.close();
    const second = await openOn(disk);
    await store(second.log, maker.write([], maker.cutFrom(3)));
    expect((await openOn(disk.afterKill())).state.lastIndex).toBe(2);
  });

  test("D21 a missing segment is reported at any position", async () => {
    const { disk } = await someLog();
    const paths = segments(disk);
    expect(paths.length).toBeGreaterThan(2);
    for (const path of paths.slice(0, -1)) {
      const copy = disk.clone();
      copy.lose(path);
      const { code, message } = await rejection(copy);
      expect(code).toBe("DT_LOG_CORRUPT");
      expect(message).toMatch(
        path === paths[0] ? /index 1 is missing/ : /a segment is missing before \d{20}\.log/,
      );
    }
    const empty = disk.clone();
    for (const path of paths) {
      empty.lose(path);
    }
    expect((await rejection(empty)).message).toMatch(/all segments are missing/);
  });

  test("an intact segment from another history is rejected", async () => {
    const { disk } = await someLog();
    const other = newDisk();
    const maker = new EntryMaker();
    const { log } = await openOn(other);
    await store(log, maker.write(maker.filled(1, 1, 90), 0, HARD_STATE));
    for (let i = 0; i < 9; i++) {
      await store(log, maker.write(maker.filled(1, 2, 1500)));
    }
    const [path = "", next = ""] = segments(disk);
    expect(segments(other).slice(0, 2)).toEqual([path, next]);
    disk.damage(path, () => other.contentOf(path));
    expect((await rejection(disk)).fault).toMatchObject({ code: "DT_LOG_CORRUPT", file: next });
  });

  test("a corrupt segment header is rejected", async () => {
    const { disk } = await someLog();
    const path = segments(disk)[1] as string;
    for (const offset of [0, 9, 13, 20, 35, 45, 55, 58, 70, 80, 97]) {
      const copy = disk.clone();
      flipBit(copy, path, offset);
      expect((await rejection(copy)).fault).toMatchObject({ file: path });
    }
  });

  test("a status is rejected if both slots are corrupt, but not if one is", async () => {
    const { disk } = await someLog();
    flipBit(disk, STATUS_PATH, 45);
    const { state } = await openOn(disk.clone());
    expect(state.hardState).toEqual(HARD_STATE);
    flipBit(disk, STATUS_PATH, 4096 + 45);
    expect((await rejection(disk)).fault).toMatchObject({
      code: "DT_LOG_CORRUPT",
      file: STATUS_PATH,
    });
    disk.lose(STATUS_PATH);
    expect((await rejection(disk)).fault).toMatchObject({
      code: "DT_LOG_CORRUPT",
      file: STATUS_PATH,
    });
  });

  test("D10 a status older than the log's last term is rejected", async () => {
    const disk = newDisk();
    const maker = new EntryMaker();
    const { log } = await openOn(disk);
    await store(log, maker.write(maker.filled(1, 1, 10), 0, HARD_STATE));
    const old = disk.contentOf(STATUS_PATH);
    await store(log, maker.write(maker.filled(2, 1, 10), 0, { ...HARD_STATE, term: 2 }));
    const copy = disk.clone();
    copy.damage(STATUS_PATH, () => old);
    expect((await rejection(copy)).message).toMatch(
      /the stored term is 1, but the log has entries of term 2/,
    );
  });

  test("a segment or status of another log is rejected", async () => {
    const { disk } = await someLog();
    const [path = ""] = segments(disk);
    const other = { directory: "/data/7", groupId: 7, storeId: Buffer.alloc(16, 1) };
    const { FileLog } = await import("../src/file-log.ts");
    const log = new FileLog(other, {}, disk);
    await expect(log.open()).rejects.toMatchObject({ code: "DT_LOG_FOREIGN_FILE" });
    disk.damage(STATUS_PATH, () => disk.contentOf(path));
    expect((await rejection(disk)).code).toBe("DT_LOG_CORRUPT");
  });
});

describe("conditions that are not corruption", () => {
  test("D21 a foreign file is reported and left unchanged", async () => {
    const { disk, maker } = await someLog();
    disk.plant(`${LOG_PATH}/notes.txt`, Buffer.from("mine"));
    const { log, state } = await openOn(disk);
    expect(state.lastIndex).toBe(maker.lastIndex);
    expect(log.recovery?.foreignNames).toEqual(["notes.txt"]);
    expect(disk.contentOf(`${LOG_PATH}/notes.txt`).toString()).toBe("mine");
  });

  test("recovery reports its progress", async () => {
    const { disk } = await someLog();
    const notified: RecoveryProgress[] = [];
    const { log, state } = await openOn(disk, {
      segmentBytes: 16 << 10,
      onRecovery: (progress) => notified.push(progress),
    });
    const { length } = segments(disk);
    expect(notified.map((each) => each.doneSegments)).toEqual(segments(disk).map((_, i) => i + 1));
    expect(notified.at(-1)).toMatchObject({ segments: length, nextIndex: state.lastIndex + 1 });
    expect(notified.at(-1)?.scannedSegments).toBe(log.recovery?.scannedSegments);
    await log.close();
  });

  test("D4 corrupt, foreign or wrong hints are ignored", async () => {
    const { disk, maker } = await someLog();
    await (await openOn(disk)).log.close();
    const hints = disk.paths().filter((path) => path.endsWith(".idx"));
    expect(hints.length).toBe(segments(disk).length - 1);
    const hinted = await openOn(disk.clone());
    expect(hinted.log.recovery?.scannedSegments).toBe(1);
    const [first = "", second = ""] = hints;
    const wrong: ((copy: FaultyDisk) => void)[] = [
      (copy) => flipBit(copy, first, 60),
      (copy) => copy.damage(first, (bytes) => bytes.subarray(0, 50)),
      (copy) => copy.damage(first, () => Buffer.alloc(0)),
      (copy) => copy.damage(first, () => copy.contentOf(second)),
    ];
    for (const spoil of wrong) {
      const copy = disk.clone();
      spoil(copy);
      const { log, state } = await openOn(copy);
      expect(log.recovery?.scannedSegments).toBe(2);
      expect(await readRecords(log, state.lastIndex)).toEqual(maker.records);
    }
  });

  test("a flush that landed 512 bytes too far is read there, and the log stays usable", async () => {
    const disk = newDisk();
    const maker = new EntryMaker();
    const { log } = await openOn(disk);
    await store(log, maker.write(maker.filled(1, 2, 100), 0, HARD_STATE));
    disk.fault = ({ kind, position }) =>
      kind === "write" ? { misdirectedTo: position + 512 } : null;
    await store(log, maker.write(maker.filled(1, 3, 700)));
    let found = disk.afterKill();
    for (let life = 0; life < 3; life++) {
      const again = await openOn(found);
      expect(again.state).toMatchObject({ lastIndex: maker.lastIndex });
      expect(again.state.damaged).toBeUndefined();
      for (let i = 0; i < 9; i++) {
        await store(again.log, maker.write(maker.filled(1, 2, 1500)));
      }
      expect(await readRecords(again.log, maker.lastIndex)).toEqual(maker.records);
      found = found.afterKill();
    }
    expect(segments(found).length).toBeGreaterThan(3);
  });

  test("D4 a durable hint does not hide records that were not durable", async () => {
    const { disk } = await someLog();
    await (await openOn(disk)).log.close();
    const [path = ""] = segments(disk);
    const at = frames(disk, path).at(-1) as number;
    disk.damage(path, (bytes) => {
      bytes.fill(0, at);
    });
    expect(await damageOf(disk)).toMatchObject({ file: path, offset: at });
  });
});
