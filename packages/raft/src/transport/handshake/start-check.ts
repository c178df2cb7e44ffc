import { Status, type PeerInfo, type Rejection } from "@dt/rpc";
import type { StoreRegistry, StoreStart } from "./store-registry.ts";

/** The prefixes of the capabilities that carry a member's start count and its most recent start ids. */
const NUMBER = "start:";
const IDS = "start-ids:";
const ID = /^[0-9a-f]{16}$/;
const MAX_NUMBER = 0xffff_ffff;

/** The capabilities that announce the starts of this node's data directory. */
export function startCapabilities(stores: StoreRegistry | undefined): string[] {
  const start = stores?.ownStart ?? null;
  return start === null ? [] : [`${NUMBER}${start.number}`, `${IDS}${start.ids.join(".")}`];
}

/**
 * Rejects a member that runs on an old copy of its data directory, which has lost votes and acknowledged entries. A
 * data directory counts its starts and gives each an id, so an old copy lacks the last start seen here.
 */
export function rejectStart(stores: StoreRegistry | undefined, peer: PeerInfo): Rejection | null {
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
  const message = `node ${nodeId} is using an old copy of its data directory: it has recorded ${start.number} starts and lacks start ${known.number}, which this node has seen. Give the node a new id and an empty data directory`;
  return { status: Status.denied, code: "DT_RAFT_WRONG_STORE", message };
}

/**
 * Rejects an adopted copy of a member's data directory while the original is connected. If this node recorded the start of the
 * copy, it would reject the original from then on. A restart of the original announces the id of its previous start.
 */
export function rejectCopy(connected: PeerInfo | undefined, peer: PeerInfo): Rejection | null {
  const original = connected === undefined ? null : announcedStart(connected);
  const start = announcedStart(peer);
  if (original === null || start === null || start.number - original.number < start.ids.length) {
    return null;
  }
  const message = `node ${peer.nodeId} is using a copy of its data directory, and the original is still running`;
  return { status: Status.notReady, code: "DT_RAFT_WRONG_STORE", message };
}

/** Whether the announced starts continue from the known one. A directory keeps only the ids of recent starts. */
function goesOn(known: StoreStart, { number, ids }: StoreStart): boolean {
  const between = number - known.number;
  return between >= 0 && (between >= ids.length || ids[between] === known.ids[0]);
}

/** Returns null for a member that does not count starts. */
function announcedStart({ capabilities }: PeerInfo): StoreStart | null {
  const find = (prefix: string): string =>
    capabilities.find((each) => each.startsWith(prefix))?.slice(prefix.length) ?? "";
  const number = Number(find(NUMBER));
  const ids = find(IDS).split(".");
  const isStart = Number.isInteger(number) && number > 0 && number <= MAX_NUMBER;
  return isStart && ids.every((id) => ID.test(id)) ? { number, ids } : null;
}
