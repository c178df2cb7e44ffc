import { definedFields } from "@dt/codec/internal";
import type { GroupOptions, ResolvedGroupOptions } from "@dt/raft";
import type { ServerOptions } from "@dt/rpc";
import { DEFAULTS } from "@dt/rpc/internal";

/** An upper bound for the headers of a frame and of the append message in it. */
export const FRAME_OVERHEAD_BYTES = 4096;
/** The largest log segment, minus the segment, flush and record headers. */
const MAX_STORED_BYTES = (1 << 30) - 8192;

/** The default group options of a node, and the frame limit of its RPC server. */
export interface GroupLimits {
  readonly group: ResolvedGroupOptions;
  readonly rpc: Pick<ServerOptions, "maxFrameBytes">;
}

/**
 * The options of one group on this node. Later `layers` override earlier ones and the configuration, but the limits of the
 * node cap every size. The group therefore starts on any node, and rejects a larger write with DT_RAFT_ENTRY_TOO_LARGE.
 */
export function groupOptionsOn(
  { group, rpc }: GroupLimits,
  ...layers: readonly (GroupOptions | undefined)[]
): ResolvedGroupOptions {
  const wanted: ResolvedGroupOptions = Object.assign({}, group, ...layers.map(definedFields));
  const frameBytes = (rpc.maxFrameBytes ?? DEFAULTS.maxFrameBytes) - FRAME_OVERHEAD_BYTES;
  const { maxEntryBytes, maxPendingBytes, maxAppendBytes, windowBytes } = wanted;
  return Object.freeze({
    ...wanted,
    maxEntryBytes: Math.min(maxEntryBytes, frameBytes, maxPendingBytes, MAX_STORED_BYTES),
    maxAppendBytes: Math.min(maxAppendBytes, frameBytes, windowBytes),
    snapshotChunkBytes: Math.min(wanted.snapshotChunkBytes, frameBytes),
  });
}
