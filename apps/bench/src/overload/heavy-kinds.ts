import { zstdCompressSync } from "node:zlib";
import { KvClient, type BatchPutResult, type BatchResult, type Txn } from "@dt/kv";
import { asJob, MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID, GroupAdmin } from "@dt/cluster";
import { TopicAdmin, type TopicEntry } from "@dt/mq/broker";
import { HOST, type Ports } from "./capped-cluster.ts";
import { GOOD_TOPIC } from "./good-client.ts";
import {
  compressedBatch,
  fetchRequest,
  http,
  kafka,
  produceRequest,
  TIMEOUT_MS,
  zeroRecord,
} from "./raw-requests.ts";
import { withSlowLink, type Stall } from "./slow-link.ts";

const MB = 1_000_000;
const STALL_MS = 10_000;
const SLOW_CONNECTIONS = 16;

export interface KindContext {
  readonly nodes: readonly Ports[];
  readonly raft: RaftClient;
  /** The config group's tree, which the good client uses too. */
  readonly kv: KvClient;
  /** Scales a size, count or duration. */
  readonly scaled: (full: number) => number;
  /** Waits for a request and counts its result, prefixed with `step` if given. Never rejects. */
  readonly track: (request: Promise<unknown>, step?: string) => Promise<void>;
}

/** Creates the data that a kind needs, and returns a function that sends one round of its requests. */
type Kind = (context: KindContext) => Promise<Round> | Round;
type Round = () => Promise<unknown>;

/** The kinds of heavy requests. Native clients send to the leader; all other requests go to every node. */
export const HEAVY_KINDS: Readonly<Record<string, Kind>> = {
  async "txn-ranges"(context) {
    const { kv, scaled, track } = context;
    await putKeys(context, "compared", scaled(10_000));
    const txn: Txn = {
      compare: times(128, () => ({ prefix: "compared/", is: ">", version: 0 })),
      success: [{ op: "put", key: "compared-result", value: "" }],
    };
    return async () => {
      for (const size of [1, 16, scaled(512)]) {
        await track(kv.batch(times(size, () => txn)).then(firstRejection));
      }
    };
  },

  "kafka-elements"({ nodes, scaled, track }) {
    // The first request is just within the limit, so the server must process all of it.
    const requests = [99_000, 3_000_000].map((partitions) =>
      produceRequest("missing", Buffer.alloc(0), scaled(partitions)),
    );
    return () => all(nodes, (node) => all(requests, (each) => track(kafka(node.kafka, each))));
  },

  async "etcd-ranges"(context) {
    const { nodes, scaled, track } = context;
    const range = await putEtcdValues(context, "large", scaled(300));
    const read = ({ etcd }: Ports): Promise<void> => track(http(etcd, "/v3/kv/range", range));
    return () => all([...nodes, ...nodes, ...nodes], read);
  },

  "invalid-json"({ nodes, scaled, track }) {
    const depth = scaled(100_000);
    const bodies = [
      JSON.stringify({ success: times(scaled(2_000_000), () => 0) }),
      `{"failure":[${'{"op":"txn","failure":['.repeat(depth)}${"]}".repeat(depth)}]}`,
    ];
    return () =>
      all(nodes, (node) => all(bodies, (body) => track(http(node.http, "/v1/txn", body))));
  },

  async "zstd-jobs"({ nodes, raft, scaled, track }) {
    await createTopic(raft, "jobs");
    const mq = new MqClient(raft);
    const producer = mq.producer({ timeoutMs: TIMEOUT_MS });
    const batch = compressedBatch("zstd", zstdCompressSync(zeroRecord(scaled(60 * MB))));
    const request = produceRequest("jobs", batch);
    // To find the last job of a round, the leader must unpack all the batches before it.
    let onJob = (): void => undefined;
    const onError = (error: unknown): void => void track(Promise.reject(error), "worker");
    const worker = mq.worker("tagged", "jobs", { tags: ["last"], onError });
    worker.run(() => onJob()).catch(onError);
    return async () => {
      for (let sent = 0; sent < scaled(60); sent += nodes.length) {
        await all(nodes, (node) => track(kafka(node.kafka, request)));
      }
      const job = new Promise<void>((resolve, reject) => {
        onJob = resolve;
        setTimeout(() => reject(new Error("not delivered")), TIMEOUT_MS);
      });
      const last = producer.send("jobs", asJob({ value: "" }, { tag: "last" }));
      await track(Promise.all([last, job]), "worker");
    };
  },

  "false-gzip"({ nodes, track }) {
    // If the batch were stored, the good client's consumer would fail.
    const request = produceRequest(GOOD_TOPIC, compressedBatch("gzip", Buffer.alloc(15, "x")));
    return () => all(nodes, (node) => track(kafka(node.kafka, request)));
  },

  async "busy-trees"({ nodes, raft, scaled, track }) {
    const members = nodes.map((_, index) => index + 1);
    const admin = new GroupAdmin(raft, { timeoutMs: TIMEOUT_MS });
    const groups = await admin.addAll(times(10, () => ({ kind: "tree", members })));
    const trees = groups.map(({ groupId }) => new KvClient(raft, { groupId }));
    await all(trees, (tree) => tree.get("key"));
    const value = Buffer.alloc(scaled(MB / 10), "v");
    return () =>
      all(trees, (tree) =>
        all(
          times(10, () => tree.put("key", value)),
          track,
        ),
      );
  },

  "recursive-delete"(context) {
    const { kv, scaled, track } = context;
    return async () => {
      await putKeys(context, "deleted", scaled(300_000));
      await track(kv.delete("deleted", { recursive: true }));
    };
  },

  "stalled-uploads"(context) {
    const { scaled } = context;
    const [small, medium, large] = [scaled(MB), scaled(4 * MB), scaled(24 * MB)];
    const txn = Buffer.from("{}".padEnd(medium));
    const range = Buffer.from(JSON.stringify({ key: base64("key") }).padEnd(small));
    const produce = produceRequest("missing", Buffer.alloc(large));
    const keys = times(1000, (index) => String(index).padEnd(small / 1000, "k"));
    return slowRound(context, "request", {
      native: [0.8 * small, (port) => readNatively(port, (kv) => kv.batchGet(keys, STALE))],
      http: [0.8 * medium, (port) => http(port, "/v1/txn", txn)],
      kafka: [0.8 * large, (port) => kafka(port, produce)],
      etcd: [0.8 * small, (port) => http(port, "/v3/kv/range", range)],
    });
  },

  async "unread-responses"(context) {
    const { raft, kv, scaled, track } = context;
    const values = scaled(16);
    const value = Buffer.alloc(MB, "v");
    const range = await putEtcdValues(context, "unread", values);
    await createTopic(raft, "unread");
    await using producer = new MqClient(raft).producer();
    for (let index = 0; index < values; index++) {
      await track(kv.put(`unread/${index}`, value), "setup");
      await track(producer.send("unread", { value }), "setup");
    }
    const getAll = (tree: KvClient): Promise<unknown> =>
      Promise.all(times(values, (index) => tree.get(`unread/${index}`, STALE)));
    // The first bytes pass, so that the native handshake completes.
    const afterBytes = 4096;
    return slowRound(context, "response", {
      native: [afterBytes, (port) => readNatively(port, getAll)],
      http: [afterBytes, (port) => http(port, "/v1/list/unread")],
      kafka: [afterBytes, (port) => kafka(port, fetchRequest("unread", values * MB))],
      etcd: [afterBytes, (port) => http(port, "/v3/kv/range", range)],
    });
  },
};

/** Any node serves a stale read, so the client is not redirected past the slow link. */
const STALE = { stale: true, timeoutMs: TIMEOUT_MS };

/** A round in which several connections to every port of every node stall, and then continue. */
function slowRound(
  { nodes, scaled, track }: KindContext,
  direction: Stall["direction"],
  requests: Record<keyof Ports, [afterBytes: number, send: (port: number) => Promise<unknown>]>,
): Round {
  const stallPort = (node: Ports, name: keyof Ports): Promise<void> => {
    const [afterBytes, send] = requests[name];
    return withSlowLink(node[name], { direction, afterBytes, ms: scaled(STALL_MS) }, (port) =>
      Promise.all(times(scaled(SLOW_CONNECTIONS), () => track(send(port), `${name} port`))),
    );
  };
  const names = Object.keys(requests) as (keyof Ports)[];
  return () => all(nodes, (node) => all(names, (name) => stallPort(node, name)));
}

/** Runs `read` on a new connection. */
async function readNatively(port: number, read: (kv: KvClient) => Promise<unknown>): Promise<void> {
  await using raft = new RaftClient({ endpoints: [{ host: HOST, port }] });
  await read(new KvClient(raft, { groupId: CONFIG_GROUP_ID }));
}

async function putKeys({ kv, track }: KindContext, directory: string, keys: number): Promise<void> {
  for (let first = 0; first < keys; first += 1000) {
    const puts = times(Math.min(1000, keys - first), (index) => ({
      key: `${directory}/${first + index}`,
      value: "value",
    }));
    await track(kv.batchPut(puts).then(firstRejection), "setup");
  }
}

/** Stores values of 1 MB through the etcd port, and returns the request that reads all of them. */
async function putEtcdValues(
  { nodes, track }: KindContext,
  prefix: string,
  values: number,
): Promise<string> {
  const port = nodes[0]?.etcd ?? 0;
  const value = base64("v".repeat(MB));
  for (let index = 0; index < values; index++) {
    const put = JSON.stringify({ key: base64(`${prefix}/${index}`), value });
    await track(http(port, "/v3/kv/put", put), "setup");
  }
  return JSON.stringify({ key: base64(`${prefix}/`), range_end: base64(`${prefix}0`) });
}

export function createTopic(raft: RaftClient, name: string): Promise<TopicEntry> {
  return new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS }).create({ name });
}

/** The code of the first item that a batch rejected, or `ok`. */
function firstRejection(results: readonly (BatchResult | BatchPutResult)[]): string {
  return results.find((result) => !result.isOk)?.code ?? "ok";
}

function times<T>(length: number, create: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => create(index));
}

function all<T>(items: readonly T[], run: (item: T) => Promise<unknown>): Promise<unknown> {
  return Promise.all(items.map((item) => run(item)));
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
