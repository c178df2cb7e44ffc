import type { CrashChoices } from "./crash-choices.ts";
import type { DiskInode } from "./disk-inode.ts";

export type DiskNode = DiskInode | DiskDirectory;
type Names = Map<string, DiskNode>;

/** A simulated directory with its visible and its durable entries. */
export class DiskDirectory {
  readonly #names: Names;
  readonly #durable: Names;
  #changes: ((names: Names) => void)[] = [];

  constructor(names: Names = new Map()) {
    this.#names = names;
    this.#durable = new Map(names);
  }

  get names(): ReadonlyMap<string, DiskNode> {
    return this.#names;
  }

  /** The entries at the last `sync`. */
  get durableNames(): ReadonlyMap<string, DiskNode> {
    return this.#durable;
  }

  /** Changes entries. The change is not durable until the next `sync`. */
  change(apply: (names: Names) => void): void {
    apply(this.#names);
    this.#changes.push(apply);
  }

  /** Changes entries durably, even if earlier changes are not durable. */
  force(apply: (names: Names) => void): void {
    apply(this.#names);
    apply(this.#durable);
  }

  sync(): void {
    for (const apply of this.#changes) {
      apply(this.#durable);
    }
    this.#changes = [];
  }

  /** Returns a deep copy of the directory after a power loss. */
  afterCrash(choices: CrashChoices): DiskDirectory {
    const names = new Map(this.#durable);
    if (this.#changes.length > 0) {
      for (const apply of this.#changes.slice(0, choices.names(this.#changes.length))) {
        apply(names);
      }
    }
    return copyOf(names, (node) => node.afterCrash(choices));
  }

  /** Returns a deep copy in which all entries are durable. */
  clone(): DiskDirectory {
    return copyOf(this.#names, (node) => node.clone());
  }
}

/** Two names for one file still share it in the copy. */
function copyOf(names: Names, copy: (node: DiskNode) => DiskNode): DiskDirectory {
  const copies = new Map<DiskNode, DiskNode>();
  const copied: Names = new Map();
  for (const [name, node] of names) {
    const made = copies.get(node) ?? copy(node);
    copies.set(node, made);
    copied.set(name, made);
  }
  return new DiskDirectory(copied);
}
