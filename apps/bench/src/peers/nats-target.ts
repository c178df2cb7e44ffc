import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { NatsConnection } from "./nats-connection.ts";
import { poll } from "../harness/wait.ts";
import { PeerServers } from "./peer-servers.ts";

const READY_TIMEOUT_MS = 30_000;
const API_TIMEOUT_MS = 2000;
/** JetStream can drop a message without a response while a stream has no leader. */
const PUBLISH_TIMEOUT_MS = 10_000;
/** Streams are created concurrently, because each waits for its election. */
const CREATORS = 20;
const STREAM = "BENCH";
const SUBJECT = "bench";
/** The inbox for API responses and for the acknowledgements of each slot. */
const INBOX = "_INBOX.bench";

/** NATS servers on loopback with file-based JetStream. They acknowledge messages without syncing. */
export class NatsTarget extends PeerServers {
  #connection: NatsConnection | null = null;
  /** The callbacks of the requests in flight, by reply subject. */
  readonly #requests = new Map<string, (text: string) => void>();
  #requestCount = 0;
  readonly #waiting = new Map<string, { left: number; readonly resolve: () => void }>();
  #batch: Buffer = Buffer.alloc(0);
  #onConsumed: (reply: string) => void = () => {};

  static open(nodes: number, directory: string): Promise<NatsTarget> {
    const target = new NatsTarget(directory, "nats");
    return target.started(target.#start(nodes));
  }

  /** Prepares the batch for `publish`, with a placeholder for the slot in each reply subject. */
  prepare(value: Buffer, count: number): void {
    const head = `PUB ${SUBJECT} ${INBOX}.00000000 ${value.length}\r\n`;
    const frame = Buffer.concat([Buffer.from(head), value, Buffer.from("\r\n")]);
    this.#batch = Buffer.concat(Array.from({ length: count }, () => frame));
  }

  /** Sends the prepared messages; resolves when each is acknowledged. */
  publish(slot: number, count: number): Promise<void> {
    const name = String(slot).padStart(8, "0");
    const bytes = Buffer.from(this.#batch);
    const frameBytes = bytes.length / count;
    const at = `PUB ${SUBJECT} ${INBOX}.`.length;
    for (let frame = 0; frame < bytes.length; frame += frameBytes) {
      bytes.write(name, frame + at, "latin1");
    }
    return new Promise((resolve) => {
      this.#waiting.set(`${INBOX}.${name}`, { left: count, resolve });
      this.#connection?.write(bytes);
    });
  }

  /** Creates the streams for `publishTo`. */
  async addStreams(count: number, replicas: number): Promise<void> {
    const create = async (_: unknown, first: number): Promise<void> => {
      for (let stream = first; stream < count; stream += CREATORS) {
        await poll(READY_TIMEOUT_MS, 200, () =>
          this.#createStream(0, replicas, String(stream)).catch(
            (cause: unknown) => new Error(`cannot create stream ${stream}`, { cause }),
          ),
        );
      }
    };
    await Promise.all(Array.from({ length: CREATORS }, create));
  }

  /** Sends one message to a stream. Rejects unless the stream has stored it. */
  publishTo(stream: number, value: Buffer): Promise<void> {
    return this.#send(SUBJECT + String(stream), value, PUBLISH_TIMEOUT_MS);
  }

  /**
   * Reads all messages of the stream in batches. With `all`, the last message of a batch
   * acknowledges the earlier ones. With `explicit`, each is acknowledged individually.
   */
  async consume(total: number, batch: number, acks: "all" | "explicit"): Promise<void> {
    const name = `c${Date.now()}`;
    const config = {
      durable_name: name,
      ack_policy: acks,
      deliver_policy: "all",
      max_ack_pending: -1,
    };
    await this.#request(`$JS.API.CONSUMER.DURABLE.CREATE.${STREAM}.${name}`, {
      stream_name: STREAM,
      config,
    });
    const next = `PUB $JS.API.CONSUMER.MSG.NEXT.${STREAM}.${name} ${INBOX}.next`;
    const pull = (): void => {
      const wanted = JSON.stringify({ batch, expires: 30_000_000_000 });
      this.#connection?.write(`${next} ${wanted.length}\r\n${wanted}\r\n`);
    };
    let count = 0;
    let response = "";
    await new Promise<void>((resolve) => {
      this.#onConsumed = (reply) => {
        count++;
        const isLast = count % batch === 0 || count === total;
        if (isLast || acks === "explicit") {
          response += `PUB ${reply} 4\r\n+ACK\r\n`;
        }
        if (isLast) {
          this.#connection?.write(response);
          response = "";
          pull();
        }
        if (count === total) {
          resolve();
        }
      };
      // Keep a second batch in flight while one is acknowledged.
      pull();
      pull();
    });
  }

  protected override disconnect(): void {
    this.#connection?.close();
  }

  async #start(nodes: number): Promise<void> {
    const ports = await freePorts(nodes * 2);
    const routes = ports.slice(nodes).map((port) => `nats://127.0.0.1:${port}`);
    for (const [i, route] of routes.entries()) {
      const cluster = ["--cluster_name", "bench", "--cluster", route, "--routes", routes.join(",")];
      this.spawn("nats-server", [
        ["--addr", "127.0.0.1", "--port", String(ports[i]), "--name", `n${i + 1}`],
        ["--jetstream", "--store_dir", join(this.scratch.path, `n${i + 1}`)],
        nodes === 1 ? [] : cluster,
      ]);
    }
    await poll(READY_TIMEOUT_MS, 200, () =>
      this.#createStream(ports[0] ?? 0, nodes).catch(
        (cause: unknown) => new Error("nats-server did not become ready", { cause }),
      ),
    );
  }

  async #createStream(port: number, replicas: number, suffix = ""): Promise<void> {
    this.#connection ??= await this.#connect(port);
    const config = {
      name: STREAM + suffix,
      subjects: [SUBJECT + suffix],
      storage: "file",
      num_replicas: replicas,
    };
    await this.#request(`$JS.API.STREAM.CREATE.${config.name}`, config);
  }

  async #connect(port: number): Promise<NatsConnection> {
    const connection = await NatsConnection.open(port);
    connection.subscribe(`${INBOX}.>`, (subject, reply, buf, start, end) => {
      const waiting = this.#waiting.get(subject);
      if (waiting !== undefined) {
        waiting.left--;
        if (waiting.left === 0) {
          this.#waiting.delete(subject);
          waiting.resolve();
        }
      } else if (subject === SUBJECT) {
        // A pulled message keeps its original subject.
        this.#onConsumed(reply);
      } else {
        // A response. Status messages for a pull also arrive here and are ignored.
        this.#requests.get(subject)?.(buf.toString("utf8", start, end));
      }
    });
    return connection;
  }

  #request(subject: string, request: object): Promise<void> {
    return this.#send(subject, Buffer.from(JSON.stringify(request)), API_TIMEOUT_MS);
  }

  async #send(subject: string, body: Buffer, timeoutMs: number): Promise<void> {
    const inbox = `${INBOX}.r${this.#requestCount++}`;
    const { promise, resolve } = Promise.withResolvers<string>();
    const timer = setTimeout(resolve, timeoutMs, "");
    this.#requests.set(inbox, resolve);
    const head = `PUB ${subject} ${inbox} ${body.length}\r\n`;
    this.#connection?.write(Buffer.concat([Buffer.from(head), body, Buffer.from("\r\n")]));
    const response = await promise;
    clearTimeout(timer);
    this.#requests.delete(inbox);
    if (response === "" || response.includes('"error"')) {
      throw new Error(`${subject}: ${response || "no response"}`);
    }
  }
}
