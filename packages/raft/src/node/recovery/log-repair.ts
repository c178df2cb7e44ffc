import { errorCodeOf } from "@dt/codec/internal";
import type { ConfigEntry } from "../../core/log/log-state.ts";
import type { NodeId } from "../../core/message.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { decodeConfigPayload } from "../../entry/config-payload.ts";
import { RaftError } from "../../errors.ts";
import { configsOf } from "../../log/batch-configs.ts";
import type { DamagedRange, LogState, RaftLog } from "../../log/raft-log.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { type DamagedNode, isUndecided, otherVotersOf, withoutFormer } from "./damage-decision.ts";
import {
  serveFetch,
  type EntryResponse,
  type EntryRequest,
  FETCH_BYTES,
  FetchResult,
} from "./entry-fetch.ts";
import type { BaseGroupConfig, GroupDeps, Member } from "../group-config.ts";
import { type LostEndLog, findEnd } from "./lost-end.ts";
import type { TransportReceiver } from "../transport.ts";

const RETRY_MS = 500;
/** Rounds for which a range that the replica can start without waits for unreachable members. */
const COVERED_ROUNDS = 4;

/**
 * Stands in for a replica whose log has lost entries that it may have acknowledged. Until the log is
 * repaired, the replica does not vote, acknowledge or campaign. It only fetches the missing entries from
 * other members and serves their fetches. The chain checksums at both ends of a gap identify the original
 * entries, so it does not matter which member sends them or whether they are committed.
 *
 * A range before `coveredIndex` is committed and part of the state. If no member supplies it, the replica starts without it, and
 * `ReplicaRepair` takes over.
 */
export class LogRepair<R> implements TransportReceiver {
  readonly isStandIn = true;
  readonly incarnation: number | undefined;
  readonly #config: BaseGroupConfig<R>;
  readonly #deps: GroupDeps;
  /** This node's snapshots, newest first. */
  readonly #snapshots: readonly SnapshotMeta[];
  /** CONFIG entries in the repaired ranges. The log reports them only once it is fully repaired. */
  readonly #filled: ConfigEntry[] = [];
  #state: LogState;

  constructor(
    config: BaseGroupConfig<R>,
    deps: GroupDeps,
    state: LogState,
    snapshots: readonly SnapshotMeta[],
  ) {
    this.incarnation = config.incarnation;
    this.#config = config;
    this.#deps = deps;
    this.#state = state;
    this.#snapshots = snapshots;
  }

  onMessage(): void {
    // A replica that does not know what it acknowledged must not participate.
  }

  onUnreachable(): void {
    // The repair loop retries anyway.
  }

  onFetch(request: EntryRequest): Promise<EntryResponse> {
    const log: RaftLog & LostEndLog = this.#config.log;
    const isLost = (log.lostEnd ?? null) !== null && request.firstIndex > this.#state.lastIndex;
    return isLost
      ? Promise.resolve({ result: FetchResult.damaged, batches: [] })
      : serveFetch(log, this.#state.lastIndex, request);
  }

  /**
   * Resolves with the state of the repaired log. Rejects with DT_RAFT_LOG_DAMAGED if no current member can
   * supply the entries; it then keeps serving other members' fetches. Also rejects with
   * DT_RAFT_GROUP_STOPPED if the server closes, and with the log's error if the entries cannot be stored.
   */
  async run(coveredIndex = 0): Promise<LogState> {
    const { transport, logger } = this.#deps;
    const { groupId, nodeId } = this.#config;
    transport.register(groupId, this);
    transport.setMembers(groupId, this.#members());
    try {
      for (const range of this.#state.damaged ?? []) {
        logger.error(
          { groupId, nodeId, ...range },
          "log entries are corrupt, fetching them from other members",
        );
        if (!(await this.#fill(range, range.lastIndex < coveredIndex))) {
          break;
        }
        transport.setMembers(groupId, this.#members());
      }
      await this.#findEnd();
    } catch (error) {
      if (!isUnrepairable(error)) {
        transport.unregister(groupId);
      }
      throw error;
    }
    transport.unregister(groupId);
    logger.info({ groupId, nodeId, lastIndex: this.#state.lastIndex }, "log repaired");
    return this.#state;
  }

  /**
   * Queries the members in rounds until the range is repaired. Returns false if the log was
   * truncated at the range instead.
   */
  async #fill(range: DamagedRange, isCovered: boolean): Promise<boolean> {
    for (let round = 1; ; round++) {
      const results = new Map<NodeId, FetchResult>();
      for (const peer of this.#peers()) {
        if (await this.#fillFrom(peer, range, results)) {
          return true;
        }
      }
      const { log } = this.#config;
      const { groupId, nodeId } = this.#config;
      const known = this.#knownBy({ ...this.#state, configs: this.#configs() });
      const answers = withoutFormer(range, results, known);
      if (log.cutDamage !== undefined && isUndecided(range, answers, known)) {
        this.#deps.logger.warn(
          { groupId, nodeId, ...range },
          "truncating corrupt uncommitted entries that no other member has",
        );
        this.#state = await log.cutDamage();
        return false;
      }
      const isFinal = ![...answers.values()].includes(FetchResult.unknown);
      if (log.skipDamage !== undefined && isCovered && (isFinal || round >= COVERED_ROUNDS)) {
        this.#deps.logger.warn(
          { groupId, nodeId, ...range },
          "starting without corrupt entries that a snapshot covers",
        );
        this.#state = await log.skipDamage(range);
        return true;
      }
      if (isFinal) {
        throw this.#unrepairable(range, results);
      }
      await this.#pause();
    }
  }

  /** Fetches the entries that other members have after the last local one, if the log may have lost its tail. */
  async #findEnd(): Promise<void> {
    const log: RaftLog & LostEndLog = this.#config.log;
    const { groupId, nodeId } = this.#config;
    for (let position = log.lostEnd ?? null; position !== null; position = log.lostEnd ?? null) {
      const { lastIndex, lastChain: prevChain } = this.#state;
      const firstIndex = lastIndex + 1;
      this.#deps.logger.error(
        { groupId, nodeId, firstIndex, ...position },
        "log tail may be lost, checking with other members",
      );
      const voters = otherVotersOf(firstIndex, this.#knownBy(this.#state)) ?? this.#peers();
      const ask = (peer: NodeId, request: EntryRequest): Promise<EntryResponse> =>
        this.#ask(peer, request);
      const pause = (): Promise<void> => this.#pause();
      const { state, results } = await findEnd({ log, voters, ask, pause }, this.#state);
      this.#state = state;
      if (results !== null && [...results.values()].includes(FetchResult.unknown)) {
        await this.#pause();
      } else if (results !== null) {
        const prevTerm = this.#state.hardState.term;
        const ends = { firstIndex, lastIndex: firstIndex, prevTerm, prevChain, chain: 0 };
        throw this.#unrepairable({ ...ends, ...position, reason: "" }, results);
      }
    }
  }

  #knownBy(state: LogState): DamagedNode {
    const { nodeId, members: start, witness } = this.#config;
    return { nodeId, start, startWitness: witness?.nodeId, state, snapshots: this.#snapshots };
  }

  /** Fetches as much of a range as one member has. Returns true if the range is complete. */
  async #fillFrom(
    peer: NodeId,
    range: DamagedRange,
    results: Map<NodeId, FetchResult>,
  ): Promise<boolean> {
    const { log } = this.#config;
    const { lastIndex } = range;
    let { firstIndex, prevChain } = range;
    let given: FetchResult | null = null;
    const configs: ConfigEntry[] = [];
    while (firstIndex <= lastIndex) {
      const request = { firstIndex, lastIndex, prevChain, maxBytes: FETCH_BYTES };
      const { result, batches } = await this.#ask(peer, request);
      const last = batches.at(-1);
      if (result !== FetchResult.entries || last === undefined) {
        // A member that has the start of the range may hold entries that this node acknowledged.
        results.set(peer, result === FetchResult.absent ? (given ?? result) : result);
        return false;
      }
      given ??= this.#isOther(range, batches) ? FetchResult.absent : FetchResult.entries;
      try {
        this.#state = (await log.repair?.(batches)) ?? this.#state;
      } catch (error) {
        // The entries match the start of the gap but not its end, so they belong to a divergent history.
        if (errorCodeOf(error) === "DT_LOG_GAP") {
          results.set(peer, given);
          return false;
        }
        throw error;
      }
      configs.push(...batches.flatMap(configsOf));
      firstIndex = last.lastIndex + 1;
      prevChain = last.chain;
    }
    this.#filled.push(...configs);
    return true;
  }

  /** Whether entries that do not match the range's end already differ from the originals at the first index. */
  #isOther(range: DamagedRange, [first]: readonly EntryBatch[]): boolean {
    const { term } = this.#state.hardState;
    return range.firstIndex === range.lastIndex || (first !== undefined && first.term > term);
  }

  async #ask(peer: NodeId, request: EntryRequest): Promise<EntryResponse> {
    const { transport, closing } = this.#deps;
    const { groupId, incarnation } = this.#config;
    if (!this.#peers().includes(peer)) {
      // A witness acknowledges entries but does not store them.
      return { result: FetchResult.damaged, batches: [] };
    }
    const nothing = { result: FetchResult.unknown, batches: [] };
    if (closing?.aborted !== true) {
      const asked = transport.fetch?.(groupId, peer, { ...request, incarnation });
      // The peer is unreachable or has not started. The next round retries.
      const response = asked?.catch(() => nothing) ?? nothing;
      const heard = await this.#unlessClosing(response);
      if (heard !== null) {
        return heard;
      }
    }
    throw new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId, taken: false });
  }

  /**
   * Resolves with the value, or with null if the server closes first. Closing must not wait for an unresponsive member.
   */
  async #unlessClosing<T>(coming: T | Promise<T>): Promise<T | null> {
    const { closing } = this.#deps;
    const { promise, resolve } = Promise.withResolvers<null>();
    const end = (): void => resolve(null);
    closing?.addEventListener("abort", end);
    try {
      return await Promise.race([coming, promise]);
    } finally {
      closing?.removeEventListener("abort", end);
    }
  }

  /** All other nodes that appear in any known configuration. */
  #peers(): NodeId[] {
    const { nodeId } = this.#config;
    const ids = this.#members().map((member) => member.nodeId);
    return ids.filter((id) => id !== nodeId);
  }

  /** All known members, each with its latest address. */
  #members(): Member[] {
    const known = new Map(this.#config.members.map((member) => [member.nodeId, member]));
    const ofSnapshots = this.#snapshots.filter(({ membershipIndex }) => membershipIndex > 0);
    const payloads = ofSnapshots.map(({ membership }) => membership).toReversed();
    for (const payload of [...payloads, ...this.#configs().map((each) => each.payload)]) {
      for (const member of decodeConfigPayload(payload).members) {
        known.set(member.nodeId, member);
      }
    }
    return [...known.values()];
  }

  /** The log's configurations in index order. */
  #configs(): ConfigEntry[] {
    return [...this.#state.configs, ...this.#filled].toSorted((a, b) => a.index - b.index);
  }

  #unrepairable(range: DamagedRange, results: ReadonlyMap<NodeId, FetchResult>): RaftError {
    const names = Object.entries(FetchResult);
    const answers = [...results].map(([peer, result]) => {
      const name = names.find(([, value]) => value === result)?.[0] ?? "";
      return `node ${peer}: ${name}`;
    });
    const { firstIndex, lastIndex, prevTerm: term, file, offset } = range;
    const where = { firstIndex, lastIndex, term, file, offset };
    const { groupId } = this.#config;
    return new RaftError({ code: "DT_RAFT_LOG_DAMAGED", groupId, ...where, answers });
  }

  async #pause(): Promise<void> {
    const { clock, closing } = this.#deps;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        clock.clearTimer(timer);
        closing?.removeEventListener("abort", end);
        resolve();
      };
      const timer = clock.setTimer(clock.nowMs() + RETRY_MS, end);
      closing?.addEventListener("abort", end);
    });
  }
}

/** True if no member can supply the missing entries. The log stays open to serve other members' repairs. */
export function isUnrepairable(error: unknown): boolean {
  return error instanceof RaftError && error.code === "DT_RAFT_LOG_DAMAGED";
}

/**
 * True if the log is unrepairable, but the leader may have a copy. Either a member has a snapshot in place of the missing entries,
 * or the replica was added later and has lost the configurations that name the members.
 */
export function mayExistElsewhere(error: unknown, initialMembers: readonly Member[]): boolean {
  const fault = error instanceof RaftError ? error.fault : null;
  return (
    fault?.code === "DT_RAFT_LOG_DAMAGED" &&
    (fault.answers.some((each) => each.endsWith("compacted")) ||
      (fault.answers.length === 0 && initialMembers.length === 0))
  );
}
