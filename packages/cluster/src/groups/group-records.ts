import { join } from "node:path";
import type { DataDirectory, FileSystem } from "@dt/raft-log-file";
import {
  backgroundOf,
  readText,
  removeIfThere,
  removeTree,
  writeText,
} from "@dt/raft-log-file/internal";
import * as z from "zod";
import { checkStoredEntry } from "../metadata/group-entry.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { GroupRecord } from "./next-step.ts";

/** Stored next to the log and the snapshots of the group. */
const NAME = "group.json";
/** The suffix of a group's directory while it is being deleted. */
const PURGED = ".purged";

const RECORD = z.object({
  entry: z.unknown(),
  revision: z.int().min(0),
  phase: z.enum(["here", "left", "removing"]),
  files: z.enum(["deleting", "deleted", "abandoned"]).optional(),
  hasStore: z.boolean().optional(),
  began: z.array(z.object({ nodeId: z.int(), host: z.string(), port: z.int() })),
});

/** The number of records read in parallel. A data directory may have many thousands. */
const WIDTH = 32;

/**
 * Stores a record for each group that has data on this node, so that the node can restart its groups
 * without the cluster metadata. A record is written before the data and removed after it.
 */
export class GroupRecords {
  /** The groups of which `read` found only the term and vote, or an interrupted `purge`. */
  readonly remains: Set<number> = new Set();
  readonly #data: DataDirectory;
  readonly #fileSystem: FileSystem;

  constructor(data: DataDirectory, fileSystem: FileSystem) {
    this.#data = data;
    this.#fileSystem = backgroundOf(fileSystem);
  }

  /**
   * Reads all groups except the config group. Data whose record is missing or corrupt gets a record without an entry.
   */
  async read(): Promise<Map<number, GroupRecord>> {
    const names = await this.#fileSystem.list(this.#data.path);
    const ids = names.filter((name) => /^[1-9]\d{0,9}$/u.test(name)).map(Number);
    const others = ids.filter((id) => id !== CONFIG_GROUP_ID);
    const records = new Map<number, GroupRecord>();
    for (let at = 0; at < others.length; at += WIDTH) {
      const some = others.slice(at, at + WIDTH);
      const found = await Promise.all(some.map((id) => this.readOne(id)));
      found.forEach((record, i) => {
        if (record !== null) {
          records.set(some[i] as number, record);
        }
      });
    }
    // A removed group leaves a directory with its term and vote, so a directory alone does not imply data.
    if (records.size < others.length) {
      const stored = await this.#data.groups();
      for (const id of stored.filter((each) => each !== CONFIG_GROUP_ID && !records.has(each))) {
        records.set(id, { entry: null, revision: 0, phase: "here", began: [] });
      }
    }
    others.filter((id) => !records.has(id)).forEach((id) => this.remains.add(id));
    names
      .filter((name) => name.endsWith(PURGED))
      .forEach((name) => this.remains.add(Number.parseInt(name, 10)));
    return records;
  }

  async write(groupId: number, record: GroupRecord): Promise<void> {
    await this.#fileSystem.makeDirectory(join(this.#data.path, String(groupId)));
    await this.#fileSystem.syncDirectory(this.#data.path);
    await writeText(this.#fileSystem, this.#file(groupId), `${JSON.stringify(record)}\n`);
  }

  async remove(groupId: number): Promise<void> {
    await removeIfThere(this.#fileSystem, this.#file(groupId));
    await this.#fileSystem.syncDirectory(join(this.#data.path, String(groupId)));
  }

  /** Like `remove`, but also deletes the term and vote. The rename keeps a crash from leaving a part of them. */
  async purge(groupId: number): Promise<void> {
    const path = join(this.#data.path, String(groupId));
    await removeTree(this.#fileSystem, path + PURGED);
    await this.#fileSystem.rename(path, path + PURGED);
    await this.#fileSystem.syncDirectory(this.#data.path);
    await removeTree(this.#fileSystem, path + PURGED);
  }

  async readOne(groupId: number): Promise<GroupRecord | null> {
    const text = await readText(this.#fileSystem, this.#file(groupId));
    return text === null ? null : parse(groupId, text);
  }

  #file(groupId: number): string {
    return join(this.#data.path, String(groupId), NAME);
  }
}

/** Null for an invalid record. */
function parse(groupId: number, text: string): GroupRecord | null {
  try {
    const { entry, ...record } = RECORD.parse(JSON.parse(text));
    return { ...record, entry: checkStoredEntry(groupId, entry) };
  } catch {
    return null;
  }
}
