import { writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { blob, openFrames, request, text, type Frames } from "@dt/test-kit/kafka-frames";
import pino from "pino";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { selfSignedCertificate } from "./certificate.ts";
import { ask, startNodes } from "./monitored-nodes.ts";
import { startSecured } from "./secured-node.ts";

const host = "127.0.0.1";

/** Starts a node with TLS on all four ports, and collects its warnings. */
async function startWithTls() {
  const directory = scratchDirectory();
  const { cert, key } = await selfSignedCertificate();
  writeFileSync(join(directory, "node.crt"), cert);
  writeFileSync(join(directory, "node.key"), key);
  const [kafka = 0, etcd = 0] = await freePorts(2);
  const sections = {
    tls: { certFile: "node.crt", keyFile: "node.key", caFile: "node.crt" },
    kafka: { listen: { port: kafka } },
    etcd: { listen: { port: etcd } },
  };
  const lines: { readonly address?: string }[] = [];
  const logger = pino({ level: "warn" }, { write: (line) => void lines.push(JSON.parse(line)) });
  const [node] = await startNodes(1, 1, sections, directory, onTestFinished, logger);
  const ports = { native: node?.port ?? 0, http: node?.httpPort ?? 0, kafka, etcd };
  return { ports, ca: cert, lines };
}

function whenClosed(socket: Socket): Promise<unknown> {
  onTestFinished(() => void socket.destroy());
  return new Promise((resolve) => {
    socket
      .on("error", () => {})
      .on("close", resolve)
      .resume();
  });
}

/** Sends the PLAIN password on all connections at once, and resolves with the distinct error codes. */
async function logIn(clients: readonly Frames[], user: string): Promise<(number | undefined)[]> {
  const send = (message: Buffer): Promise<(Buffer | null)[]> => {
    clients.forEach((frames) => frames.send(message));
    return Promise.all(clients.map((frames) => frames.next()));
  };
  await send(request(17, 1, text("PLAIN")));
  const responses = await send(request(36, 0, blob(Buffer.from(`\0${user}\0${user}`))));
  return [...new Set(responses.map((response) => response?.readInt16BE(4)))];
}

test("every port closes a connection that does not complete its handshake", async () => {
  const { ports, ca } = await startWithTls();
  const open = new Set<string>();
  const watch = (name: string, socket: Socket): void => {
    open.add(name);
    void whenClosed(socket).then(() => open.delete(name));
  };
  Object.entries(ports).forEach(([name, port]) => watch(name, connect({ host, port })));
  const preface = connectTls({ host, port: ports.etcd, ca, ALPNProtocols: ["h2"] });
  preface.write("PRI");
  watch("HTTP/2", preface);
  await until(
    () => `the end of ${[...open].join(", ")}`,
    () => open.size === 0,
    25_000,
  );
  expect(open).toEqual(new Set());
});

test("failed handshakes and invalid requests take a few lines, which name the client", async () => {
  const { ports, ca, lines } = await startWithTls();
  const before = lines.length;
  for (let count = 0; count < 30; count++) {
    // These clients do not trust the node's certificate.
    await Promise.all(Object.values(ports).map((port) => whenClosed(connectTls({ host, port }))));
    await Promise.all(
      Object.values(ports).map((port) =>
        whenClosed(connectTls({ host, port, ca }).end(blob(request(900 + (count % 2), 0)))),
      ),
    );
  }
  const added = lines.slice(before);
  expect(added.length).toBeGreaterThanOrEqual(3);
  expect(added.length).toBeLessThan(10);
  expect(added.filter(({ address }) => address?.startsWith(`${host}:`) !== true)).toEqual([]);
});

test("a burst of right passwords is accepted on the Kafka and HTTP ports", async () => {
  const node = await startSecured("kafka", false, onTestFinished);
  const clients = Array.from({ length: 40 }, () => openFrames(host, node.port));
  onTestFinished(() => clients.forEach(({ socket }) => socket.destroy()));
  expect(await logIn(clients, "alice")).toEqual([0]);

  const statusesOf = async (login: string): Promise<number[]> => {
    const headers = { Authorization: `Basic ${Buffer.from(login).toString("base64")}` };
    const responses = await Promise.all(
      clients.map(() => ask(node.httpPort, "/v1/kv/a", { headers })),
    );
    return responses.map(({ status }) => status);
  };
  expect(new Set(await statusesOf("root:root"))).toEqual(new Set([404]));
  // Waiting in the queue does not bypass the limit of failures.
  expect(await statusesOf("bob:wrong")).toContain(429);
});

test("a second login cannot change the user of a Kafka connection", async () => {
  const node = await startSecured("kafka", false, onTestFinished);
  const frames = openFrames(host, node.port);
  expect(await logIn([frames], "alice")).toEqual([0]);
  expect(await logIn([frames], "alice")).toEqual([0]);
  expect(await logIn([frames], "root")).toEqual([58]);
  expect(await frames.next()).toBeNull();
});
