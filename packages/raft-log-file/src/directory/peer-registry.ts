import type { StoreStart } from "@dt/raft";
import type { FileSystem } from "../fs/file-system.ts";
import { STORE_ID_BYTES } from "../format/log-identity.ts";
import { START_ID_BYTES } from "./identity-file.ts";
import { MemberFile } from "./member-file.ts";
import type { OwnIdentity } from "./own-identity.ts";

const STORES = { name: "peers", magic: "DTRFTPEE", valueBytes: STORE_ID_BYTES };
const STARTS = { name: "peer-starts", magic: "DTRFTPST", valueBytes: 4 + START_ID_BYTES };

/**
 * What other members came with, so that one whose directory was wiped, swapped or put back from an old copy is
 * noticed, and what this directory says of itself. A `StoreRegistry` of `@dt/raft`. Layout in docs/internals/log-format.md.
 */
export class PeerRegistry {
  /** Of the directory that the book is in: 32 hexadecimal digits. */
  readonly ownStore: string;
  readonly #own: OwnIdentity;
  readonly #stores: MemberFile;
  readonly #starts: MemberFile;

  private constructor(own: OwnIdentity, stores: MemberFile, starts: MemberFile) {
    this.ownStore = own.current.storeId.toString("hex");
    this.#own = own;
    this.#stores = stores;
    this.#starts = starts;
  }

  /** Throws DT_LOG_CORRUPT, DT_LOG_FORMAT and DT_LOG_IO. */
  static async open(
    fileSystem: FileSystem,
    directory: string,
    own: OwnIdentity,
  ): Promise<PeerRegistry> {
    const stores = await MemberFile.open(fileSystem, directory, STORES);
    const starts = await MemberFile.open(fileSystem, directory, STARTS);
    return new PeerRegistry(own, stores, starts);
  }

  /** This start of the node; null where the others may not compare it. */
  get ownStart(): StoreStart | null {
    return this.#own.start;
  }

  /** The other nodes that this one has ever been connected to. */
  get knownNodes(): number[] {
    return this.#stores.nodeIds;
  }

  knownStore(nodeId: number): string | null {
    return this.#stores.get(nodeId);
  }

  remember(nodeId: number, store: string): void {
    this.#stores.set(nodeId, store);
  }

  knownStart(nodeId: number): StoreStart | null {
    const value = this.#starts.get(nodeId);
    return value === null
      ? null
      : { number: Number.parseInt(value.slice(0, 8), 16), ids: [value.slice(8)] };
  }

  rememberStart(nodeId: number, { number, ids }: StoreStart): void {
    this.#starts.set(nodeId, `${number.toString(16).padStart(8, "0")}${ids[0]}`);
  }

  /** The highest level that a group of this directory has reached. */
  get level(): number {
    return this.#own.current.level;
  }

  /** Notes that a group reaches a level, durably: software that knows none refuses the directory from then on. */
  async raiseLevel(level: number): Promise<void> {
    if (level > this.level) {
      await this.#own.change((identity) => ({
        ...identity,
        level: Math.max(identity.level, level),
      }));
    }
  }

  /** The history that this directory belongs to: 32 hexadecimal digits; null before a backup was restored. */
  get ownHistory(): string | null {
    return this.#own.current.historyId?.toString("hex") ?? null;
  }

  /** Begins to take over the history of a member, and says false when this directory has one of its own. */
  takeHistory(history: string): boolean {
    return this.#own.takeHistory(history);
  }

  /** Resolves when nothing is in flight. */
  async close(): Promise<void> {
    await this.#stores.close();
    await this.#starts.close();
  }
}
