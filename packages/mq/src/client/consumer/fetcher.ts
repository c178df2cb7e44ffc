// Hot path: per fetch. Bench: apps/bench mq.
import type { BatchCodecs } from "../../batch/compression.ts";
import {
  decodeFetchReply,
  encodeFetch,
  MAX_FETCH_PARTS,
  PartOutcome,
  type Fetched,
  type FetchedPart,
} from "../../command/fetch.ts";
import { MqCommand } from "../../command/numbers.ts";
import { MqError } from "../../errors.ts";
import type { MqChannel } from "../channel.ts";
import { isOutage, type OutageRetry } from "../outage.ts";
import { findHistories } from "./find-offset.ts";
import type { PartitionPosition } from "./partition-position.ts";
import { MessageReader } from "./read-messages.ts";
import { isGone, toMqError } from "../to-mq-error.ts";

/** Long polls expire at the same time, so that the next request can cover all partitions of a node. */
const WAIT_GRID_MS = 1000;
/** The response timeout, in addition to the long-poll time. */
const RESPONSE_MS = 30_000;

export interface FetcherEvents {
  /** A partition has messages ready for delivery. */
  readonly onReady: () => void;
  readonly onFailed: (error: Error) => void;
  /** Whether a position skips deleted messages. Otherwise the fetch fails with DT_MQ_OFFSET_TRIMMED. */
  readonly skipsDeleted: boolean;
  /** The partition's topic was deleted. A new topic with the same name may exist. */
  onGone(position: PartitionPosition): void;
}

/** Fetching from a node pauses when this many responses' worth of data is buffered. */
const HELD_REQUESTS = 2;

/** Prefetches messages for a set of partition positions. */
export class Fetcher {
  readonly #channel: MqChannel;
  readonly #codecs: BatchCodecs;
  readonly #fetchBytes: number;
  readonly #retry: OutageRetry;
  readonly #events: FetcherEvents;
  readonly #closing = new AbortController();
  #positions: readonly PartitionPosition[] = [];
  #isDue = false;
  /** The number of partition responses that contained messages. */
  #served = 0;

  constructor(
    channel: MqChannel,
    codecs: BatchCodecs,
    fetchBytes: number,
    retry: OutageRetry,
    events: FetcherEvents,
  ) {
    this.#channel = channel;
    this.#codecs = codecs;
    this.#fetchBytes = fetchBytes;
    this.#retry = retry;
    this.#events = events;
  }

  follow(positions: readonly PartitionPosition[]): void {
    this.#positions = positions;
    this.schedule();
  }

  /** Schedules a fetch after a position has changed or its messages were delivered. */
  schedule(): void {
    if (!this.#isDue) {
      this.#isDue = true;
      // Responses that arrive together lead to one combined request.
      setImmediate(this.#sendRequests);
    }
  }

  close(): void {
    this.#closing.abort();
  }

  readonly #sendRequests = (): void => {
    this.#isDue = false;
    if (this.#closing.signal.aborted) {
      return;
    }
    // Local replicas have negative keys, because their requests differ from those for the same node as a leader.
    const byNode = Map.groupBy(this.#positions, ({ nodeId, groupId }) =>
      nodeId === 0 ? 0 : -this.#localReplica(groupId) || nodeId,
    );
    for (const [nodeId, all] of byNode) {
      const positions = this.#wantedOf(all);
      if (positions.length === 0) {
        continue;
      }
      // A partition with an unknown leader is fetched separately and without waiting.
      const count = nodeId === 0 ? 1 : MAX_FETCH_PARTS;
      for (let at = 0; at < positions.length; at += count) {
        void this.#fetch(positions.slice(at, at + count), nodeId === 0 ? 0 : waitMs());
      }
    }
  };

  #localReplica(groupId: number): number {
    return this.#channel.localReplica?.(groupId) ?? 0;
  }

  /** Returns no positions while enough data is buffered. */
  #wantedOf(positions: readonly PartitionPosition[]): readonly PartitionPosition[] {
    const heldBytes = positions.reduce(
      (sum, { isPaused, isBusy, readyBytes }) => sum + (isPaused || isBusy ? 0 : readyBytes),
      0,
    );
    return heldBytes >= HELD_REQUESTS * this.#fetchBytes
      ? []
      : positions
          .filter(({ isWanted }) => isWanted)
          .toSorted((one, other) => one.servedAt - other.servedAt);
  }

  async #fetch(positions: readonly PartitionPosition[], waitForMs: number): Promise<void> {
    const eras = positions.map(({ era }) => era);
    const [{ groupId } = { groupId: 0 }] = positions;
    positions.forEach((position) => (position.inFlightEra = position.era));
    const end = (): void => positions.forEach((each, at) => each.endRequest(eras[at] as number));
    try {
      const parts = positions.map((each) => ({ groupId: each.groupId, offset: each.fetchOffset }));
      const replica = this.#localReplica(groupId) !== 0;
      const request = { maxBytes: this.#fetchBytes, waitMs: waitForMs, parts, replica };
      const fetched = await this.#channel.call(
        MqCommand.fetch,
        groupId,
        encodeFetch,
        request,
        decodeFetchReply,
        {
          idempotent: true,
          anyMember: replica,
          timeoutMs: waitForMs + RESPONSE_MS,
          signal: this.#closing.signal,
          toError: toMqError,
        },
      );
      if (positions.some((position, at) => isOutdated(position, fetched.parts[at]))) {
        await this.#enterHistories(positions, eras, fetched);
      }
      end();
      const served = this.#served;
      this.#take(positions, eras, fetched);
      if (this.#served > served) {
        // Prefetch while the application processes these messages.
        this.#sendRequests();
        process.nextTick(this.#events.onReady);
      } else {
        this.schedule();
      }
    } catch (error) {
      if (isOutage(error) && !this.#closing.signal.aborted) {
        // Ask for each partition separately, so that one without a leader does not block the others.
        positions.forEach((position) => (position.nodeId = 0));
        await this.#retry
          .backOff(error)
          .then(() => this.schedule(), this.#events.onFailed)
          .finally(end);
        return;
      }
      // Fetching resumes when the application reads again.
      end();
      const [first] = positions;
      if (this.#closing.signal.aborted) {
        return;
      }
      if (first !== undefined && isGone(error)) {
        this.#events.onGone(first);
        this.schedule();
      } else {
        this.#events.onFailed(error as Error);
      }
    }
  }

  /** A position that moves discards its part of the response. If it was past the end, the loop also gets DT_MQ_OFFSET_AHEAD. */
  async #enterHistories(
    positions: readonly PartitionPosition[],
    eras: readonly number[],
    { parts }: Fetched,
  ): Promise<void> {
    for (const [at, position] of positions.entries()) {
      const part = parts[at];
      if (part !== undefined && isOutdated(position, part)) {
        const histories = await findHistories(this.#channel, position.groupId, true);
        if (position.era === eras[at]) {
          if (part.outcome === PartOutcome.ahead) {
            this.#events.onFailed(aheadError(position, part));
          }
          position.enterHistory(histories);
        }
      }
    }
  }

  #take(
    positions: readonly PartitionPosition[],
    eras: readonly number[],
    { nodeId, parts }: Fetched,
  ): void {
    for (const [at, position] of positions.entries()) {
      const part = parts[at];
      if (part === undefined || part.groupId !== position.groupId) {
        throw new MqError({ code: "DT_MQ_BAD_REPLY" });
      }
      position.nodeId = part.outcome === PartOutcome.elsewhere ? 0 : nodeId;
      if (position.era === eras[at]) {
        this.#takePart(position, part);
      }
    }
  }

  #takePart(position: PartitionPosition, part: FetchedPart): void {
    const { topic, partition, fetchOffset: offset } = position;
    const { startOffset } = part;
    if (part.outcome !== PartOutcome.elsewhere) {
      position.historyTerm ??= part.historyTerm ?? 0;
    }
    if (part.outcome === PartOutcome.trimmed && this.#events.skipsDeleted) {
      position.skipTo(startOffset);
      position.servedAt = ++this.#served;
      return;
    }
    if (part.outcome === PartOutcome.trimmed) {
      const fault = {
        code: "DT_MQ_OFFSET_TRIMMED",
        topic,
        partition,
        offset,
        startOffset,
      } as const;
      throw new MqError(fault);
    }
    if (part.outcome === PartOutcome.ahead) {
      throw aheadError(position, part);
    }
    const reader = new MessageReader(position, part.bytes, offset, this.#codecs);
    if (reader.endOffset > offset) {
      position.add(reader, part.bytes.length, part.nextOffset);
      position.servedAt = ++this.#served;
    }
  }
}

function isOutdated({ historyTerm }: PartitionPosition, part: FetchedPart | undefined): boolean {
  return historyTerm !== null && historyTerm < (part?.historyTerm ?? 0);
}

function aheadError(
  { topic, partition, fetchOffset }: PartitionPosition,
  part: FetchedPart,
): MqError {
  const reason = `offset ${fetchOffset} is past the end offset ${part.nextOffset} of partition ${partition} of topic ${JSON.stringify(topic)}`;
  return new MqError({ code: "DT_MQ_OFFSET_AHEAD", reason });
}

function waitMs(): number {
  return WAIT_GRID_MS - (Math.floor(performance.now()) % WAIT_GRID_MS);
}
