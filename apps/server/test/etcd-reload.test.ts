import { once } from "node:events";
import { request as sendRequest, type IncomingMessage } from "node:http";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";
import { ask, startNodes } from "./monitored-nodes.ts";

/** Watches a key through the gateway, and collects the response lines. */
async function watch(port: number, key: string): Promise<readonly string[]> {
  const request = sendRequest({ port, path: "/v3/watch", method: "POST" });
  onTestFinished(() => void request.destroy());
  request.end(JSON.stringify({ create_request: { key } }));
  const [response] = (await once(request, "response")) as [IncomingMessage];
  const lines: string[] = [];
  response.on("data", (chunk: Buffer) => lines.push(chunk.toString()));
  response.on("error", () => {});
  await until("the watch", () => (lines.length > 0 ? true : null));
  return lines;
}

test("etcd clients are still served after the node reloads its credentials", async () => {
  const [port = 0] = await freePorts(1);
  const [node] = await startNodes(1, 1, { etcd: { listen: { host: "127.0.0.1", port } } });
  const call = async (name: string, fields: object): Promise<number> => {
    const body = JSON.stringify({ key: "YQ==", ...fields });
    return (await ask(port, `/v3/kv/${name}`, { method: "POST", body })).status;
  };
  const read = () => call("range", {});
  await until("the store", async () => ((await read()) === 200 ? true : null));
  const heard = await watch(port, "YQ==");
  const lock = async (): Promise<string> => {
    const body = JSON.stringify({ name: "bG9jaw==" });
    return JSON.parse((await ask(port, "/v3/lock/lock", { method: "POST", body })).body).key;
  };
  const first = await lock();
  const second = lock();
  // The second lock request waits for the first.
  await until("the second in the line", async () => {
    const body = JSON.stringify({ key: "bG9jay8=", range_end: "bG9jazA=", count_only: true });
    const response = await ask(port, "/v3/kv/range", { method: "POST", body });
    return JSON.parse(response.body).count === "2" ? true : null;
  });
  // Run the grace period of the old connections immediately.
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  try {
    node?.server.reloadSecurity();
    vi.runOnlyPendingTimers();
  } finally {
    vi.useRealTimers();
  }
  expect(await read()).toBe(200);
  expect(await call("put", { value: "Yg==" })).toBe(200);
  await until("the event", () => (heard.some((line) => line.includes("Yg==")) ? true : null));
  expect(heard.some((line) => line.includes("canceled"))).toBe(false);
  const body = JSON.stringify({ key: first });
  await ask(port, "/v3/lock/unlock", { method: "POST", body });
  const name = Buffer.from(await second, "base64").toString();
  expect(name).toMatch(/^lock\/./u);
});
