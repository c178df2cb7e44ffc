// Hot path with an observer: per write. Nothing is allocated for a put outside the observed prefix.
import type { Proposal, RaftError } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import { DeleteFlag, OperationKind } from "../command/txn/txn-numbers.ts";
import { decodeTxns, type TxnResult } from "../command/txn/txn-response.ts";
import type { BatchPutWalk } from "../command/write/batch-put.ts";
import type { KvResult } from "../state-machine.ts";
import { keyStart, keyText, readKey, type ByteKey } from "../store/byte-key.ts";
import { Scope } from "../store/query/selection.ts";
import type { Tree } from "../store/tree.ts";
import type { GroupHandle } from "./group-handle.ts";
import { ProposalFilter } from "./proposal-filter.ts";
import { commonPrefix } from "./access/txn-access.ts";
import { writeOf, type TxnWrite, type Write, type WriteVisitor } from "./write-commands.ts";

/** One write of a request. */
export interface ObservedWrite {
  readonly key: string;
  /** A delete covers the key alone, the key and its descendants, or some keys that start with it. */
  readonly kind: "put" | "delete" | "delete below" | "delete prefix";
  /** Valid only during the call of the observer. */
  readonly value?: Buffer;
}

/** Called with whether the request has changed any observed key, or with null if that is unknown. */
export type OnOutcome = (isApplied: boolean | null) => void;

/** Sees the writes to a part of a tree before the leader proposes them. */
export interface WriteObserver {
  readonly prefix: string;
  /** An error rejects the request. Null needs no outcome. */
  begin(request: IncomingRequest, writes: readonly ObservedWrite[]): OnOutcome | RaftError | null;
}

/** A proposal that a client's request has caused. */
export interface RequestProposal extends Proposal<KvResult> {
  readonly request?: IncomingRequest | undefined;
}

const observers = new WeakMap<Tree, WriteObserver>();

/** Must be called before the tree's commands are added. */
export function observeWrites(tree: Tree, observer: WriteObserver): void {
  observers.set(tree, observer);
}

/** Returns a handle whose `propose` calls the tree's observer, or `group` if it has none. */
export function withObserver(group: GroupHandle, tree: Tree): GroupHandle {
  const observer = observers.get(tree);
  return observer === undefined ? group : new ObservedGroup(group, tree, observer);
}

class ObservedGroup extends ProposalFilter {
  readonly #observer: WriteObserver;
  readonly #finder: WriteFinder;

  constructor(group: GroupHandle, tree: Tree, observer: WriteObserver) {
    super(group);
    this.#observer = observer;
    this.#finder = new WriteFinder(tree, observer.prefix);
  }

  propose(kind: number, body: Buffer, start: number, end: number, proposal: RequestProposal): void {
    const { request } = proposal;
    const found = request === undefined ? null : this.#finder.find(kind, body, start, end);
    const onOutcome =
      found === null || this.isRetry()
        ? null
        : this.#observer.begin(request as IncomingRequest, found);
    if (onOutcome instanceof Error) {
      proposal.fail(onOutcome);
    } else {
      this.group.propose(
        kind,
        body,
        start,
        end,
        onOutcome === null ? proposal : reporting(proposal, found ?? [], onOutcome),
      );
    }
  }
}

/** A write in a transaction has the position of that transaction in the batch, and its branch. */
interface Found extends ObservedWrite {
  readonly branch?: readonly [txn: number, isSuccess: boolean];
}

class WriteFinder implements WriteVisitor {
  readonly #tree: Tree;
  readonly #prefix: string;
  #found: Found[] | null = null;

  constructor(tree: Tree, prefix: string) {
    this.#tree = tree;
    this.#prefix = prefix;
  }

  /** The request has been validated. Returns null if it has no observed write. */
  find(kind: number, body: Buffer, start: number, end: number): readonly Found[] | null {
    this.#found = null;
    (writeOf(kind) as Write).visit(this, body, start, end, this.#tree.rules);
    return this.#found;
  }

  put(
    body: Buffer,
    fieldStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
  ): void {
    const from = keyStart(body, fieldStart, keyEnd);
    const prefix = this.#prefix;
    for (let at = 0; at < prefix.length; at++) {
      if (body[from + at] !== prefix.charCodeAt(at)) {
        return;
      }
    }
    this.#add(readKey(body, from, keyEnd), {
      kind: "put",
      value: body.subarray(valueStart, valueEnd),
    });
  }

  batch(body: Buffer, walk: BatchPutWalk): void {
    while (walk.next()) {
      this.put(body, walk.keyStart, walk.keyEnd, walk.valueStart, walk.valueEnd);
    }
  }

  mkdir(): void {}

  delete(body: Buffer, from: number, to: number, isRecursive: boolean): void {
    this.#add(readKey(body, from, to), { kind: isRecursive ? "delete below" : "delete" });
  }

  operation(write: TxnWrite, body: Buffer, txn: number, isSuccess: boolean): void {
    if (write.kind === OperationKind.put && write.key.startsWith(this.#prefix)) {
      const value = body.subarray(write.value.start, write.value.end);
      this.#add(write.key, { kind: "put", value, branch: [txn, isSuccess] });
    } else if (write.kind === OperationKind.delete) {
      const { scope, key, end } = write.selection;
      const isBelow = scope !== Scope.key || (write.flags & DeleteFlag.recursive) !== 0;
      const kind = isBelow ? "delete below" : "delete";
      this.#add(scope === Scope.range ? commonPrefix(key, end) : key, {
        kind: scope >= Scope.prefix ? "delete prefix" : kind,
        branch: [txn, isSuccess],
      });
    }
  }

  grantLease(): void {}

  #add(key: ByteKey, write: Omit<Found, "key">): void {
    const start = write.kind === "delete below" && key !== "" ? `${key}/` : key;
    const isAbove =
      (write.kind === "delete below" || write.kind === "delete prefix") &&
      this.#prefix.startsWith(start);
    if (isAbove || key.startsWith(this.#prefix)) {
      (this.#found ??= []).push({ ...write, key: keyText(key) });
    }
  }
}

function reporting(
  proposal: Proposal<KvResult>,
  found: readonly Found[],
  onOutcome: OnOutcome,
): Proposal<KvResult> {
  return {
    succeed(result, index) {
      onOutcome(isApplied(result, found));
      return proposal.succeed(result, index);
    },
    fail(error) {
      onOutcome(error.mayHaveExecuted ? null : false);
      return proposal.fail(error);
    },
  };
}

function isApplied(result: KvResult, found: readonly Found[]): boolean {
  if (Buffer.isBuffer(result)) {
    const txns = decodeTxns(result, 0, result.length);
    return found.some(
      ({ branch: [at, isSuccess] = [0, true] }) =>
        (txns[at] as Partial<TxnResult> | undefined)?.isSuccess === isSuccess,
    );
  }
  if (typeof result === "number") {
    return result >= 0;
  }
  return "isSwapped" in result ? result.isSwapped : result.some((each) => each >= 0);
}
