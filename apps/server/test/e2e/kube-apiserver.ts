import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import { selfSignedCertificate } from "../certificate.ts";
import { ask, type Asked } from "../monitored-nodes.ts";

export interface KubeObject {
  readonly metadata: {
    readonly name?: string;
    readonly resourceVersion: string;
    readonly continue?: string;
  };
  readonly items?: readonly KubeObject[];
}

interface KubeEvent {
  readonly type: string;
  readonly object: KubeObject;
}

export interface KubeApi {
  /** The flags that connect helm to this server. */
  readonly helmFlags: readonly string[];
  /** Sends a GET, or a POST if there is a body. */
  call(path: string, body?: object): Promise<Asked>;
  /** Resolves with an array that grows as events arrive. */
  watch(path: string): Promise<readonly KubeEvent[]>;
}

/** Starts kube-apiserver on loopback, and resolves when it is ready. */
export async function startKubeApi(etcdAddresses: readonly string[]): Promise<KubeApi> {
  const cwd = scratchDirectory();
  const { cert: ca, key } = await selfSignedCertificate();
  const token = crypto.randomUUID();
  for (const [name, text] of Object.entries({
    ca,
    key,
    tokens: `${token},admin,1,system:masters\n`,
  })) {
    writeFileSync(join(cwd, name), text);
  }
  const [port = 0] = await freePorts(1);
  const server = spawn(
    "kube-apiserver",
    [
      `--etcd-servers=${etcdAddresses.map((address) => `http://${address}`).join()}`,
      `--secure-port=${port}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      "--endpoint-reconciler-type=none",
      "--tls-cert-file=ca",
      "--tls-private-key-file=key",
      "--token-auth-file=tokens",
      "--service-account-issuer=https://localhost",
      "--service-account-key-file=ca",
      "--service-account-signing-key-file=key",
      "--service-cluster-ip-range=10.0.0.0/24",
      "--feature-gates=WatchList=true",
    ],
    { cwd, stdio: ["ignore", "ignore", "pipe"] },
  );
  let log = "";
  server.stderr.on("data", (chunk: Buffer) => (log = (log + chunk.toString()).slice(-4000)));
  const exited = once(server, "exit");
  onTestFinished(async () => {
    server.kill("SIGKILL");
    await exited;
  });
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const api: KubeApi = {
    helmFlags: [
      `--kube-apiserver=https://127.0.0.1:${port}`,
      `--kube-token=${token}`,
      `--kube-ca-file=${join(cwd, "ca")}`,
    ],
    call: (path, body) =>
      ask(port, path, {
        ca,
        headers,
        ...(body === undefined ? {} : { method: "POST", body: JSON.stringify(body) }),
      }),
    async watch(path) {
      const request = get({ host: "127.0.0.1", port, path, ca, headers, agent: false });
      const [input] = (await once(request, "response")) as [IncomingMessage];
      // The stream breaks when the test kills the server.
      request.on("error", () => {});
      const events: KubeEvent[] = [];
      createInterface({ input })
        .on("line", (line) => events.push(JSON.parse(line) as KubeEvent))
        .on("error", () => {});
      return events;
    },
  };
  await until("kube-apiserver", async () => {
    if (server.exitCode !== null) {
      throw new Error(`kube-apiserver has exited: ${log}`);
    }
    return (await api.call("/readyz").catch(() => null))?.status === 200 ? true : null;
  });
  return api;
}
