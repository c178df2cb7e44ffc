// Writes bundles in the format of release a21dfb20; see docs/internals/log-format.md.
import { crc32 } from "@dt/codec";
import type { EntryBatch } from "@dt/raft";
import type { DataDirectory } from "../src/directory/data-directory.ts";
import { readStatus } from "../src/directory/status-file.ts";
import { FileLog } from "../src/file-log.ts";
import type { FaultyDisk } from "../src/testing/index.ts";
import { EntryMaker, store } from "./entry-maker.ts";

export function itemOf(groupId: number, { bytes, prevChain }: EntryBatch, incarnation = 1): Buffer {
  const head = Buffer.alloc(28);
  head.writeUInt32BE(groupId, 0);
  head.writeUInt32BE(bytes.length, 4);
  head.writeUInt32BE(prevChain, 8);
  head.writeBigUInt64BE(BigInt(incarnation), 12);
  return Buffer.concat([head, bytes]);
}

/** The content of a group's `bundled` file. */
export function bundledFileOf(items: readonly Buffer[]): Buffer {
  const content = Buffer.concat([...items, Buffer.alloc(4)]);
  content.writeUInt32BE(crc32(content, 0, content.length - 4), content.length - 4);
  return content;
}

/** Creates the bundle log in a directory whose group 1 is open. The returned function stores one bundle. */
export async function openBundles(
  disk: FaultyDisk,
  { path, identity: { storeId } }: DataDirectory,
  segmentBytes: number = 8 << 20,
): Promise<(items: readonly Buffer[]) => Promise<void>> {
  const location = { directory: `${path}/bundles`, groupId: 0, storeId };
  const log = new FileLog(location, { segmentBytes }, disk);
  await log.open();
  const { journalLife: id } = (await readStatus(disk, `${path}/1/status`)).status;
  disk.plant(`${path}/bundles-life`, Buffer.from(`${JSON.stringify({ id, files: 1 })}\n`));
  const maker = new EntryMaker();
  return (items) => {
    const hardState = maker.lastIndex === 0 ? { term: 1, vote: 0, commitIndex: 0 } : null;
    return store(log, maker.write(maker.entries(1, [Buffer.concat(items)]), 0, hardState));
  };
}
