// Hot path: `revision`, per request.
import type { KvStateMachine } from "@dt/kv";
import { valuesIn, type LocalValue } from "@dt/kv/internal";
import type { AclValue } from "../gen/groups.ts";

/** The ACL of another node's replica. */
export interface AclCopy {
  /** That replica's revision of the cluster metadata. */
  readonly revision: number;
  readonly digest: string;
  readonly values: readonly AclValue[];
  /** The copy has every change that was committed before this time, in performance.now() time. */
  readonly completeMs: number;
}

/** A copy this old no longer proves that a replica which is applying entries is behind. A recovery may have lowered the revision. */
const TRUST_MS = 5000;

/** The keys of the ACL. They come from this node's replica of the cluster metadata, or from a copy while that replica is behind. */
export class AclSource {
  readonly #tree: KvStateMachine["directory"];
  readonly #onChange: () => void;
  #copy: AclCopy | null = null;
  /** The replica's revision when the copy arrived. */
  #baseRevision = 0;

  /** `onChange` runs when a copy brings other permissions. */
  constructor(tree: KvStateMachine["directory"], onChange: () => void) {
    this.#tree = tree;
    this.#onChange = onChange;
  }

  /** The copy in effect, or null. */
  get copy(): AclCopy | null {
    const copy = this.#copy;
    const { revision } = this.#tree;
    if (
      copy !== null &&
      revision !== this.#baseRevision &&
      (revision >= copy.revision || performance.now() - copy.completeMs > TRUST_MS)
    ) {
      this.#copy = null;
    }
    return this.#copy;
  }

  get revision(): number {
    return (this.copy ?? this.#tree).revision;
  }

  /** Ignores a copy that is older than the permissions in effect. */
  adopt(copy: AclCopy): void {
    const before = this.copy;
    if (copy.revision >= this.revision) {
      this.#copy = copy;
      this.#baseRevision = this.#tree.revision;
      if (copy.digest !== before?.digest) {
        this.#onChange();
      }
    }
  }

  /** The values directly in a directory, as of the last read of `revision`. */
  valuesIn(directory: string): Iterable<LocalValue> {
    return (
      this.#copy?.values
        .filter((each) => each.directory === directory)
        .map(({ key, modRevision, value }) => ({
          key,
          modRevision,
          copyValue: () => Buffer.from(value),
        })) ?? valuesIn(this.#tree, directory)
    );
  }
}
