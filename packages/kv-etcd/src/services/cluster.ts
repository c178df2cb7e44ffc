import { EtcdError, GrpcStatus, NO_LEADER } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { LITTLE, type EtcdStore } from "./store.ts";

/** The etcd version that this API matches. Clients enable features based on it. */
export const ETCD_VERSION = "3.4.0";

export async function memberList(store: EtcdStore): Promise<Plain> {
  const members = await store.host.members();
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
  const bytes = await store.host.diskBytes();
  return {
    header: store.header(),
    version: ETCD_VERSION,
    dbSize: bytes,
    dbSizeInUse: bytes,
    leader: leaderId,
    raftIndex: index,
    raftTerm: term,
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
  return { header: store.header() };
}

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
  // The revision before the floor is still readable, so this read fails if the history already
  // starts at `revision` or later.
  await client.count(LITTLE, { revision: Math.max(1, revision - 2) });
  await client.compact(revision);
  return { header: store.header() };
}
