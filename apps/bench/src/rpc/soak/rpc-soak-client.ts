// The client process of `dt bench rpc-soak`: argv[2] is a SoakClientOptions as JSON.
import { randomInt } from "node:crypto";
import { RpcError } from "@dt/rpc";
import { announce } from "../../harness/announce.ts";
import { runClosedLoop } from "../../harness/closed-loop.ts";
import { sampleMemory } from "../../harness/memory-sample.ts";
import type { SoakClientSample, SoakClientOptions } from "./rpc-soak-bench.ts";
import { SoakLoad } from "./soak-load.ts";
import { pause } from "../../harness/wait.ts";

const CALIBRATION = { inFlight: 500, warmUpMs: 1000, measureMs: 1000, sampleEvery: 8 };
const CUT = new RpcError({ code: "DT_RPC_SOCKET", errno: "CUT" });

const options = JSON.parse(process.argv[2] ?? "{}") as SoakClientOptions;
const load = await SoakLoad.open(options);
const { opsPerSec } = await runClosedLoop(() => load.call(), CALIBRATION);
const ratePerSec = Math.round(opsPerSec * options.load);
let isOver = false;
const paced = load.keepPace(ratePerSec, () => isOver);

async function sample(): Promise<SoakClientSample> {
  const memory = await load.whileQuiet(sampleMemory);
  return { memory, ...load.tally() };
}

async function handle(request: unknown): Promise<void> {
  if (request === "cut") {
    const connection = load.clients[randomInt(load.clients.length)]?.connection;
    connection?.destroy(CUT);
    return;
  }
  if (request === "finish") {
    isOver = true;
    await paced;
    await load.close();
    // Handles leave the resource list one turn after their close event.
    await pause(100);
  }
  process.send?.(await sample());
}

process.on("message", (request) => void handle(request));
announce(ratePerSec);
