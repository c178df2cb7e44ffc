// Released names that users do not need. They keep working, and the API reference omits them.
export {
  /** @deprecated Internal, with no replacement. */ isCopy,
} from "./directory/adopt-copy.ts";
export type {
  /** @deprecated Use `PeerRegistry`. */ PeerRegistry as PeerBook,
} from "./directory/peer-registry.ts";
