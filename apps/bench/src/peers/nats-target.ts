import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing";
import { pause } from "../harness/closed-loop.ts";
import { NatsConnection } from "./nats-connection.ts";

export const NATS_MISSING = "nats-server is not installed. On Debian: apt-get install nats-server";

const READY_TIMEOUT_MS = 30_000;
const STREAM = "BENCH";
const SUBJECT = "bench";
/** Answers to the bench itself, and acknowledgements of messages by the slot that has sent them. */
const INBOX = "_INBOX.bench";

export function isNatsInstalled(): boolean {
  return spawnSync("nats-server", ["--version"], { stdio: "ignore" }).status === 0;
}

/** Servers of NATS with a JetStream on files, on loopback. It acknowledges before its disk has anything: it does not sync. */
export class NatsTarget {
  readonly #processes: readonly ChildProcess[];
  readonly #scratch: string;
  readonly #port: number;
  #connection: NatsConnection | null = null;
  #onAnswer: (text: string) => void = () => {};
  readonly #waiting = new Map<string, { left: number; readonly resolve: () => void }>();
  #batch: Buffer = Buffer.alloc(0);
  #onConsumed: (reply: string) => void = () => {};

  static async open(nodes: number, directory: string): Promise<NatsTarget> {
    const scratch = mkdtempSync(join(directory, "dt-nats-"));
    const ports = await freePorts(nodes * 2);
    const routes = ports.slice(nodes).map((port) => `nats://127.0.0.1:${port}`);
    const processes = ports
      .slice(0, nodes)
      .map((port, i) =>
        spawn(
          "nats-server",
          [
            ["--addr", "127.0.0.1", "--port", String(port), "--name", `n${i + 1}`],
            ["--jetstream", "--store_dir", join(scratch, `n${i + 1}`)],
            nodes === 1
              ? []
              : [
                  "--cluster_name",
                  "bench",
                  "--cluster",
                  routes[i] ?? "",
                  "--routes",
                  routes.join(","),
                ],
          ].flat(),
          { stdio: "ignore" },
        ),
      );
    const target = new NatsTarget(processes, scratch, ports[0] ?? 0);
    try {
      await target.#makeStream(nodes);
      return target;
    } catch (error) {
      await target.close();
      throw error;
    }
  }

  private constructor(processes: readonly ChildProcess[], scratch: string, port: number) {
    this.#processes = processes;
    this.#scratch = scratch;
    this.#port = port;
  }

  get pids(): number[] {
    return this.#processes.map(({ pid }) => pid ?? 0);
  }

  /** The messages of `publish`, with a place for the slot that waits for their acknowledgements. */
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

  /**
   * Reads all messages of the stream, in batches. With `all` the last message of a batch acknowledges those before it, with `explicit`
   * each does so by itself.
   */
  async consume(total: number, batch: number, acks: "all" | "explicit"): Promise<void> {
    const name = `c${Date.now()}`;
    const config = {
      durable_name: name,
      ack_policy: acks,
      deliver_policy: "all",
      max_ack_pending: -1,
    };
    await this.#ask(`$JS.API.CONSUMER.DURABLE.CREATE.${STREAM}.${name}`, {
      stream_name: STREAM,
      config,
    });
    const next = `PUB $JS.API.CONSUMER.MSG.NEXT.${STREAM}.${name} ${INBOX}.next`;
    const pull = (): void => {
      const wanted = JSON.stringify({ batch, expires: 30_000_000_000 });
      this.#connection?.write(`${next} ${wanted.length}\r\n${wanted}\r\n`);
    };
    let count = 0;
    let answer = "";
    await new Promise<void>((resolve) => {
      this.#onConsumed = (reply) => {
        count++;
        const isLast = count % batch === 0 || count === total;
        if (isLast || acks === "explicit") {
          answer += `PUB ${reply} 4\r\n+ACK\r\n`;
        }
        if (isLast) {
          this.#connection?.write(answer);
          answer = "";
          pull();
        }
        if (count === total) {
          resolve();
        }
      };
      // Another batch is on its way while one is acknowledged.
      pull();
      pull();
    });
  }

  async close(): Promise<void> {
    this.#connection?.close();
    for (const child of this.#processes) {
      if (child.exitCode === null && child.signalCode === null) {
        child.kill("SIGKILL");
        await once(child, "exit");
      }
    }
    rmSync(this.#scratch, { recursive: true, force: true });
  }

  async #makeStream(replicas: number): Promise<void> {
    const endMs = performance.now() + READY_TIMEOUT_MS;
    const config = { name: STREAM, subjects: [SUBJECT], storage: "file", num_replicas: replicas };
    for (;;) {
      try {
        this.#connection ??= await this.#connect();
        const answer = await this.#ask(`$JS.API.STREAM.CREATE.${STREAM}`, config);
        if (!answer.includes('"error"')) {
          return;
        }
        throw new Error(answer);
      } catch (error) {
        if (performance.now() > endMs) {
          throw new Error("nats-server did not become ready", { cause: error });
        }
        await pause(200);
      }
    }
  }

  async #connect(): Promise<NatsConnection> {
    const connection = await NatsConnection.open(this.#port);
    connection.subscribe(`${INBOX}.>`, (subject, reply, buf, start, end) => {
      const waiting = this.#waiting.get(subject);
      if (waiting !== undefined) {
        waiting.left--;
        if (waiting.left === 0) {
          this.#waiting.delete(subject);
          waiting.resolve();
        }
      } else if (subject === SUBJECT) {
        // A message that was pulled keeps the subject that it was sent to.
        this.#onConsumed(reply);
      } else {
        // News about a pull is of no interest.
        this.#onAnswer(buf.toString("utf8", start, end));
      }
    });
    return connection;
  }

  #ask(subject: string, question: object): Promise<string> {
    const text = JSON.stringify(question);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`no answer to ${subject}`)), 2000);
      this.#onAnswer = (answer) => {
        clearTimeout(timer);
        resolve(answer);
      };
      this.#connection?.write(
        `PUB ${subject} ${INBOX}.answer ${Buffer.byteLength(text)}\r\n${text}\r\n`,
      );
    });
  }
}
