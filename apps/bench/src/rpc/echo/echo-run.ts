import type { HostPort } from "@dt/codec/internal";
import { LARGE_NEW_SPACE } from "@dt/server/prepare";
import { BenchChild } from "../../harness/bench-child.ts";
import type {} from "./echo-caller.ts";
import type { EchoClientOptions, EchoProtocol, EchoResult } from "./echo-client.ts";
import { generate } from "selfsigned";
import { peakMiB } from "../../harness/process-usage.ts";
import { timing, type WarmUp } from "../../harness/rounds.ts";

export interface EchoRunOptions extends WarmUp {
  readonly size: number;
  readonly inFlight: number;
  readonly seconds: number;
  /** The number of groups that receive the calls round-robin, or 0 for none. */
  readonly groups: number;
  /** The certificate for TLS. Default: no TLS. */
  readonly tls?: TlsPair | undefined;
  /** Node.js flags for both processes. */
  readonly nodeFlags: readonly string[];
}

/** The JSON in argv[2] of an echo server. */
export interface EchoServerOptions {
  readonly groups: number;
  readonly tls?: TlsPair | undefined;
}

export const ECHO_TIMEOUT_MS = 10_000;

/** Runs an echo workload over one connection between two new processes. */
export async function runEcho(
  protocol: EchoProtocol,
  options: EchoRunOptions,
): Promise<EchoResult & { readonly serverMiB: number | null }> {
  const { groups, size, inFlight, tls } = options;
  const nodeFlags = [LARGE_NEW_SPACE, ...options.nodeFlags];
  const serverOptions: EchoServerOptions = { groups, tls };

  await using server = new BenchChild(`rpc/echo/${protocol}-echo-server`, serverOptions, nodeFlags);
  const clientOptions: EchoClientOptions = {
    protocol,
    address: await server.next<HostPort>(),
    serverPid: server.pid,
    size,
    inFlight,
    groups,
    ...timing(options),
    timeoutMs: ECHO_TIMEOUT_MS,
    ca: tls?.cert,
  };
  await using client = new BenchChild("rpc/echo/echo-client", clientOptions, nodeFlags);
  const result = await client.next<EchoResult>();
  return { ...result, serverMiB: peakMiB([server.pid]) };
}

/** A self-signed certificate for 127.0.0.1 and its key, in PEM format. */
interface TlsPair {
  readonly cert: string;
  readonly key: string;
}

const HOUR_MS = 3_600_000;

export async function makeTlsPair(): Promise<TlsPair> {
  const { cert, private: key } = await generate([{ name: "commonName", value: "dt bench" }], {
    keyType: "ec",
    algorithm: "sha256",
    notBeforeDate: new Date(Date.now() - HOUR_MS),
    extensions: [
      { name: "basicConstraints", cA: true, critical: true },
      { name: "subjectAltName", altNames: [{ type: 7, ip: "127.0.0.1" }] },
    ],
  });
  return { cert, key };
}
