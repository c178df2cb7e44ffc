// The process that sends the heavy requests of `dt bench overload`. It reports when its data is in
// place. On the next message it starts the load, and it responds with the outcomes of each kind.
import { once } from "node:events";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { announce } from "../harness/announce.ts";
import { pause } from "../harness/wait.ts";
import { HOST, type Ports } from "./capped-cluster.ts";
import { HEAVY_KINDS, type KindContext } from "./heavy-kinds.ts";
import { codeOf, count, type Outcomes } from "./outcomes.ts";
import { TIMEOUT_MS } from "./raw-requests.ts";

export interface HeavyClientOptions {
  readonly nodes: readonly Ports[];
  readonly kinds: readonly string[];
  readonly seconds: number;
  readonly scale: number;
}

const ROUND_PAUSE_MS = 1000;

const { nodes, kinds, seconds, scale } = JSON.parse(process.argv[2] ?? "") as HeavyClientOptions;
const scaled = (full: number): number => Math.ceil(full * scale);
const results: Record<string, Outcomes> = {};

function contextOf(outcomes: Outcomes): KindContext {
  const endpoints = nodes.map(({ native }) => ({ host: HOST, port: native }));
  const raft = new RaftClient({ endpoints, timeoutMs: TIMEOUT_MS });
  const track: KindContext["track"] = async (request, step) => {
    const result = await request.then(
      (value) => (typeof value === "string" ? value : "ok"),
      codeOf,
    );
    count(outcomes, step === undefined ? result : `${step} ${result}`);
  };
  return { nodes, raft, kv: new KvClient(raft, { groupId: CONFIG_GROUP_ID }), scaled, track };
}

const loads = await Promise.all(
  Object.entries(HEAVY_KINDS)
    .filter(([name]) => kinds.includes(name))
    .map(async ([name, prepare]) => {
      const context = contextOf((results[name] = {}));
      return { context, round: await prepare(context) };
    }),
);
announce("ready");
await once(process, "message");
const endMs = performance.now() + seconds * 1000;
// Without a quorum, each of a round's many requests would wait for its timeout.
const cutOff = pause(seconds * 1000 + 2 * TIMEOUT_MS).then(() => "unfinished round");
await Promise.all(
  loads.map(async ({ context, round }) => {
    do {
      if ((await Promise.race([round(), cutOff])) === "unfinished round") {
        await context.track(cutOff);
      }
      await pause(scaled(ROUND_PAUSE_MS));
    } while (performance.now() < endMs);
  }),
);
process.send?.(results);
