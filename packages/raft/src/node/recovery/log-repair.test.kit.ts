import { Dispatcher, VirtualClock } from "@dt/fiber";
import type { ConfigEntry } from "../../core/log/log-state.ts";
import type { NodeId } from "../../core/message.ts";
import { singleEntry } from "../../entry/batch-builder.ts";
import { ConfigKind, encodeConfigPayload } from "../../entry/config-payload.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType } from "../../entry/record.ts";
import { MemoryLog } from "../../log/memory-log.ts";
import { MemoryWitnessStore } from "../../log/witness-store.ts";
import type { LogState } from "../../log/raft-log.ts";
import { type EntryResponse, type EntryRequest, FetchResult } from "./entry-fetch.ts";
import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import { resolveGroupOptions } from "../group-options.ts";
import { SILENT_LOGGER } from "../logger.ts";
import { openLog } from "./open-state.ts";

/** A log whose first entry is corrupt. */
export class DamagedLog extends MemoryLog {
  isClosed = false;

  override async open(): Promise<LogState> {
    const position = { file: "", offset: 0, reason: "" };
    const range = { firstIndex: 1, lastIndex: 1, prevTerm: 0, prevChain: 0, chain: 1 };
    return { ...(await super.open()), damaged: [{ ...range, ...position }] };
  }

  repair(): Promise<LogState> {
    return Promise.reject(new Error("nobody sends anything"));
  }

  override close(): Promise<void> {
    this.isClosed = true;
    return super.close();
  }
}

/** A log with one entry of term 1 followed by entries of term 2, and with the given corrupt ranges. */
export class TruncatableLog extends MemoryLog {
  readonly #ranges: readonly (readonly [number, number])[];
  readonly #entries: readonly EntryBatch[];
  filled: number[] = [];
  cuts = 0;
  /** The configuration entries outside the corrupt ranges. */
  configs: readonly ConfigEntry[] = [];

  constructor(entries: readonly EntryBatch[], ...ranges: (readonly [number, number])[]) {
    super();
    this.#entries = entries;
    this.#ranges = ranges;
  }

  override async open(): Promise<LogState> {
    const at = (index: number) => this.#entries[index - 1] as EntryBatch;
    const damaged = this.#ranges.map(([firstIndex, lastIndex]) => ({
      firstIndex,
      lastIndex,
      prevTerm: 1,
      prevChain: at(firstIndex).prevChain,
      chain: at(lastIndex).chain,
      file: "",
      offset: 0,
      reason: "",
    }));
    const hardState = { term: 2, vote: 1, commitIndex: 0 };
    const { configs } = this;
    return {
      ...(await super.open()),
      hardState,
      lastIndex: this.#entries.length,
      configs,
      damaged,
    };
  }

  async repair(batches: readonly EntryBatch[]): Promise<LogState> {
    for (const { lastIndex, chain } of batches) {
      const isEnd = this.#ranges.some(([, last]) => last === lastIndex);
      if (isEnd && chain !== this.#entries[lastIndex - 1]?.chain) {
        throw Object.assign(new Error("another history"), { code: "DT_LOG_GAP" });
      }
      this.filled.push(lastIndex);
    }
    return this.open();
  }

  async cutDamage(): Promise<LogState> {
    this.cuts++;
    return { ...(await super.open()), damaged: [] };
  }
}

/** One single-entry batch per term, starting at index 1. */
export function made(...terms: number[]): EntryBatch[] {
  return extended([], ...terms);
}

export function extended(before: readonly EntryBatch[], ...terms: number[]): EntryBatch[] {
  const batches = [...before];
  for (const term of terms) {
    const payload = Buffer.from(`${batches.length}`);
    const chain = batches.at(-1)?.chain ?? 0;
    batches.push(singleEntry(EntryType.normal, payload, batches.length + 1, term, 1, chain));
  }
  return batches;
}

/** Appends a configuration entry with these voters. */
export function withVoters(before: readonly EntryBatch[], voters: number[]): EntryBatch[] {
  const payload = encodeConfigPayload({
    members: voters.map((nodeId) => ({ nodeId, host: "host", port: nodeId })),
    voters,
    observers: [],
    nextVoters: [],
    nextObservers: [],
    prepareIndex: 0,
    leavesByItself: false,
    removed: [],
    isAbort: false,
  });
  const { chain, term } = before.at(-1) as EntryBatch;
  const kind = ConfigKind.commit;
  return [
    ...before,
    singleEntry(EntryType.config, payload, before.length + 1, term, 1, chain, kind),
  ];
}

/** Simulates a member that serves fetches from `batches`. */
export function holder(batches: readonly EntryBatch[]) {
  return ({ firstIndex, lastIndex, prevChain }: EntryRequest): EntryResponse => {
    const found = batches.slice(firstIndex - 1, lastIndex);
    return found[0]?.prevChain === prevChain
      ? { result: FetchResult.entries, batches: found }
      : { result: FetchResult.absent, batches: [] };
  };
}

/** Opens the log in a group that started with one other member. `respond` simulates the other members. */
export function opening(
  log: MemoryLog,
  closing: AbortSignal,
  respond: (
    request: EntryRequest,
    peer: NodeId,
  ) => FetchResult | EntryResponse | Promise<EntryResponse>,
  witness: NodeId | null = null,
) {
  const clock = new VirtualClock();
  const ids = [1, 2];
  const config: BaseGroupConfig<never> = {
    groupId: 1,
    nodeId: 1,
    members: ids.map((nodeId) => ({ nodeId, host: "host", port: nodeId })),
    stateMachine: { applyBatch: () => {} },
    log,
    options: resolveGroupOptions(),
    seed: 1,
    witness: witness === null ? undefined : { store: new MemoryWitnessStore(), nodeId: witness },
  };
  const deps: GroupDeps = {
    dispatcher: new Dispatcher({ clock }),
    clock,
    transport: {
      send: () => false,
      fetch: async (_groupId, peer, request) => {
        const responded = respond(request, peer);
        return typeof responded === "number" ? { result: responded, batches: [] } : responded;
      },
      register: () => {},
      setMembers: () => {},
      unregister: () => {},
    },
    logger: SILENT_LOGGER,
    drawSecret: () => 0n,
    closing,
  };
  return { clock, opened: openLog(config, deps, null) };
}
