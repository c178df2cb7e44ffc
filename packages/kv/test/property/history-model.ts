import { DirectoryNode, ValueNode, type Node } from "../../src/store/node.ts";
import { readLease } from "../../src/store/record.ts";
import type { MapModel, ModelNode } from "./map-model.ts";

/** One change as the history must report it. `null` means absent. */
export interface ModelChange {
  readonly revision: number;
  readonly key: string;
  readonly before: ModelNode | null;
  readonly after: ModelNode | null;
}

/** Keeps a full copy of every state. */
export class HistoryModel {
  readonly #states: ReadonlyMap<string, ModelNode>[] = [new Map()];

  /** Records the state of `model` at its current revision. */
  note(model: MapModel): void {
    this.#states[model.revision] = new Map(model.nodes);
  }

  at(revision: number): ReadonlyMap<string, ModelNode> {
    const state = this.#states[revision];
    if (state === undefined) {
      throw new Error(`no state was noted for revision ${revision}`);
    }
    return state;
  }

  /** What `revision` changed, by key. */
  changes(revision: number): Map<string, ModelChange> {
    const [earlier, later] = [this.at(revision - 1), this.at(revision)];
    const changes = new Map<string, ModelChange>();
    for (const key of new Set([...earlier.keys(), ...later.keys()])) {
      const before = earlier.get(key) ?? null;
      const after = later.get(key) ?? null;
      if (before !== after) {
        changes.set(key, { revision, key, before, after });
      }
    }
    return changes;
  }
}

export function describeNode(node: Node): ModelNode {
  const { createRevision, modRevision, version, createdMs, updatedMs } = node;
  const value = node instanceof ValueNode ? node.copyValue().toString() : null;
  const lease = readLease(node.recordBuf, node.recordStart);
  const plain = { value, createRevision, modRevision, version, createdMs, updatedMs };
  return lease === null ? plain : { ...plain, lease };
}

/** Describes the record in buf[start, end). */
export function describeRecord(
  isDirectory: boolean,
  buf: Buffer,
  start: number,
  end: number,
): ModelNode | null {
  if (end === 0) {
    return null;
  }
  const node = isDirectory ? new DirectoryNode("" as never) : new ValueNode("" as never);
  node.recordBuf = buf;
  node.recordStart = start;
  node.recordEnd = end;
  return describeNode(node);
}
