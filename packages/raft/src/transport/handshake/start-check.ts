import { Status, type PeerInfo, type Refusal } from "@dt/rpc";
import type { StoreRegistry, StoreStart } from "./store-registry.ts";

/** Announce the number of a member's start, and the ids of the latest ones. */
const NUMBER = "start:";
const IDS = "start-ids:";
const ID = /^[0-9a-f]{16}$/;
const MAX_NUMBER = 0xffff_ffff;

/** What a member announces about the starts of its data directory. */
export function startCapabilities(stores: StoreRegistry | undefined): string[] {
  const start = stores?.ownStart ?? null;
  return start === null ? [] : [`${NUMBER}${start.number}`, `${IDS}${start.ids.join(".")}`];
}

/**
 * Every start of a node is counted in its data directory and gets an id there. A member whose directory does not know the
 * start that was seen last came with an old copy of it: it has forgotten votes and entries that it had promised to keep.
 */
export function rejectStart(stores: StoreRegistry | undefined, peer: PeerInfo): Refusal | null {
  const start = announcedStart(peer);
  if (stores?.knownStart === undefined || start === null) {
    return null;
  }
  const { nodeId } = peer;
  const known = stores.knownStart(nodeId);
  if (known === null || goesOn(known, start)) {
    if (known?.number !== start.number) {
      stores.rememberStart?.(nodeId, start);
    }
    return null;
  }
  const message = `node ${nodeId} comes with an old copy of its data directory: it counts ${start.number} starts and does not know start ${known.number}, which was seen here. Give the node a new id and an empty directory`;
  return { status: Status.denied, code: "DT_RAFT_WRONG_STORE", message };
}

/** Of starts long ago a directory does not know the ids any more. */
function goesOn(known: StoreStart, { number, ids }: StoreStart): boolean {
  const between = number - known.number;
  return between >= 0 && (between >= ids.length || ids[between] === known.ids[0]);
}

/** Null for a member that does not count, such as one of an earlier version. */
function announcedStart({ capabilities }: PeerInfo): StoreStart | null {
  const find = (prefix: string): string =>
    capabilities.find((each) => each.startsWith(prefix))?.slice(prefix.length) ?? "";
  const number = Number(find(NUMBER));
  const ids = find(IDS).split(".");
  const isStart = Number.isInteger(number) && number > 0 && number <= MAX_NUMBER;
  return isStart && ids.every((id) => ID.test(id)) ? { number, ids } : null;
}
