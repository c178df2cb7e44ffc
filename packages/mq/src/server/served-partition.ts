import type { RaftError } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import type { PartitionState } from "../partition/partition-state.ts";
import type { ReadBatches } from "./fetch/partition-reader.ts";

/** What fetches and work queues require of a `Partition`. */
export interface ServedPartition {
  readonly state: PartitionState;
  readonly nodeId: number;
  readonly waiters: Set<() => void>;
  readonly isLeading: boolean;
  readonly isFollowing: boolean;
  timeMs(): number;
  whenLeading(then: () => void, fail: (error: RaftError) => void): void;
  confirm(mayAskLeader?: boolean): Promise<void>;
  mayRead(request: IncomingRequest): boolean;
  read(offset: number, maxBytes: number): Promise<ReadBatches>;
}
