import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Status, type PeerInfo, type Rejection } from "@dt/rpc";
import { addressText } from "../../core/membership/address-text.ts";
import type { NodeId } from "../../core/message.ts";
import type { Member } from "../../entry/config-payload.ts";
import { RaftError } from "../../errors.ts";
import type { Logger } from "../../node/logger.ts";
import { areSameIds } from "../../node/recovery/initial-voters.ts";
import {
  announcedDial,
  announcedState,
  type ClusterState,
  dialedCapability,
  stateCapability,
} from "./cluster-state.ts";
import { restoredMs } from "./history-check.ts";
import { announcedStore } from "./store-check.ts";
import type { ClusterRecord, FoundingStore, StoreRegistry } from "./store-registry.ts";

const RETRY_MS = 500;
/** The log names the missing members at once, and then as a warning at this interval. */
const WARNING_INTERVAL_MS = 15_000;

/**
 * Looks for an existing cluster beyond the initial members. It is called repeatedly while the node waits. With `isLast`, the result
 * "none" founds the cluster. It rejects only if `signal` is aborted.
 */
export type ClusterSearch = (
  isLast: boolean,
  signal: AbortSignal,
) => Promise<"found" | "none" | "unknown">;

export interface FoundingParts {
  readonly nodeId: NodeId;
  readonly members: readonly Member[];
  readonly hasLogins: boolean;
  readonly logger: Logger;
  readonly search: ClusterSearch | undefined;
  /** Keeps connections to these nodes, whichever groups they belong to. */
  dial(members: readonly Member[]): void;
  /** The other side of this node's connection to a member. */
  connectedPeer(nodeId: NodeId): PeerInfo | undefined;
  /** Whether the cluster's group knows a leader. Without such a group, any group counts. */
  hasLeader(): boolean;
  /** Whether one of the same groups is open, and has not removed this node. */
  isMember(): boolean;
  /** Repeats the handshakes with other members, because this node's announcement has changed. */
  reconnect(): void;
  /** Must stop serving at once. `recorded` resolves when the process may exit. */
  onStopped(error: RaftError, recorded: Promise<void>): void;
}

/**
 * Founds a cluster once, and keeps its nodes apart from those of any other founding.
 *
 * An initial member without data starts no election. The one with the lowest id waits until it is connected to all others, and
 * none has data. It then stores a random id with the data directory of each founder. The other founders and all later nodes copy that
 * record from a handshake. An initial member that meets data without being in the record has lost its directory, and stops.
 */
export class Founding {
  readonly #parts: FoundingParts;
  readonly #closing = new AbortController();
  #state: ClusterState = { kind: "opening" };
  /** The earlier state, until `#state` is durable. */
  #announced: ClusterState | null = null;
  #stores: StoreRegistry | undefined;
  #isHeld = false;
  #stopped: RaftError | null = null;
  /** The first step of `open`, which a group waits for. */
  #opening: Promise<void> = Promise.resolve();
  #work: Promise<unknown> = Promise.resolve();
  #wake: (() => void) | null = null;

  constructor(parts: FoundingParts) {
    this.#parts = parts;
  }

  /** True until this node's part in a new cluster is durable. Its groups neither campaign nor receive messages meanwhile. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** False until this node has the record of its cluster's founding. A restored cluster and one of 0.6.0 have none. */
  get hadLogins(): boolean {
    return this.#state.kind === "founded" && this.#state.hasLogins === true;
  }

  /** The cluster may have been created by a release without cluster ids. */
  get mayPredateIds(): boolean {
    return this.#state.kind === "unidentified" || this.#state.kind === "joining";
  }

  /** Why this node does not serve, or null. */
  get stopped(): RaftError | null {
    return this.#stopped;
  }

  /** Call it before each group opens. Only the first `stores` count. Rejects with DT_RAFT_CLUSTER_EXISTS or DT_RAFT_INITIAL_MEMBERS. */
  async open(stores: StoreRegistry | undefined): Promise<void> {
    if (this.#state.kind === "opening") {
      this.#stores = stores;
      this.#state = stores?.founding ? this.#storedState(stores.founding) : { kind: "unchecked" };
      this.#parts.reconnect();
      this.#opening = this.#state.kind === "waiting" ? this.#startWaiting() : this.#opening;
    }
    await this.#opening;
    if (this.#stopped !== null) {
      throw this.#stopped;
    }
  }

  /** The capabilities for the next handshake. `dialed` is absent for an incoming connection. */
  capabilities(dialed?: NodeId): string[] {
    // The volume of a removed node may outlive its cluster, and must not stop the next one.
    const known = this.#parts.isMember() ? this.#stores : undefined;
    const store = dialed === undefined ? null : (known?.knownStore(dialed) ?? "");
    const own = this.#announced ?? this.#state;
    const isAlone = own.kind === "unidentified" && this.#isRestoredAlone();
    const state = stateCapability(isAlone ? { kind: "unidentified", isAlone } : own);
    return store === null ? [state] : [state, dialedCapability({ nodeId: dialed ?? 0, store })];
  }

  /** Whether one side of a connection has no cluster yet. Neither may record the other's data directory then. */
  isBeforeFounding(peer: PeerInfo): boolean {
    return [this.#announced ?? this.#state, announcedState(peer)].some(
      (state) => state?.kind === "waiting",
    );
  }

  /** Rejects every peer of a node that has stopped. */
  rejectAll(): Rejection | null {
    const message = `node ${this.#parts.nodeId} has stopped, because it would form a second cluster`;
    return this.#stopped && { status: Status.notReady, code: this.#stopped.code, message };
  }

  /** Checks an authenticated member of a cluster with this node's `clusterId`. */
  reject(peer: PeerInfo, isOutgoing: boolean): Rejection | null {
    const own = this.#state;
    const theirs = announcedState(peer);
    if (this.#stopped !== null || theirs?.kind === "opening" || theirs?.kind === "unchecked") {
      return this.rejectAll();
    }
    switch (own.kind) {
      case "waiting":
        return this.#meetWhileWaiting(own.members, peer, theirs, isOutgoing);
      case "joining":
        this.#meetWhileJoining(peer, theirs, isOutgoing);
        return null;
      case "unidentified":
      case "founded":
        return theirs?.kind === "founded" || theirs?.kind === "unidentified"
          ? this.#compare(own, peer, theirs)
          : null;
      default:
        return null;
    }
  }

  /** A member has rejected this node's data directory. Only a node of 0.6.0 rejects one that waits. */
  onWrongStore(peerId: NodeId): void {
    if (this.#state.kind === "waiting") {
      this.#stopEmpty(peerId);
    }
  }

  /** The node is the only member of a cluster, so it joins no other, although its options may list no members. */
  onOnlyMember(): void {
    if (this.#state.kind === "joining") {
      this.#state = { kind: "unidentified" };
    }
  }

  /** Must be called when a connection to a member has opened. */
  onConnected(): void {
    this.#wake?.();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#wake?.();
    await this.#work;
  }

  #isRestoredAlone(): boolean {
    const stores = this.#stores;
    return Boolean(stores?.ownHistory) && !stores?.founding?.hasPeers() && !this.#parts.hasLeader();
  }

  #storedState({
    record,
    isCorrupt,
    hasVoted,
    hasPeers,
    stop,
    stopFile,
  }: FoundingStore): ClusterState {
    const { nodeId, members, logger } = this.#parts;
    const given = members.map((member) => member.nodeId).toSorted((a, b) => a - b);
    if (isCorrupt) {
      logger.warn({}, "the stored cluster id is corrupt; this node copies it from another member");
    }
    if (stop !== null) {
      this.#stopped = new RaftError({ code: "DT_RAFT_CLUSTER_EXISTS", nodeId, ...stop, stopFile });
    }
    if (record !== null) {
      // From its first vote on, each group has its own initial voters.
      const stored = nodeId in record.founders ? founderIds(record) : [];
      if (!hasVoted && !areSameIds(stored, given)) {
        this.#stopped ??= new RaftError({ code: "DT_RAFT_INITIAL_MEMBERS", stored, given });
      }
      return { kind: "founded", ...record };
    }
    if (hasPeers() || this.#stores?.ownHistory || (hasVoted && given.length > 0)) {
      return { kind: "unidentified" };
    }
    return given.length === 0 ? { kind: "joining" } : { kind: "waiting", members: given };
  }

  /** An only member founds its cluster before its first group opens, so that the group leads at once. */
  async #startWaiting(): Promise<void> {
    const { members, search } = this.#parts;
    this.#isHeld = true;
    const record = members.length === 1 && search === undefined ? this.#newRecord() : null;
    if (record !== null) {
      await this.#stores?.founding?.keep(record);
      this.#state = { kind: "founded", ...record };
      this.#isHeld = false;
      return;
    }
    this.#parts.dial(members);
    this.#run(this.#wait());
  }

  async #wait(): Promise<void> {
    const { logger, search } = this.#parts;
    const { signal } = this.#closing;
    let warnMs = 0;
    const isWaiting = (): boolean =>
      this.#state.kind === "waiting" && this.#stopped === null && !signal.aborted;
    while (isWaiting()) {
      const isLast = this.#newRecord() !== null;
      const result = (await search?.(isLast, signal)) ?? "none";
      const record = isLast && result === "none" ? this.#newRecord() : null;
      if (!isWaiting()) {
        return;
      }
      if (result === "found") {
        return this.#stopEmpty(0);
      }
      if (record !== null) {
        return this.#adopt(record);
      }
      const missing = this.#missing().map(addressText);
      if (missing.length > 0 && performance.now() >= warnMs) {
        const message = "waiting for all initial members before bootstrapping the cluster";
        logger[warnMs === 0 ? "info" : "warn"]({ missing }, message);
        warnMs = performance.now() + WARNING_INTERVAL_MS;
      }
      if (isLast || this.#newRecord() === null) {
        await this.#pause();
      }
    }
  }

  /** The initial members that are not connected, or not ready to found the cluster. */
  #missing(): Member[] {
    const { nodeId, members } = this.#parts;
    return members.filter((member) => {
      const peer = this.#parts.connectedPeer(member.nodeId);
      const kind = peer && announcedState(peer)?.kind;
      return member.nodeId !== nodeId && kind !== "waiting" && kind !== "unchecked";
    });
  }

  /** Returns null unless this node may found the cluster now. */
  #newRecord(): ClusterRecord | null {
    const { nodeId, members, hasLogins } = this.#parts;
    const founders: Record<NodeId, string> = {};
    for (const { nodeId: id } of members) {
      const peer = id === nodeId ? undefined : this.#parts.connectedPeer(id);
      if (peer !== undefined && id < nodeId && announcedState(peer)?.kind === "waiting") {
        return null;
      }
      founders[id] = (peer === undefined ? this.#stores?.ownStore : announcedStore(peer)) ?? "";
    }
    const id = randomBytes(16).toString("hex");
    return this.#missing().length === 0 ? { id, foundedMs: Date.now(), founders, hasLogins } : null;
  }

  #meetWhileWaiting(
    ids: readonly NodeId[],
    peer: PeerInfo,
    theirs: ClusterState | null,
    isOutgoing: boolean,
  ): Rejection | null {
    const { nodeId } = this.#parts;
    if (theirs?.kind === "waiting" || theirs?.kind === "joining") {
      const listed = theirs.kind === "waiting" ? theirs.members : [];
      const message = `node ${nodeId} lists the initial members ${ids.join(", ")}, but node ${peer.nodeId} lists ${listed.join(", ") || "none"}; give all initial members the same list`;
      return areSameIds(ids, listed)
        ? null
        : { status: Status.notReady, code: "DT_RAFT_INITIAL_MEMBERS", message };
    }
    const isFounder =
      theirs?.kind === "founded" && theirs.founders[nodeId] === this.#stores?.ownStore;
    if (isFounder && areSameIds(ids, founderIds(theirs))) {
      this.#adopt(theirs);
      return null;
    }
    // A caller that has never met a member here may have a wrong address.
    if (isOutgoing || announcedDial(peer)?.store !== "") {
      this.#stopEmpty(peer.nodeId);
    }
    return this.rejectAll() ?? otherCluster(nodeId, peer);
  }

  /** Only a caller that means this node decides its cluster. */
  #meetWhileJoining(peer: PeerInfo, theirs: ClusterState | null, isOutgoing: boolean): void {
    const { nodeId } = this.#parts;
    const dial = announcedDial(peer) ?? { nodeId, store: "" };
    if (
      isOutgoing ||
      dial.nodeId !== nodeId ||
      ![this.#stores?.ownStore, ""].includes(dial.store)
    ) {
      return;
    }
    if (theirs?.kind === "founded") {
      this.#isHeld = true;
      this.#adopt(theirs);
    } else if (theirs === null || theirs.kind === "unidentified") {
      this.#state = { kind: "unidentified" };
    }
  }

  /** Checks two nodes that both have a cluster. */
  #compare(own: ClusterState, peer: PeerInfo, theirs: ClusterState): Rejection | null {
    const { nodeId } = this.#parts;
    const [ours, other] = [own, theirs].map((each) => (each.kind === "founded" ? each : null));
    const dial = announcedDial(peer);
    // The caller rejects this node, which must not record its data directory first.
    if (this.#stores?.ownHistory && dial !== null && restoredMs(peer) === 0) {
      const message = `the data of node ${peer.nodeId} predates the restore of a backup on node ${nodeId}; restore the same backup on both nodes, or add the node with a new id and an empty data directory`;
      return { status: Status.denied, code: "DT_RAFT_WRONG_HISTORY", message };
    }
    if (ours?.id === other?.id) {
      return null;
    }
    const store = announcedStore(peer);
    // A node that joined while it ran 0.6.0 has no id, but the members know each other's directories.
    if (!(ours && other) && store !== null && this.#stores?.knownStore(peer.nodeId) === store) {
      if (other) {
        this.#adopt(other);
      }
      return null;
    }
    const isReplaced =
      dial?.nodeId === nodeId && ![this.#stores?.ownStore, ""].includes(dial.store);
    if (ours && isReplaced && (other?.foundedMs ?? restoredMs(peer)) < ours.foundedMs) {
      this.#stopYounger(peer.nodeId);
    }
    // The check of the history id has a more exact message.
    const isRestored = restoredMs(peer) > 0 || Boolean(this.#stores?.ownHistory);
    return this.rejectAll() ?? (isRestored ? null : otherCluster(nodeId, peer));
  }

  /** Other nodes learn of the record only once it is durable, because a crash could otherwise found a second cluster. */
  #adopt({ id, foundedMs, founders, hasLogins }: ClusterRecord): void {
    const record = { id, foundedMs, founders, hasLogins };
    this.#announced = this.#state;
    this.#state = { kind: "founded", ...record };
    this.#wake?.();
    this.#run(this.#keep(record));
  }

  async #keep(record: ClusterRecord): Promise<void> {
    const { logger } = this.#parts;
    for (let tries = 0; ; tries++) {
      try {
        await this.#stores?.founding?.keep(record);
        break;
      } catch (err) {
        logger[tries === 0 ? "warn" : "debug"]({ err }, "cannot store the cluster id; retrying");
        await sleep(RETRY_MS, null, { signal: this.#closing.signal });
      }
    }
    const wasWaiting = this.#announced?.kind === "waiting";
    this.#announced = null;
    this.#isHeld = this.#stopped !== null;
    if (wasWaiting && !this.#closing.signal.aborted) {
      logger.info({ id: record.id }, "founded a new cluster");
      this.#parts.dial([]);
      this.#parts.reconnect();
    }
  }

  #stopEmpty(peerId: NodeId): void {
    const { nodeId } = this.#parts;
    const fault = { code: "DT_RAFT_CLUSTER_EXISTS", nodeId, peerId } as const;
    this.#stop(new RaftError(fault), Promise.resolve());
  }

  /** The stop is durable. A supervisor would otherwise restart the node, which would serve until the older cluster dials it again. */
  #stopYounger(peerId: NodeId): void {
    const { nodeId, logger } = this.#parts;
    const store = this.#stores?.founding as FoundingStore;
    const { stopFile } = store;
    const recorded = store
      .keepStop({ peerId })
      .catch((err: unknown) => logger.error({ err }, "cannot record why this node has stopped"));
    this.#run(recorded);
    this.#stop(
      new RaftError({ code: "DT_RAFT_CLUSTER_EXISTS", nodeId, peerId, stopFile }),
      recorded,
    );
  }

  #stop(error: RaftError, recorded: Promise<void>): void {
    if (this.#stopped === null) {
      this.#stopped = error;
      this.#isHeld = true;
      this.#closing.abort();
      this.#wake?.();
      this.#parts.onStopped(error, recorded);
    }
  }

  #run(task: Promise<void>): void {
    const { signal } = this.#closing;
    const ended = task.catch((error: unknown) => (signal.aborted ? null : Promise.reject(error)));
    this.#work = Promise.all([this.#work, ended]);
  }

  #pause(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, RETRY_MS);
    this.#wake = (): void => {
      clearTimeout(timer);
      resolve();
    };
    return promise;
  }
}

function founderIds({ founders }: ClusterRecord): NodeId[] {
  return Object.keys(founders).map(Number);
}

function otherCluster(nodeId: NodeId, peer: PeerInfo): Rejection {
  const message = `node ${nodeId} and node ${peer.nodeId} belong to separate clusters that are both named ${peer.clusterId}; a node that joins a cluster needs an empty data directory and no initial members`;
  return { status: Status.denied, code: "DT_RAFT_WRONG_CLUSTER", message };
}
