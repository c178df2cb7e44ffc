// Released names that users do not need. They keep working, and the API reference omits them.
export { isCopy } from "./directory/adopt-copy.ts";
export type { PeerRegistry as PeerBook } from "./directory/peer-registry.ts";
