import { join } from "node:path";
import { tryParseJson } from "@dt/codec/internal";
import type { Configuration, Logger, Member } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { readText, writeText } from "@dt/raft-log-file/internal";
import * as z from "zod";

const NAME = "members.json";
export const MEMBERS: z.ZodType<Member[]> = z.array(
  z.object({ nodeId: z.int(), host: z.string(), port: z.int() }),
);

/** Members from the node's options, which were stored before its log had a membership change. */
const INITIAL = z.array(z.object({ isInitial: z.literal(true) }));

/** Null if no cluster node of this version has run on the directory, and empty if the file is corrupt. */
export async function readStoredMembers(data: DataDirectory): Promise<readonly Member[] | null> {
  const text = await readText(data.fileSystem, join(data.path, NAME));
  return text === null ? null : (MEMBERS.safeParse(tryParseJson(Buffer.from(text))).data ?? []);
}

/** The members that the node was last started with. Empty once they have changed, and for data before 0.6.0. */
export async function readInitialMembers(data: DataDirectory): Promise<readonly Member[]> {
  const stored = tryParseJson((await readText(data.fileSystem, join(data.path, NAME))) ?? "");
  return (INITIAL.safeParse(stored).success && MEMBERS.safeParse(stored).data) || [];
}

/**
 * A copy of the cluster's nodes outside the log of the config group. A node that cannot open that log asks them for a
 * rebuild. The file is only a hint, so its errors are logged and stop nothing.
 */
export class StoredMembers {
  /** Resolves when the writes so far have ended. */
  written: Promise<void> = Promise.resolve();
  readonly #directory: DataDirectory;
  readonly #logger: Logger;
  #text: string | null = null;
  #isInitial = true;

  constructor(directory: DataDirectory, logger: Logger) {
    this.#directory = directory;
    this.#logger = logger;
  }

  /** Empty at the first start. */
  async read(): Promise<readonly Member[]> {
    const { fileSystem, path } = this.#directory;
    try {
      this.#text = await readText(fileSystem, join(path, NAME));
      const stored: unknown = JSON.parse(this.#text ?? "[]");
      this.#isInitial = INITIAL.safeParse(stored).success;
      return MEMBERS.parse(stored);
    } catch (err) {
      this.#logger.warn({ err }, `cannot read ${NAME}`);
      return [];
    }
  }

  store({ index, members }: Configuration): void {
    const { fileSystem, path } = this.#directory;
    const isInitial = index === 0;
    const text = JSON.stringify(members.map((each) => ({ ...each, isInitial })));
    // The initial members never replace later ones, which a node needs during a rebuild.
    if ((!isInitial || this.#isInitial) && text !== this.#text) {
      this.#text = text;
      this.#isInitial = isInitial;
      this.written = this.written
        .then(() => writeText(fileSystem, join(path, NAME), text))
        .catch((err: unknown) => this.#logger.warn({ err }, `cannot write ${NAME}`));
    }
  }
}
