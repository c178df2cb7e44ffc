/** The optional features that a peer can announce. */
export const Capability = {
  /** Frames may carry a group id. A peer without this supports only the short header. */
  groups: "groups",
  /** Requests may open streams and be cancelled. */
  streams: "streams",
  /** Requests may carry metadata. */
  metadata: "call-metadata",
  /** Requests may carry a method id, and the peer checks it. */
  methodIds: "method-ids",
  /** Bodies may be compressed with zstd or gzip. Announced only if compression is enabled. */
  zstd: "compression:zstd",
  gzip: "compression:gzip",
  /** The server relays tunnels to the other nodes of its cluster. */
  tunnel: "tunnel",
} as const;

/** Always announced. The application's capabilities follow these. */
export const BUILT_IN_CAPABILITIES: readonly string[] = [
  Capability.groups,
  Capability.streams,
  Capability.metadata,
  Capability.methodIds,
];
