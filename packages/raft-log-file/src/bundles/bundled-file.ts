import { join } from "node:path";
import { crc32 } from "@dt/codec";
import { type EntryBatch, ItemCursor } from "@dt/raft";
import { readSmallFile, removeIfThere, writeSmallFile } from "../file-io.ts";
import type { FileSystem } from "../file-system.ts";

/** In a group's directory: its items of the bundles that a crash has left, oldest first, and the crc-32 of them all. */
const NAME = "bundled";
const CRC_BYTES = 4;

export interface Bundled {
  readonly file: string;
  /** Null when the file is damaged. */
  readonly batches: readonly EntryBatch[] | null;
}

/** Durably. */
export async function writeBundled(
  fileSystem: FileSystem,
  groupDirectory: string,
  items: readonly Buffer[],
): Promise<void> {
  const content = Buffer.concat([...items, Buffer.alloc(CRC_BYTES)]);
  const end = content.length - CRC_BYTES;
  content.writeUInt32BE(crc32(content, 0, end), end);
  await writeSmallFile(fileSystem, groupDirectory, NAME, content);
}

/** Null for a group without the file. */
export async function readBundled(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<Bundled | null> {
  const path = join(groupDirectory, NAME);
  const content = await readSmallFile(fileSystem, path);
  return content === null ? null : { file: path, batches: batchesOf(content) };
}

/** Durably. */
export async function removeBundled(fileSystem: FileSystem, groupDirectory: string): Promise<void> {
  await removeIfThere(fileSystem, join(groupDirectory, NAME));
  await fileSystem.syncDirectory(groupDirectory);
}

function batchesOf(content: Buffer): EntryBatch[] | null {
  const end = content.length - CRC_BYTES;
  if (end < 0 || crc32(content, 0, end) !== content.readUInt32BE(end)) {
    return null;
  }
  const batches: EntryBatch[] = [];
  const items = new ItemCursor(content, 0, end);
  while (items.next()) {
    batches.push(items.batch());
  }
  return items.isAtEnd ? batches : null;
}
