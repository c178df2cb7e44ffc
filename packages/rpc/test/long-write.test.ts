import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import * as tls from "node:tls";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { Counters } from "../src/counters.ts";
import { ONE_WAY_BYTE } from "../src/wire/frame.ts";
import { SendBuffer } from "../src/socket/send-buffer.ts";
import { Authority } from "./support/certificates.ts";

const ours = await Authority.create("ours");
const certificate = await ours.issue("server");
const FRAME_BYTES = 32 * 1024 * 1024;

test.each(["TCP", "TLS"])("the progress of a long write is visible over %s", async (transport) => {
  const accepted: Socket[] = [];
  const isTls = transport === "TLS";
  const server = isTls
    ? tls.createServer(certificate, (socket) => accepted.push(socket))
    : createServer((socket) => accepted.push(socket));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const options = { host: "127.0.0.1", port };
  const peer = isTls ? tls.connect({ ...options, ca: ours.cert }) : connect(options);
  onTestFinished(() => {
    peer.destroy();
    accepted[0]?.destroy();
    server.close();
  });
  await until("the connection", () => accepted.length === 1);
  const out = new SendBuffer(accepted[0]!, new Counters(), () => {});
  out.begin(0).bytes(Buffer.alloc(FRAME_BYTES));
  out.finish(ONE_WAY_BYTE, 256, 0, 0);
  await until("a write that the system has no room for", () => out.unwrittenBytes > 0);
  const sizes = new Set<number>();
  peer.on("data", () => sizes.add(out.unwrittenBytes));
  await until("the end of the write", () => out.writesDone === 1);
  expect(sizes.size).toBeGreaterThan(3);
  expect(out.unwrittenBytes).toBe(0);
});
