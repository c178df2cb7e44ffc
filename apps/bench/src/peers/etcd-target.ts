import { join } from "node:path";
import { BinaryWriter, BinaryReader } from "@dt/codec";
import { settled } from "@dt/codec/internal";
import { freePorts } from "@dt/raft/testing/internal";
import type { Client } from "@grpc/grpc-js";
import { grpc } from "./grpc.ts";
import { poll } from "../harness/wait.ts";
import type { Host } from "../network/hosts.ts";
import { PeerServers } from "./peer-servers.ts";

const READY_TIMEOUT_MS = 15_000;
/** The number of connections. With etcd's defaults, each carries at most 100 concurrent streams. */
const CHANNELS = 16;
const OWN_CONNECTION = { "grpc.use_local_subchannel_pool": 1 } as const;
const PUT_PATH = "/etcdserverpb.KV/Put";

interface PutRequest {
  readonly key: string;
  readonly value: Buffer;
}

/** An etcd cluster that syncs every write, by default on loopback. It is accessed over gRPC. */
export class EtcdTarget extends PeerServers {
  readonly #clients: Client[] = [];
  readonly #watching: Client[] = [];
  /** The address of the first node. */
  #address = "";
  #next = 0;
  /** The client addresses of all nodes, separated by commas. */
  endpoints = "";

  static open(
    nodes: number,
    directory: string,
    hosts: readonly Host[] = [],
    flags: string[] = [],
  ): Promise<EtcdTarget> {
    const target = new EtcdTarget(directory, "etcd");
    return target.started(target.#start(nodes, hosts, flags));
  }

  put(key: string, value: Buffer): Promise<void> {
    const client = this.#clients[this.#next++ % this.#clients.length];
    // The response is ignored, but null would count as a missing response.
    return settled((done) =>
      client?.makeUnaryRequest(
        PUT_PATH,
        encodePut,
        () => true,
        { key, value },
        (error) => done(error),
      ),
    );
  }

  /** Undefined during an election. */
  async leaderPid(): Promise<number | undefined> {
    const metrics = await Promise.all(
      this.endpoints
        .split(",")
        .map(async (address) => (await fetch(`http://${address}/metrics`)).text()),
    );
    return this.pids[metrics.findIndex((text) => /^etcd_server_is_leader 1$/mu.test(text))];
  }

  /** Calls `onEvent` with the key of each event below `prefix`. Uses a separate connection from the writes. */
  watch(prefix: string, onEvent: (key: string) => void): Promise<void> {
    const client = new grpc.Client(
      this.#address,
      grpc.credentials.createInsecure(),
      OWN_CONNECTION,
    );
    this.#watching.push(client);
    return watchEtcd(client, prefix, onEvent);
  }

  protected override disconnect(): void {
    for (const client of [...this.#clients, ...this.#watching]) {
      client.close();
    }
  }

  async #start(nodes: number, hosts: readonly Host[], flags: string[]): Promise<void> {
    const addresses = (await freePorts(nodes * 2)).map(
      (port, i) => `${hosts[i % nodes]?.address ?? "127.0.0.1"}:${port}`,
    );
    const names = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
    const peerUrl = (i: number) => `http://${addresses[nodes + i]}`;
    const clientUrl = (i: number) => `http://${addresses[i]}`;
    const initialCluster = names.map((name, i) => `${name}=${peerUrl(i)}`).join(",");
    for (const [i, name] of names.entries()) {
      const host = hosts[i];
      this.spawn(host ? "nsenter" : "etcd", [
        host ? [...host.enter, "etcd"] : [],
        flags,
        ["--name", name],
        ["--data-dir", join(this.scratch.path, name)],
        ["--listen-client-urls", clientUrl(i)],
        ["--advertise-client-urls", clientUrl(i)],
        ["--listen-peer-urls", peerUrl(i)],
        ["--initial-advertise-peer-urls", peerUrl(i)],
        ["--initial-cluster", initialCluster],
        ["--log-level", "error"],
        // etcd keeps every version until compaction, so a long run needs a large quota.
        ["--quota-backend-bytes", String(8 * 2 ** 30)],
      ]);
    }
    this.endpoints = addresses.slice(0, nodes).join(",");
    this.#address = addresses[0] ?? "";
    for (let i = 0; i < CHANNELS; i++) {
      const address = addresses[i % nodes] ?? "";
      this.#clients.push(
        new grpc.Client(address, grpc.credentials.createInsecure(), OWN_CONNECTION),
      );
    }
    const endMs = performance.now() + READY_TIMEOUT_MS;
    for (let ready = 0; ready < CHANNELS; ready++) {
      await poll(endMs - performance.now(), 100, () =>
        this.put("bench/ready", Buffer.from("1")).catch(
          (cause: unknown) => new Error("etcd did not become ready", { cause }),
        ),
      );
    }
  }
}

/** `message PutRequest { bytes key = 1; bytes value = 2; }` of etcd's public API. */
function encodePut(request: PutRequest): Buffer {
  const writer = new BinaryWriter();
  const bytes = writer.uint32(10).string(request.key).uint32(18).bytes(request.value).finish();
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

const WATCH_PATH = "/etcdserverpb.Watch/Watch";

/** Calls `onEvent` with the key of each event below `prefix`. Resolves when the watch is created. */
function watchEtcd(client: Client, prefix: string, onEvent: (key: string) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const stream = client.makeBidiStreamRequest(WATCH_PATH, encodePrefix, readKeys);
    stream.on("error", reject);
    stream.on("data", (keys: readonly string[]) => {
      // The first response confirms that the watch was created.
      resolve();
      keys.forEach(onEvent);
    });
    stream.write(prefix);
  });
}

/**
 * `message WatchRequest { WatchCreateRequest create_request = 1; }` of etcd's public API, with
 * `message WatchCreateRequest { bytes key = 1; bytes range_end = 2; }`
 */
function encodePrefix(prefix: string): Buffer {
  const last = prefix.length - 1;
  const end = prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  const create = new BinaryWriter().uint32(10).string(prefix).uint32(18).string(end).finish();
  const bytes = new BinaryWriter().uint32(10).bytes(create).finish();
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** `message WatchResponse { repeated Event events = 11; }`, each with `KeyValue kv = 2`, which has `bytes key = 1`. */
function readKeys(bytes: Buffer): readonly string[] {
  return fieldsOf(bytes, 11).flatMap((event) =>
    fieldsOf(event, 2).flatMap((pair) => fieldsOf(pair, 1).map(String)),
  );
}

function fieldsOf(bytes: Uint8Array, field: number): Buffer[] {
  const reader = new BinaryReader(bytes);
  const found: Buffer[] = [];
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === ((field << 3) | 2)) {
      found.push(Buffer.from(reader.bytes()));
    } else {
      reader.skip(tag & 7);
    }
  }
  return found;
}
