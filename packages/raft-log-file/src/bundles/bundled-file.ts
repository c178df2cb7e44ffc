import { join } from "node:path";
import { crc32 } from "@dt/codec";
import { readSmallFile, removeIfThere } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { keepBrokenFile } from "../recover/broken-file.ts";
import { markDamage } from "../journal/damage-mark.ts";
import { BundledEntries } from "./bundled-entries.ts";
import { importEntries } from "./import-entries.ts";

/** Release a21dfb20 moved a group's bundle items to this file after a crash, until it opened the group's log. */
const NAME = "bundled";
const CRC_BYTES = 4;

/** Returns the content of the group's `bundled` file, or null if it has none. */
export function readBundled(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<Buffer | null> {
  return readSmallFile(fileSystem, join(groupDirectory, NAME));
}

/** The removal is durable. */
export async function removeBundled(fileSystem: FileSystem, groupDirectory: string): Promise<void> {
  await removeIfThere(fileSystem, join(groupDirectory, NAME));
  await fileSystem.syncDirectory(groupDirectory);
}

/** Moves the entries of a `bundled` file, if there is one, into the group's closed log. Rejects as `FileLog.open` does. */
export async function importBundledFile(
  fileSystem: FileSystem,
  groupDirectory: string,
  identity: LogIdentity,
): Promise<void> {
  const content = await readBundled(fileSystem, groupDirectory);
  if (content === null) {
    return;
  }
  const { groupId } = identity;
  const entries = new BundledEntries(new Set([groupId]));
  const end = Math.max(0, content.length - CRC_BYTES);
  const isIntact = end > 0 && crc32(content, 0, end) === content.readUInt32BE(end);
  entries.addBundle(join(groupDirectory, NAME), content, 0, end, isIntact);
  await importEntries(fileSystem, groupDirectory, identity, entries.runs.get(groupId) ?? []);
  const lost = entries.lostEndOf(groupId);
  if (lost !== null) {
    await markDamage(fileSystem, groupDirectory, { ...lost, index: 0, isEndLost: true });
  }
  if (entries.hasUnreadable) {
    await keepBrokenFile(fileSystem, groupDirectory, NAME);
  } else {
    await removeBundled(fileSystem, groupDirectory);
  }
}
