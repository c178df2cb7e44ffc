import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { expect, onTestFinished } from "vitest";

const HOST = "127.0.0.1";

/** Starts `dt server` with the console, etcd and Kafka ports, makes a request to each, and stops it. */
export async function expectServerWithAllPorts(dt: string, env = process.env): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "dt-all-ports-"));
  const [port = 0, http = 0, etcd = 0, kafka = 0] = await freePorts(4);
  const config = {
    cluster: { id: "all-ports", members: [{ id: 1, host: HOST, port }] },
    node: { id: 1 },
    dataDir: "data",
    http: { listen: { port: http }, api: true, console: true },
    etcd: { listen: { port: etcd } },
    kafka: { listen: { port: kafka } },
  };
  writeFileSync(join(directory, "server.yaml"), JSON.stringify(config));
  const server = spawn(process.execPath, [dt, "server", "--config", "server.yaml"], {
    cwd: directory,
    env,
  });
  const closed = once(server, "close");
  onTestFinished(async () => {
    server.kill("SIGKILL");
    await closed;
    rmSync(directory, { recursive: true, force: true });
  });
  await untilPrinted('"serving"', server.stdout, server.stderr);

  for (const [file, content] of [
    ["", "console.js"],
    ["console.js", "fetch("],
  ] as const) {
    const response = await fetch(`http://${HOST}:${http}/console/${file}`);
    expect(await response.text()).toContain(content);
  }

  const pair = { key: btoa("color"), value: btoa("blue") };
  // The first request creates the group for etcd's keys.
  await expect.poll(() => postToEtcd(etcd, "put", pair)).toBeDefined();
  expect(await postToEtcd(etcd, "range", { key: pair.key })).toMatchObject({ kvs: [pair] });

  expect(await kafkaApiVersions(kafka, 7)).toEqual({ correlationId: 7, errorCode: 0 });

  server.kill("SIGTERM");
  expect(await closed).toEqual([0, null]);
}

/** Resolves when one of the streams has printed `wanted`. Rejects with their output if all end first. */
export function untilPrinted(wanted: string, ...outputs: NodeJS.ReadableStream[]): Promise<void> {
  return new Promise((resolve, reject) => {
    let text = "";
    for (const output of outputs) {
      output.on("data", (chunk: Buffer) => {
        text += chunk.toString();
        if (text.includes(wanted)) {
          resolve();
        }
      });
    }
    Promise.all(outputs.map((output) => once(output, "end"))).then(
      () => reject(new Error(`the process ended with: ${text}`)),
      reject,
    );
  });
}

async function postToEtcd(port: number, method: string, body: object): Promise<unknown> {
  const url = `http://${HOST}:${port}/v3/kv/${method}`;
  const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
  const result: unknown = await response.json();
  expect({ status: response.status, result }).toMatchObject({ status: 200 });
  return result;
}

async function kafkaApiVersions(port: number, correlationId: number): Promise<object> {
  const request = Buffer.alloc(14);
  request.writeInt32BE(request.length - 4, 0);
  request.writeInt16BE(18, 4); // ApiVersions, version 0, with an empty client id
  request.writeInt32BE(correlationId, 8);
  const socket = connect(port, HOST);
  socket.write(request);
  let response = Buffer.alloc(0);
  for await (const chunk of socket) {
    response = Buffer.concat([response, chunk as Buffer]);
    if (response.length >= 10) {
      break;
    }
  }
  return { correlationId: response.readInt32BE(4), errorCode: response.readInt16BE(8) };
}
