import { describe, expect, test } from "vitest";
import type { FileLog } from "../src/file-log.ts";
import type { CrashChoices } from "../src/testing/index.ts";
import { EVERYTHING_SURVIVES, NOTHING_SURVIVES } from "../src/testing/crash-choices.ts";
import { SMALL } from "./disk-log.ts";
import { hotDirectory, type Member, openOn, reopened, ROOMY, writeAll } from "./hot-directory.ts";

describe("G4 corruption of the journal", () => {
  /** A directory after a power failure, with three rounds of flushes of ten groups only in the journal. */
  async function crashed(choices: CrashChoices = NOTHING_SURVIVES, thenBytes = 0) {
    const { disk, data, models, members } = await hotDirectory(10);
    const marker = Buffer.alloc(64, 0);
    for (let round = 0; round < 3; round++) {
      await Promise.all(
        members.map(({ log, maker, model }, i) => {
          marker.fill(0xa0 + i);
          const payload = Buffer.concat([marker, Buffer.from([round])]);
          return model.write(log, maker.write(maker.entries(1, [payload])));
        }),
      );
    }
    for (let round = 0; thenBytes > 0 && round < 3; round++) {
      // Exceed the memory buffer, so that the earlier flushes are written to the segments.
      await writeAll(members, thenBytes);
    }
    expect(data.sharedSyncs.syncs).toBeGreaterThan(3);
    return { disk: disk.crash(choices), models };
  }

  /** Corrupts the first payload of group 4. */
  function damageGroup4(content: Buffer): void {
    content.writeUInt8(0, content.indexOf(Buffer.alloc(64, 0xa3)) + 5);
  }

  /** Corrupts every payload of group 4, so that nothing after the first one shows that it existed. */
  function damageAllOfGroup4(content: Buffer): void {
    const payload = Buffer.alloc(64, 0xa3);
    for (let at = content.indexOf(payload); at >= 0; at = content.indexOf(payload, at)) {
      content.writeUInt8(0, at + 5);
    }
  }

  test.each([
    ["in the middle", damageGroup4],
    ["up to the end", damageAllOfGroup4],
  ])("in the bytes of one group %s affects only that group", async (_where, damage) => {
    const { disk, models } = await crashed();
    disk.damage("/data/journal-0", damage);
    const untouched = models.filter((_, i) => i !== 3);
    const acknowledged = models[3]?.acked.records.length ?? 0;
    for (let round = 0; round < 2; round++) {
      const data = await openOn(disk, ROOMY);
      expect(data.recovered?.damagedGroups ?? [4]).toEqual([4]);
      const found = await data.log(4, SMALL).open();
      const [damaged] = found.damaged ?? [];
      expect(damaged?.file).toContain("/data/4/log/");
      expect(damaged?.firstIndex).toBeGreaterThan(1);
      expect(damaged?.lastIndex).toBeLessThanOrEqual(acknowledged);
      for (const [i, model] of untouched.entries()) {
        const log = data.log(i < 3 ? i + 1 : i + 2, SMALL);
        await model.check(log, await log.open());
      }
      await data.close();
    }
  });

  test("an unreadable segment header affects only its group, which gets a lost end", async () => {
    const { disk, models } = await crashed();
    disk.fault = ({ kind, path }) =>
      kind === "read" && path.startsWith("/data/4/log/") ? { error: "EIO" } : null;
    await using data = await openOn(disk, ROOMY);
    expect(data.recovered).toMatchObject({
      damagedGroups: [4],
      brokenFiles: ["/data/journal-0.1.broken"],
    });
    const other = data.log(5, SMALL);
    await models[4]?.check(other, await other.open());
    disk.fault = () => null;
    const log = data.log(4, SMALL);
    await log.open();
    expect(log.lostEnd?.file).toContain("/data/4/log/");
  });

  test("a segment header whose read fails once loses nothing", async () => {
    const { disk, models } = await crashed();
    let failures = 1;
    disk.fault = ({ kind, path }) =>
      kind === "read" && path.startsWith("/data/4/log/") && failures-- > 0
        ? { error: "EIO" }
        : null;
    const { data } = await reopened(disk, models);
    expect(data.recovered?.damagedGroups).toEqual([]);
    await data.close();
  });

  test("is harmless if the segment has the bytes", async () => {
    const { disk, models } = await crashed(EVERYTHING_SURVIVES, 9000);
    disk.damage("/data/journal-0", damageGroup4);
    const { data } = await reopened(disk, models);
    expect(data.recovered?.damagedGroups).toEqual([]);
    await data.close();
  });

  test("in a frame header is repaired from its copy", async () => {
    const { disk, models } = await crashed();
    disk.damage("/data/journal-0", (content) => content.fill(0, 4096, 4096 + 100));
    const { data } = await reopened(disk, models);
    await data.close();
  });

  test.each([
    ["before its checksum", 45],
    ["in its checksum", 61],
  ])("in the header %s loses nothing", async (_where, at) => {
    const { disk, models } = await crashed();
    disk.flipBit("/data/journal-0", at * 8);
    const { data } = await reopened(disk, models);
    expect(data.recovered?.damagedGroups).toEqual([]);
    await data.close();
  });

  test.each([
    ["all of the header", 0, 4096],
    ["salt and checksum of the header", 44, 64],
  ])("of %s loses nothing", async (_where, start, end) => {
    const { disk, models } = await crashed();
    disk.damage("/data/journal-0", (content) => content.fill(0, start, end));
    const { data } = await reopened(disk, models);
    expect(data.recovered?.damagedGroups).toEqual([]);
    await data.close();
  });

  test.each<[string, (content: Buffer) => Buffer]>([
    ["everything after the store id", (content) => content.fill(1, 28, 8192)],
    ["the file's length", (content) => content.subarray(0, 10_000)],
  ])("of %s marks every log and keeps the file", async (_where, damage) => {
    const { disk, models } = await crashed();
    disk.damage("/data/journal-0", damage);
    const content = disk.contentOf("/data/journal-0");
    await using data = await openOn(disk, ROOMY);
    expect(data.recovered?.damagedGroups).toEqual(models.map((_, i) => i + 1));
    expect(data.recovered?.brokenFiles).toEqual(["/data/journal-0.1.broken"]);
    expect(disk.contentOf("/data/journal-0.1.broken").equals(content)).toBe(true);
  });

  test("in one entry keeps a copy of the frames, and at most four such copies", async () => {
    const { disk } = await crashed();
    disk.damage("/data/journal-0", damageGroup4);
    const content = disk.contentOf("/data/journal-0");
    for (const number of [8, 9, 10, 11]) {
      disk.plant(`/data/journal-0.${number}.broken`, Buffer.alloc(1));
    }
    await using data = await openOn(disk, ROOMY);
    expect(data.recovered?.brokenFiles).toEqual(["/data/journal-0.12.broken"]);
    const copy = disk.contentOf("/data/journal-0.12.broken");
    expect(copy.length).toBeLessThan(content.length);
    expect(Buffer.concat([copy], content.length).equals(content)).toBe(true);
    const numbers = disk
      .paths()
      .flatMap((path) => /^\/data\/journal-0\.(\d+)/.exec(path)?.[1] ?? []);
    expect(numbers).toEqual(["10", "11", "12", "9"]);
  });

  test.each([
    ["in both files", ["journal-0", "journal-1"]],
    ["in one file", ["journal-0"]],
  ])(
    "that leaves zeros %s marks every log that may lack entries, until it is known to be complete",
    async (_where, names) => {
      const { disk, models } = await crashed();
      for (const name of names) {
        disk.damage(`/data/${name}`, (content) => void content.fill(0));
      }
      const all = models.map((_, i) => i + 1);
      for (let round = 0; round < 3; round++) {
        const data = await openOn(disk, ROOMY);
        expect(data.recovered?.damagedGroups ?? all).toEqual(all);
        const log = data.log(4, SMALL);
        const { lastIndex } = await log.open();
        expect(lastIndex).toBeLessThan(models[3]?.acked.records.length ?? 0);
        if (round < 2) {
          expect(log.lostEnd).toMatchObject({ file: "/data/journal-0" });
        } else {
          expect(log.lostEnd).toBeNull();
        }
        if (round === 1) {
          await log.confirmEnd();
        }
        await data.close();
      }
    },
  );

  test("is not reported for a zeroed file that an earlier version never used", async () => {
    const { disk, models } = await crashed(EVERYTHING_SURVIVES);
    await (await reopened(disk, models)).data.close();
    disk.plant("/data/journal-0", Buffer.alloc(1 << 20));
    const { data, members } = await reopened(disk, models);
    expect(data.recovered?.damagedGroups).toEqual([]);
    expect((members[0] as Member & { log: FileLog }).log.lostEnd).toBeNull();
    await data.close();
  });

  test("in both headers of a frame rejects the directory and changes nothing", async () => {
    const { disk } = await crashed();
    disk.damage("/data/journal-0", (content) => {
      content.fill(0, 4096, 4096 + 100);
      // The frame ends at the marker of the next one.
      const next = content.indexOf(content.subarray(0, 0), 8192);
      content.fill(0, Math.max(next, 8192) - 16, Math.max(next, 8192));
    });
    const before = disk.paths().map((path) => path);
    await expect(openOn(disk, ROOMY)).rejects.toMatchObject({
      code: "DT_LOG_CORRUPT",
      fault: { file: "/data/journal-0", offset: 4096 },
    });
    expect(disk.paths()).toEqual(before);
    expect(disk.openFiles).toBe(0);
  });
});
