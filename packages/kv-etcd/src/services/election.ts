import type { KvClient, KvEntry } from "@dt/kv";
import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { endOf, type EtcdOrigin } from "./auth.ts";
import { toBytes, toKeyValue, toText, type EtcdStore } from "./store.ts";
import { joinQueue, readFirstWaiter, waitForTurn } from "./wait-queue.ts";
import { fromLeaseId, toLeaseId, toRevision } from "./numbers.ts";

const NOTHING = new Uint8Array();

/** Identifies a leadership. */
interface LeaderKey {
  readonly name?: Uint8Array;
  readonly key?: Uint8Array;
  readonly rev?: string;
  readonly lease?: string;
}

export interface CampaignRequest {
  readonly name?: Uint8Array;
  readonly lease?: string;
  readonly value?: Uint8Array;
}

/** Responds when the caller is elected. */
export async function campaign(
  store: EtcdStore,
  { name = NOTHING, lease = "0", value = NOTHING }: CampaignRequest,
  origin: EtcdOrigin,
): Promise<Plain> {
  const client = await store.client();
  const queue = toText(name);
  const position = await joinQueue(client, queue, toLeaseId(lease), value);
  const leader = {
    name,
    key: toBytes(position.key),
    rev: position.createRevision,
    lease: fromLeaseId(position.lease),
  };
  const revision = await waitForTurn(store, queue, position, endOf(origin));
  return { header: store.header(revision), leader };
}

export interface ProclaimRequest {
  readonly leader?: LeaderKey;
  readonly value?: Uint8Array;
}

/** Updates the leader's value without a new election. */
export async function proclaim(
  store: EtcdStore,
  { leader = {}, value = NOTHING }: ProclaimRequest,
): Promise<Plain> {
  const client = await store.client();
  const { isSuccess, revision } = await client.txn({
    compare: [isElected(leader)],
    success: [{ op: "put", key: toText(leader.key ?? NOTHING), value, keepLease: true }],
  });
  if (!isSuccess) {
    throw new EtcdError(GrpcStatus.unknown, "election: not leader");
  }
  return { header: store.header(revision) };
}

export async function resign(
  store: EtcdStore,
  { leader = {} }: { readonly leader?: LeaderKey },
): Promise<Plain> {
  const client = await store.client();
  const { revision } = await client.txn({
    compare: [isElected(leader)],
    success: [{ op: "delete", key: toText(leader.key ?? NOTHING) }],
  });
  return { header: store.header(revision) };
}

interface LeaderRequest {
  readonly name?: Uint8Array;
}

export async function leaderOf(
  store: EtcdStore,
  { name = NOTHING }: LeaderRequest,
): Promise<Plain> {
  const { entries, revision } = await readFirstWaiter(await store.client(), toText(name));
  const [first] = entries;
  if (first === undefined) {
    throw new EtcdError(GrpcStatus.unknown, "election: no leader");
  }
  return toLeader(store, first, revision);
}

/** Streams each new leader and each proclaimed value until the caller disconnects. */
export async function observe(
  store: EtcdStore,
  { name = NOTHING }: LeaderRequest,
  origin: EtcdOrigin,
  send: (response: Plain) => Promise<void>,
): Promise<void> {
  const queue = toText(name);
  const signal = endOf(origin);
  let sentRevision = 0;
  const sendLeader = async (client: KvClient): Promise<number> => {
    const { entries, revision } = await readFirstWaiter(client, queue);
    const [first] = entries;
    if (first !== undefined && first.node.modRevision !== sentRevision) {
      sentRevision = first.node.modRevision;
      await send(toLeader(store, first, revision));
    }
    return revision;
  };
  const follow = async (client: KvClient): Promise<void> => {
    const from = (await sendLeader(client)) + 1;
    for await (const { events } of await client.watch(`${queue}/`, {
      prefix: true,
      from,
      signal,
    })) {
      if (events.length > 0) {
        await sendLeader(client);
      }
    }
  };
  await store.withClient(signal, follow);
}

function isElected({ key = NOTHING, rev = "0" }: LeaderKey): {
  readonly key: string;
  readonly createRevision: number;
} {
  return { key: toText(key), createRevision: toRevision(rev) };
}

function toLeader(store: EtcdStore, { key, node }: KvEntry, revision: number): Plain {
  return { header: store.header(revision), kv: toKeyValue(key, node) };
}
