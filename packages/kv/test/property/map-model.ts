import type { CasExpectation, CasResult } from "../../src/command/write/cas.ts";
import type { KvResult } from "../../src/state-machine.ts";
import type { LeaseWrite, Write } from "./commands.ts";
import type { PutRequest } from "../../src/command/write/put.ts";
import { Rejection } from "../../src/rejection.ts";

/** A node in the model. `value` is null for a directory. */
export interface ModelNode {
  readonly value: string | null;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly createdMs: number;
  readonly updatedMs: number;
  /** Omitted without a lease. */
  readonly lease?: bigint;
}

/** The store as one flat Map, written for clarity. Keys have no leading slash. */
export class MapModel {
  readonly nodes = new Map<string, ModelNode>();
  /** Maps lease ids to generations. */
  readonly leases = new Map<bigint, number>();
  generation = 0;
  revision = 0;

  apply(write: Write, nowMs: number): KvResult {
    switch (write.kind) {
      case "put":
        return this.put(plain(write.key), write.value, nowMs);
      case "delete":
        return this.delete(plain(write.key), write.isRecursive);
      case "mkdir":
        return this.mkdir(plain(write.key), nowMs);
      case "batchPut":
        return this.batchPut(write.puts, nowMs);
      case "cas":
        return this.cas(plain(write.key), write.expected, write.value, nowMs);
    }
  }

  put(key: string, value: string, nowMs: number): number {
    const old = this.nodes.get(key);
    if (key === "" || old?.value === null) {
      return Rejection.isDirectory;
    }
    const rejection = this.#makeParents(key, nowMs);
    if (rejection !== 0) {
      return rejection;
    }
    this.revision++;
    this.nodes.set(key, {
      value,
      createRevision: old?.createRevision ?? this.revision,
      modRevision: this.revision,
      version: (old?.version ?? 0) + 1,
      createdMs: old?.createdMs ?? nowMs,
      updatedMs: nowMs,
    });
    return this.revision;
  }

  mkdir(key: string, nowMs: number): number {
    const old = this.nodes.get(key);
    if (key === "" || old !== undefined) {
      return key === "" || old?.value === null ? 0 : Rejection.notDirectory;
    }
    const rejection = this.#makeParents(key, nowMs);
    if (rejection !== 0) {
      return rejection;
    }
    this.revision++;
    this.nodes.set(key, directory(this.revision, nowMs));
    return this.revision;
  }

  delete(key: string, isRecursive: boolean): number {
    if (key === "") {
      return Rejection.isRoot;
    }
    if (!this.nodes.has(key)) {
      return 0;
    }
    const below = this.below(key, true);
    if (below.length > 0 && !isRecursive) {
      return Rejection.notEmpty;
    }
    for (const each of [key, ...below]) {
      this.nodes.delete(each);
    }
    return ++this.revision;
  }

  cas(key: string, expected: CasExpectation, value: string, nowMs: number): CasResult | Rejection {
    const old = this.nodes.get(key);
    if (key === "" || old?.value === null) {
      return Rejection.isDirectory;
    }
    const isExpected =
      "revision" in expected
        ? (old?.modRevision ?? 0) === expected.revision
        : (old?.value ?? null) === expected.value;
    if (!isExpected) {
      return { isSwapped: false, modRevision: old?.modRevision ?? 0 };
    }
    const outcome = this.put(key, value, nowMs);
    return outcome < 0 ? (outcome as Rejection) : { isSwapped: true, revision: outcome };
  }

  batchPut(puts: readonly PutRequest[], nowMs: number): number[] {
    return puts.map(({ key, value }) => this.put(plain(key), String(value), nowMs));
  }

  /** `term` is the entry's term. */
  lease(write: LeaseWrite, term: number): number {
    const { id } = write;
    if (!("term" in write)) {
      return this[write.kind](id);
    }
    if (write.term !== term || write.generation !== this.leases.get(id)) {
      // The lease changed after the leader saw it.
      return 0;
    }
    if (write.kind === "expire") {
      return this.revoke(id);
    }
    this.leases.set(id, ++this.generation);
    return 0;
  }

  grant(lease: bigint): number {
    if (this.leases.has(lease)) {
      return Rejection.leaseExists;
    }
    this.leases.set(lease, ++this.generation);
    return 0;
  }

  revoke(lease: bigint): number {
    if (!this.leases.delete(lease)) {
      return Rejection.leaseUnknown;
    }
    const { revision } = this;
    const keys = [...this.nodes.keys()].filter((key) => this.nodes.get(key)?.lease === lease);
    keys.forEach((key) => this.delete(key, true));
    this.revision = keys.length > 0 ? revision + 1 : revision;
    return keys.length > 0 ? this.revision : 0;
  }

  /** Attaches the key that was just written to a lease. */
  lend(key: string, lease: bigint): void {
    this.nodes.set(key, { ...(this.nodes.get(key) as ModelNode), lease });
  }

  /** Returns a directory's children or descendants, in tree order. */
  below(key: string, isRecursive: boolean): string[] {
    const prefix = key === "" ? "" : `${key}/`;
    return [...this.nodes.keys()]
      .filter((each) => each !== key && each.startsWith(prefix))
      .filter((each) => isRecursive || !each.slice(prefix.length).includes("/"))
      .toSorted(compareInTreeOrder);
  }

  #makeParents(key: string, nowMs: number): Rejection | 0 {
    const names = key.split("/");
    const parents = names.slice(1).map((_, i) => names.slice(0, i + 1).join("/"));
    if (parents.some((parent) => typeof this.nodes.get(parent)?.value === "string")) {
      return Rejection.parentIsValue;
    }
    for (const parent of parents) {
      if (!this.nodes.has(parent)) {
        this.nodes.set(parent, directory(this.revision + 1, nowMs));
      }
    }
    return 0;
  }
}

function directory(revision: number, nowMs: number): ModelNode {
  return {
    value: null,
    createRevision: revision,
    modRevision: revision,
    version: 1,
    createdMs: nowMs,
    updatedMs: nowMs,
  };
}

export function plain(key: string): string {
  return key.replace(/^\//, "");
}

export function compareInTreeOrder(a: string, b: string): number {
  const [as, bs] = [a.split("/"), b.split("/")];
  for (const [i, name] of as.entries()) {
    const other = bs[i];
    if (other === undefined) {
      return 1;
    }
    const order = Buffer.compare(Buffer.from(name), Buffer.from(other));
    if (order !== 0) {
      return order;
    }
  }
  return as.length - bs.length;
}
