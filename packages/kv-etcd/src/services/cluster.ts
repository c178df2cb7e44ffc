import { hasDefaultLimits, MAX_HISTORY_BYTES } from "@dt/kv/internal";
import { memoryBudget } from "@dt/rpc/internal";
import { EtcdError, GrpcStatus, NO_LEADER } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import type { EtcdStore } from "./store.ts";

/** Clients enable features by version. Kubernetes relies on progress requests from 3.5.13, and kubeadm requires this one. */
export const ETCD_VERSION = "3.5.24";
export const CLUSTER_VERSION = "3.5.0";
/** More revisions than any history can hold. */
const ALL_REVISIONS = 1e9;
/** One page. etcdctl 3.6 divides by the size, so a node without a replica cannot report 0. */
const MIN_DB_BYTES = 4096;

export async function memberList(store: EtcdStore): Promise<Plain> {
  const [members] = await Promise.all([store.host.members(), store.host.refreshTerm?.()]);
  return {
    header: store.header(),
    members: members.map(({ nodeId, peerUrls, clientUrls }) => ({
      ID: nodeId,
      name: `node-${nodeId}`,
      peerURLs: peerUrls,
      clientURLs: clientUrls,
    })),
  };
}

export async function status(store: EtcdStore): Promise<Plain> {
  const { leaderId, term, index } = await store.host.status();
  const hasLeader = leaderId !== 0;
  if (hasLeader) {
    await store.revision();
  }
  const bytes = Math.max(MIN_DB_BYTES, await store.host.diskBytes());
  return {
    header: store.header(),
    version: ETCD_VERSION,
    dbSize: bytes,
    dbSizeInUse: bytes,
    leader: leaderId,
    raftIndex: index,
    raftTerm: Math.max(term, store.host.term()),
    raftAppliedIndex: index,
    errors: hasLeader ? [] : [NO_LEADER],
  };
}

/** Any member accepts this request. */
export async function moveLeader(
  store: EtcdStore,
  { targetID = "0" }: { readonly targetID?: string },
): Promise<Plain> {
  const members = await store.host.members();
  if (!members.some(({ nodeId }) => String(nodeId) === targetID)) {
    throw new EtcdError(GrpcStatus.precondition, "etcdserver: bad leader transferee");
  }
  await store.host.moveLeader(Number(targetID));
  await store.host.refreshTerm?.();
  return { header: store.header() };
}

/** There are no alarms. A full disk rejects writes directly. */
export async function alarm(
  _store: EtcdStore,
  { action = "GET" }: { readonly action?: string },
): Promise<Plain> {
  if (action === "ACTIVATE") {
    throw new EtcdError(GrpcStatus.unimplemented, "etcdserver: alarms are not supported");
  }
  return { alarms: [] };
}

/** Does nothing, because space is reclaimed automatically. */
export async function defragment(store: EtcdStore): Promise<Plain> {
  await store.host.refreshTerm?.();
  return { header: store.header() };
}

/** A client that compacts expects all later revisions to remain, so its first request lifts the default limits. */
export async function compact(
  store: EtcdStore,
  { revision: wanted = "0" }: { readonly revision?: string },
): Promise<Plain> {
  const revision = Number(wanted);
  if (revision > (await store.revision())) {
    const text = "etcdserver: mvcc: required revision is a future revision";
    throw new EtcdError(GrpcStatus.outOfRange, text);
  }
  const client = await store.client();
  const kept = await client.keepHistory();
  const isFirst = hasDefaultLimits(kept);
  // The history of a new store starts at revision 2.
  if (revision < 0 || (!isFirst && kept.oldestRevision >= Math.max(3, revision))) {
    const text = "etcdserver: mvcc: required revision has been compacted";
    throw new EtcdError(GrpcStatus.outOfRange, text);
  }
  if (isFirst) {
    const bytes = Math.min(Math.max(kept.bytes, memoryBudget.historyLimitBytes), MAX_HISTORY_BYTES);
    await client.keepHistory({ revisions: ALL_REVISIONS, bytes });
  }
  await client.compact(revision);
  return { header: store.header() };
}

/** As in etcd, gRPC health reports only that the process serves. */
export async function health(
  _store: EtcdStore,
  { service = "" }: { readonly service?: string },
): Promise<Plain> {
  if (service !== "") {
    throw new EtcdError(GrpcStatus.notFound, "unknown service");
  }
  return { status: "SERVING" };
}
