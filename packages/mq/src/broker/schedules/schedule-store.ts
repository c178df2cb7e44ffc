import { hash } from "node:crypto";
import type { OpenNode } from "@dt/cluster";
import { TOPICS } from "@dt/cluster/internal";
import { ByteWriter } from "@dt/codec";
import { tryParseJson } from "@dt/codec/internal";
import { type KvResult } from "@dt/kv";
import {
  valueAt,
  DIRECTORY_KINDS,
  encodeCas,
  encodeDelete,
  EntryKind,
  valuesIn,
} from "@dt/kv/internal";
import * as z from "zod";
import { MISSED_POLICIES } from "../../command/schedules.ts";

/** The parent key of the schedules in the cluster metadata. */
const SCHEDULES = "schedules";

const TEXT = z.string().min(1).max(249);
const BYTES = z.base64().nullable();
const SPAN = z.tuple([z.number(), z.number()]).readonly().nullable();

/** The part of a schedule that a client sets. */
export const DEFINITION = z.object({
  topic: TEXT,
  name: TEXT,
  cron: TEXT,
  timeZone: TEXT,
  missed: z.enum(MISSED_POLICIES),
  overlap: z.literal("skip").optional(),
  message: z.object({
    key: BYTES,
    value: BYTES,
    headers: z.record(z.string(), BYTES),
    partition: z.int().min(0),
  }),
});

const ENTRY = z.looseObject({
  ...DEFINITION.shape,
  isPaused: z.boolean(),
  nextMs: z.number().nullable(),
  lastMs: z.number().nullable(),
  progress: z.object({ afterMs: z.number(), skipped: SPAN, early: SPAN, rewinds: z.int() }),
});

/** A schedule in the cluster metadata, as JSON. Fields that this version does not know are kept. */
export type ScheduleEntry = Readonly<z.output<typeof ENTRY>>;

export interface KnownSchedule {
  readonly entry: ScheduleEntry;
  readonly revision: number;
  /** Its topic was deleted. Another one may have the name by now. */
  readonly isOrphan: boolean;
}

/** The stored schedules in this node's replica of the cluster metadata. Only the leader can change them. */
export class ScheduleStore {
  readonly #node: Pick<OpenNode, "configGroup" | "configState">;
  /** The decoded entries by key. */
  #decoded = new Map<string, { readonly revision: number; readonly entry: ScheduleEntry | null }>();

  constructor(node: Pick<OpenNode, "configGroup" | "configState">) {
    this.#node = node;
  }

  /** Omits entries that this version cannot read. */
  all(): KnownSchedule[] {
    const keys = Array.from(
      valuesIn(this.#node.configState.directory, SCHEDULES),
      ({ key }) => key,
    );
    const all = keys.flatMap((key) => this.#read(key) ?? []);
    if (this.#decoded.size > keys.length) {
      const kept = new Set(keys);
      this.#decoded = new Map([...this.#decoded].filter(([key]) => kept.has(key)));
    }
    return all;
  }

  find(topic: string, name: string): KnownSchedule | null {
    return this.#read(keyOf(topic, name));
  }

  /** Resolves when this node has confirmed its leadership, and has applied every acknowledged change. */
  confirm(): Promise<void> {
    return new Promise((ready, fail) => this.#node.configGroup.read({ ready, fail }));
  }

  /** Resolves with false if the schedule has changed since `revision`. Revision 0 means that it must not exist. */
  async swap(entry: ScheduleEntry, revision: number): Promise<boolean> {
    const out = new ByteWriter();
    const key = keyOf(entry.topic, entry.name);
    encodeCas(out, { key, expected: { revision }, value: JSON.stringify(entry) });
    const result = await this.#propose(EntryKind.cas, out);
    if (typeof result !== "object" || !("isSwapped" in result)) {
      throw new Error(`the cluster metadata rejected the key ${key}`, { cause: result });
    }
    return result.isSwapped;
  }

  async delete({ topic, name }: ScheduleEntry): Promise<void> {
    const out = new ByteWriter();
    encodeDelete(out, { key: keyOf(topic, name), isRecursive: false });
    await this.#propose(EntryKind.delete, out);
  }

  #read(key: string): KnownSchedule | null {
    const { directory } = this.#node.configState;
    const value = valueAt(directory, key);
    if (value === null) {
      return null;
    }
    const revision = value.modRevision;
    if (this.#decoded.get(key)?.revision !== revision) {
      this.#decoded.set(key, { revision, entry: decodeEntry(value.copyValue()) });
    }
    const entry = this.#decoded.get(key)?.entry ?? null;
    const topic = entry && valueAt(directory, `${TOPICS}/${entry.topic}`);
    const isOrphan = (topic?.createRevision ?? Infinity) > value.createRevision;
    return entry && { entry, revision, isOrphan };
  }

  #propose(kind: number, { buf, pos }: ByteWriter): Promise<KvResult> {
    return new Promise((succeed, fail) => {
      this.#node.configGroup.propose(DIRECTORY_KINDS + kind, buf, 0, pos, { succeed, fail });
    });
  }
}

/** A name may contain any characters, and a key may not. */
function keyOf(topic: string, name: string): string {
  return `${SCHEDULES}/${hash("sha256", `${topic}/${name}`, "base64url")}`;
}

function decodeEntry(bytes: Buffer): ScheduleEntry | null {
  // An invalid entry must not stop the other schedules. `set` reports it.
  return ENTRY.safeParse(tryParseJson(bytes)).data ?? null;
}
