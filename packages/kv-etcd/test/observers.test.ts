import { connect } from "node:http2";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { startStore } from "./start-store.ts";

const encode = (text: string): string => Buffer.from(text).toString("base64");
const name = encode("head");

/** Collects the raw bytes that an observer receives over gRPC. */
function observeGrpc(address: string): () => string {
  const session = connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  const stream = session.request({
    ":method": "POST",
    ":path": "/v3electionpb.Election/Observe",
    "content-type": "application/grpc",
  });
  let heard = "";
  stream.setEncoding("latin1").on("data", (chunk: string) => (heard += chunk));
  stream.on("error", () => {}).write(Buffer.from("\0\0\0\0\u0006\n\u0004head"));
  return () => heard;
}

function observeJson(address: string): () => string {
  const end = new AbortController();
  onTestFinished(() => end.abort());
  let heard = "";
  const body = JSON.stringify({ name });
  void fetch(`http://${address}/v3/election/observe`, { method: "POST", body, signal: end.signal })
    .then(async (response) => {
      for await (const chunk of response.body ?? []) {
        heard += Buffer.from(chunk).toString();
      }
    })
    .catch(() => {});
  return () => heard;
}

test("an election observer receives each leader and each proclaimed value, over gRPC and JSON", async () => {
  const addresses = await startStore();
  const [address = ""] = addresses;
  const post = async (path: string, body: object): Promise<{ readonly leader?: object }> => {
    const response = await fetch(`http://${address}/v3/${path}`, {
      method: "POST",
      body: JSON.stringify(body),
    });
    return (await response.json()) as { readonly leader?: object };
  };
  const [grpc, json] = [observeGrpc(address), observeJson(address)];
  const bothHear = (value: string): Promise<true> =>
    until(value, () => (grpc().includes(value) && json().includes(encode(value)) ? true : null));
  for (const ID of ["16", "17"]) {
    await post("lease/grant", { ID, TTL: "600" });
  }
  const { leader } = await post("election/campaign", { name, lease: "16", value: encode("first") });
  await bothHear("first");
  await post("election/proclaim", { leader, value: encode("still first") });
  await bothHear("still first");
  const next = post("election/campaign", { name, lease: "17", value: encode("second") });
  await post("election/resign", { leader });
  await next;
  await bothHear("second");
  const values = [...json().matchAll(/"value":"(?<value>[^"]*)"/gu)].map((found) => found[1]);
  expect(values).toEqual(["first", "still first", "second"].map(encode));
});
