import { WatchScope } from "../command/watch/watch-request.ts";
import { ROOT_KEY } from "../store/byte-key.ts";
import type { Node } from "../store/node.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import { scan, Scope } from "../store/query/selection.ts";
import type { Tree } from "../store/tree.ts";
import { Slice, type Job } from "../store/work.ts";
import type { MessageWriter } from "./message-writer.ts";
import type { Watch } from "./watch.ts";

/** Reads the initial state of a watch while the tree keeps changing. Must be closed. */
export class StateReading {
  readonly watch: Watch;
  readonly #tree: PinnedTree;
  readonly #slice = new Slice(0);
  #job: Job<void> | null = null;

  constructor(watch: Watch, tree: Tree) {
    this.watch = watch;
    this.#tree = tree.pin();
  }

  get revision(): number {
    return this.#tree.revision;
  }

  /**
   * Adds nodes until the message has `maxBytes` or about `maxNodes` were examined. Returns whether more remain. Every
   * call must pass the same message and size.
   */
  write(message: MessageWriter, maxBytes: number, maxNodes: number): boolean {
    this.#slice.left = maxNodes;
    this.#job ??= this.#read(message, maxBytes);
    return this.#job.next().done !== true;
  }

  close(): void {
    this.#tree.close();
  }

  *#read(message: MessageWriter, maxBytes: number): Job<void> {
    const { id, key, scope } = this.watch;
    const add = (node: Node): boolean => {
      message.state(id, node);
      if (message.bytes >= maxBytes) {
        this.#slice.left = 0;
      }
      return true;
    };
    const first = scope === WatchScope.prefix || key === ROOT_KEY ? null : this.#tree.find(key);
    if (first !== null) {
      add(first);
    }
    if (scope !== WatchScope.key) {
      const selection = {
        scope: scope === WatchScope.prefix ? Scope.prefix : Scope.below,
        key,
        end: ROOT_KEY,
      };
      yield* scan(this.#tree, selection, null, false, this.#slice, add);
    }
  }
}
