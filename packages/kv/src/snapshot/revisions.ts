import { readUint64, writeUint64 } from "@dt/codec/internal";
import { NEW_HISTORY_LEVEL } from "@dt/raft/internal";
import { DIRECTORY_LEVEL } from "../command/numbers.ts";
import { KvError } from "../errors.ts";
import { FLAT_KEYS } from "../store/key-rules.ts";
import { readCreateRevision, RECORD_HEAD_BYTES } from "../store/record.ts";
import { MAX_NODES, Tree } from "../store/tree.ts";
import { END_BYTES, HEADER_BYTES, NODE_HEADER_BYTES, SnapshotNodeKind } from "./format.ts";
import { TreeRestore } from "./tree-restore.ts";

const REVISION_AT = 8;
const MOD_REVISION_AT = 8;
const RECORD_LENGTH_AT = 3;

/** A summary of a tree snapshot. */
export interface TreeSurvey {
  /** The revision of the last write. */
  readonly revision: number;
  /** The highest and lowest revisions, including the cluster metadata. An empty tree contributes its own revision. */
  readonly highestRevision: number;
  readonly lowestRevision: number;
  /** The number of values and directories. */
  readonly nodes: number;
  /** The cluster metadata (see `valuesIn`). Empty if the group has none. */
  readonly directory: Tree;
}

/** Returns a replacement for a value of the cluster metadata, or null to keep it. */
export type EditValue = (key: string, value: Buffer) => Buffer | null;

/**
 * Reads a whole snapshot and validates it as a restoring node would. `level` is the group's feature
 * level, and `isFlat` is true for an etcd store. Rejects with DT_KV_BAD_SNAPSHOT.
 */
export async function surveyTree(
  chunks: AsyncIterable<Buffer>,
  level: number = 0,
  isFlat: boolean = false,
): Promise<TreeSurvey> {
  const tree = isFlat ? new Tree(MAX_NODES, FLAT_KEYS) : new Tree();
  const directory = new Tree();
  const hasDirectory = level >= DIRECTORY_LEVEL;
  const restore = new TreeRestore(tree, hasDirectory ? new TreeRestore(directory) : null);
  const parts = new SnapshotParts(hasDirectory);
  let lowest = Number.MAX_SAFE_INTEGER;
  for await (const chunk of chunks) {
    restore.add(chunk);
    const { bytes, found } = parts.add(chunk);
    for (const { kind, recordAt } of found) {
      if (kind === "node") {
        lowest = Math.min(lowest, readCreateRevision(bytes, recordAt));
      }
    }
  }
  restore.finish();
  const { revision, nodeCount: nodes } = tree;
  const ends = directory.revision === 0 ? [revision] : [revision, directory.revision];
  return {
    revision,
    highestRevision: Math.max(...ends),
    lowestRevision: Math.min(lowest, ...ends),
    nodes,
    directory,
  };
}

/**
 * Copies a snapshot and adds `distance` to every revision, including those of the cluster metadata, so that
 * comparisons with old revisions fail. `level` is the group's feature level. From level 5 on, the copy's leases cannot be renewed.
 * Rejects with DT_KV_BAD_SNAPSHOT.
 */
export async function* moveRevisions(
  chunks: AsyncIterable<Buffer>,
  distance: number,
  level: number = 0,
  edit: EditValue = () => null,
): AsyncGenerator<Buffer> {
  const parts = new SnapshotParts(level >= DIRECTORY_LEVEL);
  const move = (bytes: Buffer, at: number): void =>
    writeUint64(bytes, at, readUint64(bytes, at) + distance);
  for await (const chunk of chunks) {
    const { bytes, found } = parts.add(chunk);
    const pieces: Buffer[] = [];
    let from = 0;
    for (const part of found) {
      const { kind, at, recordAt, end } = part;
      if (kind === "header") {
        move(bytes, at + REVISION_AT);
      } else if (kind === "dropped") {
        // No watch from before the move may resume.
        pieces.push(bytes.subarray(from, at));
        from = end;
      } else if (kind === "node") {
        move(bytes, recordAt);
        move(bytes, recordAt + MOD_REVISION_AT);
        if (bytes[at] === SnapshotNodeKind.lease && level >= NEW_HISTORY_LEVEL) {
          bytes[at] = SnapshotNodeKind.unrenewableLease;
        }
        const edited = part.isOfDirectory ? editNode(bytes, part, edit) : null;
        if (edited !== null) {
          pieces.push(bytes.subarray(from, at), edited);
          from = end;
        }
      }
    }
    pieces.push(bytes.subarray(from));
    const whole = pieces.length === 1 ? bytes : Buffer.concat(pieces);
    if (whole.length > 0) {
      yield whole;
    }
  }
  if (!parts.isEnded) {
    throw new KvError({ code: "DT_KV_BAD_SNAPSHOT", reason: "the snapshot is truncated" });
  }
}

/** Returns the node with its edited value, or null if it is unchanged. */
function editNode(bytes: Buffer, { at, recordAt, end }: SnapshotPart, edit: EditValue) {
  if (bytes[at] !== SnapshotNodeKind.value) {
    return null;
  }
  const valueAt = recordAt + RECORD_HEAD_BYTES;
  const key = bytes.toString("utf8", at + NODE_HEADER_BYTES, recordAt);
  const value = edit(key, bytes.subarray(valueAt, end));
  if (value === null) {
    return null;
  }
  const node = Buffer.concat([bytes.subarray(at, valueAt), value]);
  node.writeUInt32BE(RECORD_HEAD_BYTES + value.length, RECORD_LENGTH_AT);
  return node;
}

interface SnapshotPart {
  readonly kind: "header" | "node" | "dropped" | "end";
  readonly at: number;
  readonly end: number;
  /** The offset of a node's record. */
  readonly recordAt: number;
  /** The part belongs to the cluster metadata. */
  readonly isOfDirectory: boolean;
}

/** Splits a snapshot into parts: the header, the nodes and the end marker of each tree. */
class SnapshotParts {
  readonly #trees: number;
  #rest: Buffer = Buffer.alloc(0);
  #isBegun = false;
  #ended = 0;

  constructor(hasDirectory: boolean) {
    this.#trees = hasDirectory ? 2 : 1;
  }

  /** The snapshot is complete and has no trailing data. */
  get isEnded(): boolean {
    return this.#ended === this.#trees && this.#rest.length === 0;
  }

  /** Returns the parts that this chunk completes, in a new buffer. */
  add(chunk: Buffer): { readonly bytes: Buffer; readonly found: readonly SnapshotPart[] } {
    const bytes = Buffer.concat([this.#rest, chunk]);
    const found: SnapshotPart[] = [];
    let at = 0;
    while (this.#ended < this.#trees) {
      const end = at + (this.#isBegun ? sizeOf(bytes, at) : HEADER_BYTES);
      if (end > bytes.length) {
        break;
      }
      const isOfDirectory = this.#ended > 0;
      if (!this.#isBegun) {
        this.#isBegun = true;
        found.push({ kind: "header", at, end, recordAt: at, isOfDirectory });
      } else if (bytes[at] === SnapshotNodeKind.end) {
        this.#isBegun = false;
        this.#ended++;
        found.push({ kind: "end", at, end, recordAt: at, isOfDirectory });
      } else {
        const recordAt = at + NODE_HEADER_BYTES + bytes.readUInt16BE(at + 1);
        const isDropped =
          bytes[at] === SnapshotNodeKind.droppedDeletes ||
          bytes[at] === SnapshotNodeKind.droppedDelete;
        found.push({ kind: isDropped ? "dropped" : "node", at, end, recordAt, isOfDirectory });
      }
      at = end;
    }
    this.#rest = bytes.subarray(at);
    return { bytes: bytes.subarray(0, at), found };
  }
}

/** Returns the size of the part at `at`. If its header is incomplete, the result exceeds the available bytes. */
function sizeOf(bytes: Buffer, at: number): number {
  if (bytes[at] === SnapshotNodeKind.end) {
    return END_BYTES;
  }
  return at + NODE_HEADER_BYTES > bytes.length
    ? NODE_HEADER_BYTES
    : NODE_HEADER_BYTES + bytes.readUInt16BE(at + 1) + bytes.readUInt32BE(at + 3);
}
