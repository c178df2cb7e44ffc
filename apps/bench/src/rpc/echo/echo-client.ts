// The client process of the echo workloads. argv[2] is an EchoClientOptions as JSON. The result is sent to the parent.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import type { HostPort } from "@dt/codec/internal";
import { runClosedLoop, type LoopResult } from "../../harness/closed-loop.ts";
import type { EchoCaller } from "./echo-caller.ts";
import { openGrpcCaller } from "./grpc-echo.ts";
import { ProcessorShare } from "../../harness/process-usage.ts";
import { RawBounce } from "./raw-bounce.ts";
import { openRpcCaller } from "./rpc-echo.ts";
import { pause } from "../../harness/wait.ts";
import { throughputOnly } from "../../harness/report.ts";

export type EchoProtocol = "rpc" | "grpc" | "raw";

export interface EchoClientOptions {
  readonly protocol: EchoProtocol;
  readonly address: HostPort;
  readonly serverPid: number;
  readonly size: number;
  readonly inFlight: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly timeoutMs: number;
  readonly groups: number;
  /** Connect with TLS and trust this certificate. */
  readonly ca?: string | undefined;
}

/** The result of one run. CPU figures are null if they are unavailable. */
export interface EchoResult extends LoopResult {
  readonly clientCores: number | null;
  readonly serverCores: number | null;
  readonly clientNsPerCall: number | null;
  readonly serverNsPerCall: number | null;
}

/** One in this many calls is timed. */
const SAMPLE_EVERY = 8;

async function measure(options: EchoClientOptions): Promise<EchoResult> {
  let shares: ProcessorShare[] = [];
  let usages: { readonly seconds: number | null; readonly cores: number | null }[] = [];
  const onMeasure = (): void => {
    shares = [process.pid, options.serverPid].map((pid) => new ProcessorShare([pid]));
  };
  const onEnd = (): void => {
    usages = shares.map((share) => ({ seconds: share.seconds(), cores: share.cores() }));
  };
  const result = await (options.protocol === "raw"
    ? bounce(options, onMeasure, onEnd)
    : callInTurn(options, onMeasure, onEnd));
  const [clientCores = null, serverCores = null] = usages.map(({ cores }) => cores);
  const calls = result.operations;
  const [clientNsPerCall = null, serverNsPerCall = null] = usages.map(({ seconds }) =>
    seconds === null || calls === 0 ? null : Math.round((seconds * 1e9) / calls),
  );
  return { ...result, clientCores, serverCores, clientNsPerCall, serverNsPerCall };
}

async function callInTurn(
  options: EchoClientOptions,
  onMeasure: () => void,
  onEnd: () => void,
): Promise<LoopResult> {
  const { size, inFlight, warmUpMs, measureMs } = options;
  const caller = await openCaller(options, randomBytes(size));
  if ((await caller.call()) !== size) {
    throw new Error("the echoed body has a different length than the request");
  }
  const sampleEvery = inFlight >= SAMPLE_EVERY ? SAMPLE_EVERY : 1;
  const loop = { inFlight, warmUpMs, measureMs, sampleEvery, onMeasure, onEnd };
  const result = await runClosedLoop(() => caller.call(), loop);
  await caller.close();
  return result;
}

async function openCaller(options: EchoClientOptions, body: Buffer): Promise<EchoCaller> {
  const { protocol, address, timeoutMs, groups, ca } = options;
  return protocol === "grpc"
    ? openGrpcCaller(address, body, timeoutMs)
    : openRpcCaller(address, body, timeoutMs, groups, ca);
}

/** Bounces frames over a raw socket. There are no individual calls, so no latency is measured. */
async function bounce(
  options: EchoClientOptions,
  onMeasure: () => void,
  onEnd: () => void,
): Promise<LoopResult> {
  const { address, size, inFlight, warmUpMs, measureMs } = options;
  const socket = connect({ ...address, noDelay: true });
  await once(socket, "connect");
  const raw = new RawBounce(socket);
  raw.serve(inFlight, size);
  await pause(warmUpMs);
  onMeasure();
  const startMs = performance.now();
  const before = raw.frames;
  await pause(measureMs);
  const operations = raw.frames - before;
  onEnd();
  const opsPerSec = Math.round((operations * 1000) / (performance.now() - startMs));
  socket.destroy();
  return { ...throughputOnly(opsPerSec), operations, longestGapMs: 0 };
}

process.send?.(await measure(JSON.parse(process.argv[2] ?? "{}") as EchoClientOptions));
process.disconnect?.();
