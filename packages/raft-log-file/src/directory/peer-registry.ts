import type { StoreStart } from "@dt/raft";
import type { FoundingStore } from "@dt/raft/internal";
import type { FileSystem } from "../fs/file-system.ts";
import { STORE_ID_BYTES } from "../format/log-identity.ts";
import { openClusterFile } from "./cluster-file.ts";
import { START_ID_BYTES } from "./identity-file.ts";
import { MemberFile } from "./member-file.ts";
import type { OwnIdentity } from "./own-identity.ts";

const STORES = { name: "peers", magic: "DTRFTPEE", valueBytes: STORE_ID_BYTES };
const STARTS = { name: "peer-starts", magic: "DTRFTPST", valueBytes: 4 + START_ID_BYTES };

/**
 * Records the store ids and starts of the other members, to detect a directory that was wiped,
 * swapped or restored from an old copy. It also provides those of this directory. Implements
 * `StoreRegistry` from `dt/raft`. Layout in docs/internals/log-format.md.
 */
export class PeerRegistry {
  /** The store id of this directory, as 32 hexadecimal digits. */
  readonly ownStore: string;
  /** @internal */
  readonly founding: FoundingStore;
  readonly #own: OwnIdentity;
  readonly #stores: MemberFile;
  readonly #starts: MemberFile;

  private constructor(
    own: OwnIdentity,
    stores: MemberFile,
    starts: MemberFile,
    founding: FoundingStore,
  ) {
    this.founding = founding;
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
    const founding = await openClusterFile(fileSystem, directory, () => stores.nodeIds.length > 0);
    return new PeerRegistry(own, stores, starts, founding);
  }

  /** The current start of this node, or null if peers must not compare it. */
  get ownStart(): StoreStart | null {
    return this.#own.start;
  }

  /** The other nodes that this node has ever been connected to. */
  get knownNodes(): number[] {
    return this.#stores.nodeIds;
  }

  /** Returns the recorded store id of a member, or null. */
  knownStore(nodeId: number): string | null {
    return this.#stores.get(nodeId);
  }

  /** Records the store id of a member. It is persisted in the background. */
  remember(nodeId: number, store: string): void {
    this.#stores.set(nodeId, store);
  }

  /** Returns the last recorded start of a member, or null. */
  knownStart(nodeId: number): StoreStart | null {
    const value = this.#starts.get(nodeId);
    return value === null
      ? null
      : { number: Number.parseInt(value.slice(0, 8), 16), ids: [value.slice(8)] };
  }

  /** Records the start of a member. It is persisted in the background. */
  rememberStart(nodeId: number, { number, ids }: StoreStart): void {
    this.#starts.set(nodeId, `${number.toString(16).padStart(8, "0")}${ids[0]}`);
  }

  /** The highest feature level that a group in this directory has reached. */
  get level(): number {
    return this.#own.current.level;
  }

  /** Durably records a feature level. Versions without feature levels reject the directory from then on. */
  async raiseLevel(level: number): Promise<void> {
    if (level > this.level) {
      await this.#own.change((identity) => ({
        ...identity,
        level: Math.max(identity.level, level),
      }));
    }
  }

  /** The history id of this directory as 32 hexadecimal digits, or null if no backup was restored. */
  get ownHistory(): string | null {
    return this.#own.current.historyId?.toString("hex") ?? null;
  }

  /** Starts adopting a member's history id. Returns false if this directory has its own history. */
  takeHistory(history: string): boolean {
    return this.#own.takeHistory(history);
  }

  /** Resolves when no write is in flight. */
  async close(): Promise<void> {
    await this.#stores.close();
    await this.#starts.close();
  }
}
