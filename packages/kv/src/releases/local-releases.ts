import { keyText, toByteKey } from "../store/byte-key.ts";
import { DirectoryNode, ValueNode } from "../store/node.ts";
import type { Tree } from "../store/tree.ts";
import { RELEASES_ROOT } from "./records/release-keys.ts";

const RECORDS = /\/(?:history|instances|releases)$/u;
const RUNNING = '"state":"running"';
const FAILED = '"state":"failed"';

/** A namespace with a release, as a replica has it. */
export interface LocalNamespace {
  readonly namespace: string;
  readonly isRolling: boolean;
  /** The last change is the rollback of a failed rollout. */
  readonly hasFailed: boolean;
  readonly hasInstances: boolean;
}

/** Finds the namespaces in a replica's tree, without a request and without decoding their records. */
export function* localNamespaces(tree: Tree): Generator<LocalNamespace, void> {
  const waiting = [tree.find(toByteKey(RELEASES_ROOT))];
  for (const directory of waiting) {
    if (!(directory instanceof DirectoryNode)) {
      continue;
    }
    const root = keyText(directory.key);
    const namespace = root.slice(RELEASES_ROOT.length + 1);
    const current = namespace === "" ? null : tree.find(toByteKey(`${root}/current`));
    if (current instanceof ValueNode) {
      const instances = tree.find(toByteKey(`${root}/instances`));
      const change = current.copyValue();
      yield {
        namespace,
        isRolling: change.includes(RUNNING),
        hasFailed: change.includes(FAILED),
        hasInstances:
          instances instanceof DirectoryNode && tree.walk(instances, null).next() !== null,
      };
    }
    const walk = tree.walk(directory, null);
    for (let child = walk.next(); child !== null; child = walk.next()) {
      if (child instanceof DirectoryNode && (namespace === "" || !RECORDS.test(child.key))) {
        waiting.push(child);
      }
    }
  }
}
