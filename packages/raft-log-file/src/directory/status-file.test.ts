import { describe, expect, test } from "vitest";
import { FaultyDisk } from "../testing/index.ts";
import { NOTHING_SURVIVES } from "../testing/crash-choices.ts";
import { INITIAL_STATUS, type Status } from "../format/status-slot.ts";
import { StatusFile } from "./status-file.ts";

const IDENTITY = { groupId: 4, storeId: Buffer.alloc(16, 4) };

function statusOf(term: number): Status {
  const hardState = { term, vote: term % 7, commitIndex: term * 2 };
  const mark = { markIndex: term, markChain: term * 3 };
  return { ...INITIAL_STATUS, hardState, ...mark };
}

function write(file: StatusFile, status: Status): Promise<void> {
  return new Promise((resolve, reject) => {
    file.update(
      () => status,
      (error) => {
        if (error === null) {
          resolve();
        } else {
          reject(error);
        }
      },
    );
  });
}

async function newFile(): Promise<{ disk: FaultyDisk; file: StatusFile }> {
  const disk = new FaultyDisk();
  const file = await StatusFile.create(disk, "/status", IDENTITY);
  await disk.syncDirectory("/");
  return { disk, file };
}

async function reopen(disk: FaultyDisk): Promise<Status> {
  const file = await StatusFile.open(disk, "/status", IDENTITY);
  await file.close();
  return file.status;
}

describe("a status change", () => {
  test("D19 leaves the old or the new status after a power failure at any step and byte", async () => {
    const old = statusOf(5);
    const next = statusOf(6);
    const seen = new Set<number>();
    for (let step = 0; step < 4; step++) {
      for (let bytes = 0; bytes <= 96; bytes++) {
        const { disk, file } = await newFile();
        await write(file, old);
        let number = 0;
        disk.fault = () => (number++ === step ? { powerCutAfterBytes: bytes } : null);
        await Promise.race([write(file, next), disk.whenOff]);
        const survivors = [NOTHING_SURVIVES, { sectors: () => true, names: (n: number) => n }];
        for (const choices of survivors) {
          const found = await reopen(disk.crash(choices));
          expect([old, next]).toContainEqual(found);
          seen.add(found.hardState.term);
        }
      }
    }
    expect(seen).toEqual(new Set([5, 6]));
  });

  test("D19 survives once acknowledged, even if either slot is corrupted later", async () => {
    for (const term of [6, 7]) {
      const { disk, file } = await newFile();
      for (let earlier = 1; earlier <= term; earlier++) {
        await write(file, statusOf(earlier));
      }
      const crashed = disk.crash(NOTHING_SURVIVES);
      expect(await reopen(crashed)).toEqual(statusOf(term));
      for (const slot of [0, 4096]) {
        const copy = crashed.clone();
        copy.damage("/status", (bytes) => {
          bytes.fill(0xee, slot, slot + 512);
        });
        expect(await reopen(copy)).toEqual(statusOf(term));
      }
    }
  });

  test("is reported after both slots are synced, and concurrent changes share an open file", async () => {
    const { disk, file } = await newFile();
    const from = disk.operations.length;
    await Promise.all([write(file, statusOf(2)), write(file, statusOf(3))]);
    await file.close();
    const both = ["write", "sync", "write", "sync"];
    expect(disk.operations.slice(from).map((operation) => operation.kind)).toEqual([
      "open",
      ...both,
      ...both,
      "close",
    ]);
  });
});
