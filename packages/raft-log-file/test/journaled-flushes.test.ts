import { describe, expect, test } from "vitest";
import { FRAME_BYTES } from "../src/format/flush-frame.ts";
import { LogError } from "../src/log-error.ts";
import { EVERYTHING_SURVIVES, NOTHING_SURVIVES } from "../src/testing/crash-choices.ts";
import { SMALL } from "./disk-log.ts";
import {
  codesOf,
  HARD_STATE,
  hotDirectory,
  isJournal,
  JOURNAL,
  type Member,
  openOn,
  reopened,
  writeAll,
} from "./hot-directory.ts";

describe("flushes that are in the journal but not yet in their segments", () => {
  const isSegment = ({ path }: { readonly path: string }): boolean => path.endsWith(".log");

  test("are coalesced into few segment writes", async () => {
    const { disk, data, members } = await hotDirectory(20);
    const from = disk.operations.length;
    for (let round = 0; round < 100; round++) {
      await writeAll(members, 300);
    }
    const writes = disk.operations.slice(from).filter((each) => each.kind === "write");
    expect(writes.filter(isSegment).length).toBeLessThan(20 * 20);
    expect(writes.filter(isSegment).length).toBeGreaterThanOrEqual(20);
    await data.close();
  });

  test("can be read, separately and together with entries from the file", async () => {
    const { data, members } = await hotDirectory(8);
    for (let round = 0; round < 60; round++) {
      await writeAll(members, 300);
      for (const { log, maker } of round % 7 === 0 ? members : []) {
        const firstIndex = Math.max(1, maker.lastIndex - (round % 5) * 9);
        const batches = await log.read(firstIndex, maker.lastIndex, Infinity);
        const found = Buffer.concat(batches.map(({ bytes }) => bytes));
        expect(found.equals(Buffer.concat(maker.records.slice(firstIndex - 1)))).toBe(true);
      }
    }
    await data.close();
  });

  test.each([
    ["until it has space", true],
    ["and are recovered after a power failure", false],
  ])("stay there on a full disk that rejects writes, %s", async (_what, isTakenAgain) => {
    const { disk, data, models, members } = await hotDirectory(8);
    disk.capacityBytes = disk.usedBytes + (40 << 10);
    const rejected: (string | null)[] = [];
    for (let round = 0; round < 200 && rejected.length < 40; round++) {
      const width = round % 3 === 0 ? 2 : 8; // Some rounds have too few writers to share a sync.
      for (const each of members.slice(0, width).map((member) => tryWrite(member, 700))) {
        const code = await each;
        if (code !== null) {
          rejected.push(code);
        }
      }
    }
    expect(new Set(rejected)).toEqual(new Set(["DT_LOG_NO_SPACE"]));
    disk.capacityBytes = Infinity;
    if (isTakenAgain) {
      await writeAll(members, 700);
      await writeAll(members, 700);
      await data.close();
      expect(disk.paths().filter((path) => isJournal({ path }))).toEqual([]);
    }
    const after = await reopened(disk.crash(NOTHING_SURVIVES), models);
    expect(after.data.recovered === null).toBe(isTakenAgain);
    await after.data.close();
  });

  test.each(["write", "crash", "close"])(
    "stay there if a log that stops sharing finds no space for them, until the next %s",
    async (then) => {
      const { disk, data, models, members } = await hotDirectory(8);
      await writeAll(members, 700);
      // The space of the frame that is erased is already allocated.
      disk.fault = (operation) =>
        operation.kind === "write" && isSegment(operation) && operation.bytes > FRAME_BYTES
          ? { error: "ENOSPC", afterBytes: operation.bytes - 100 }
          : null;
      const [degraded] = members;
      expect(await tryWrite(degraded as Member, 700)).toBe("DT_LOG_NO_SPACE");
      expect(await tryWrite(degraded as Member, 600)).toBe("DT_LOG_NO_SPACE");
      disk.fault = () => null;
      if (then === "write") {
        await writeAll(members, 700);
      }
      if (then !== "crash") {
        await data.close();
      }
      await (await reopened(disk.crash(EVERYTHING_SURVIVES), models)).data.close();
    },
  );

  test("stay there if their segment cannot be written, and its log rejects further writes", async () => {
    const { disk, data, models, members } = await hotDirectory(8);
    disk.fault = (operation) =>
      operation.kind === "write" && operation.path.startsWith("/data/2/log")
        ? { error: "EIO", afterBytes: 100 }
        : null;
    const codes = new Set<string | null>();
    for (let round = 0; round < 100 && codes.size < 2; round++) {
      for (const each of members.map((member) => tryWrite(member, 700))) {
        codes.add(await each);
      }
    }
    expect(codes).toEqual(new Set([null, "DT_LOG_POISONED"]));
    await data.close();
    expect(disk.openFiles).toBe(0);
    disk.fault = () => null;
    const { data: after } = await reopened(disk.crash(NOTHING_SURVIVES), models);
    await after.close();
  });

  /**
   * Returns the error code of a write, or null. A write that is rejected for lack of space was certainly not stored.
   */
  async function tryWrite({ log, maker, model }: Member, bytes: number): Promise<string | null> {
    const write = maker.write(maker.filled(1, 1, bytes));
    try {
      await model.write(log, write);
      return null;
    } catch (error) {
      maker.cutFrom(maker.lastIndex);
      const code = error instanceof LogError ? error.code : String(error);
      if (code === "DT_LOG_NO_SPACE") {
        model.adopt(model.acked);
      }
      return code;
    }
  }
});

test("a failed deferred segment sync stops its log, and the journal keeps the acknowledged entries", async () => {
  const { disk, data, models, members } = await hotDirectory(8, JOURNAL);
  disk.fault = ({ kind, path }) =>
    kind === "sync" && path.startsWith("/data/2/log") ? { error: "EIO", forgets: true } : null;
  let rejected = 0;
  for (let round = 0; round < 40 && rejected === 0; round++) {
    const codes = await codesOf(members);
    rejected = codes.filter((code) => code === "DT_LOG_POISONED").length;
    for (const [i, { model, maker }] of members.entries()) {
      if (codes[i] === null) {
        model.adopt({ ...model.acked, hardState: HARD_STATE, records: [...maker.records] });
      } else {
        maker.cutFrom(maker.lastIndex);
      }
    }
  }
  expect(rejected).toBe(1);
  await data.close().catch(() => {});
  const crashed = disk.crash(NOTHING_SURVIVES);
  const after = await openOn(crashed, JOURNAL);
  for (const [i, model] of models.entries()) {
    const log = after.log(i + 1, SMALL);
    const { lastIndex } = await log.open();
    expect(lastIndex).toBeGreaterThanOrEqual(model.acked.records.length);
  }
  await after.close();
});
