// Hot path while metrics are on: per turn of a group, per flush, per error response. No closures, no promises.
import type { RaftServerDeps } from "@dt/raft";
import type { IncomingRequest, Interceptor, Status } from "@dt/rpc";
import { LatencyHistogram } from "@dt/rpc/internal";

type GroupMeter = NonNullable<RaftServerDeps["meter"]>;
type FailureCode = Parameters<GroupMeter["failed"]>[1];

/** Maximum number of distinct codes. Application handlers may return arbitrary ones. */
const MAX_CODES = 100;

/**
 * Collects the measurements that no other layer keeps. Histograms cover the whole node, because
 * per-group histograms would take 36,000 lines for 1,000 groups.
 */
export class NodeMeter implements GroupMeter, Interceptor {
  readonly commits = new LatencyHistogram();
  readonly applies = new LatencyHistogram();
  readonly flushes = new LatencyHistogram();
  flushedBytes = 0;
  /** By group. */
  readonly leaderChanges = new Map<number, number>();
  /** Failed groups, by code. */
  readonly groupFailures = new Map<string, number>();
  /** Error responses, by code. */
  readonly rejections = new Map<string, number>();

  committed(_groupId: number, durationMs: number): void {
    this.commits.record(durationMs / 1000);
  }

  applied(_groupId: number, durationMs: number): void {
    this.applies.record(durationMs / 1000);
  }

  leaderChanged(groupId: number): void {
    increment(this.leaderChanges, groupId);
  }

  failed(_groupId: number, code: FailureCode): void {
    increment(this.groupFailures, code);
  }

  /** `onFlush` of the logs. */
  readonly onFlush = (durationMs: number, bytes: number): void => {
    this.flushes.record(durationMs / 1000);
    this.flushedBytes += bytes;
  };

  onAnswer(_request: IncomingRequest, _status: Status, code: string | null): void {
    if (code !== null) {
      const isKnown = this.rejections.size < MAX_CODES || this.rejections.has(code);
      increment(this.rejections, isKnown ? code : "other");
    }
  }
}

function increment<K>(counts: Map<K, number>, key: K): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
