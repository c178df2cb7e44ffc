import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { makeScramSecret } from "@dt/rpc";
import { needsPrograms, TIMEOUT_MS } from "@dt/test-kit";
import { expect, test, vi } from "vitest";
import { selfSignedCertificate } from "../certificate.ts";
import { startWithEndpoint } from "./endpoint-cluster.ts";
import { startKubeApi } from "./kube-apiserver.ts";
import { NEEDS_PODS, runPods } from "./pods.ts";
import { scratchDirectory } from "./scratch.ts";

vi.setConfig({ testTimeout: 5 * TIMEOUT_MS });

const CHART = fileURLToPath(new URL("../../../../../deploy/chart", import.meta.url));
const SECURE =
  "--set=image=dt,tls.secretName=certificate,auth.secretName=logins,auth.tokens=true,zones.required=true";

/** Runs helm without the user's configuration, so that it cannot reach the user's cluster. */
function helm(...argv: string[]): Promise<{ stdout: string; stderr: string }> {
  const env = { PATH: process.env["PATH"], HOME: scratchDirectory() };
  return promisify(execFile)("helm", [...argv, "--namespace=shop"], { env });
}

test(
  "Kubernetes installs and upgrades the chart under the restricted pod security standard",
  needsPrograms("helm", "kube-apiserver"),
  async () => {
    const api = await startKubeApi((await startWithEndpoint("etcd", 1)).addresses);
    const labels = { "pod-security.kubernetes.io/warn": "restricted" };
    await api.call("/api/v1/namespaces", { metadata: { name: "shop", labels } });
    const deploy = async (...values: string[]): Promise<string | undefined> => {
      const { stderr } = await helm(
        "upgrade",
        "--install",
        "dt",
        CHART,
        ...api.helmFlags,
        ...values,
      );
      expect(stderr).toBe("");
      const { body } = await api.call("/apis/apps/v1/namespaces/shop/statefulsets/dt");
      return /"checksum\/config": ?"(\w+)"/u.exec(body)?.[1];
    };
    // Scaling must not restart the pods, and a new configuration must.
    const checksum = await deploy("--set=image=dt");
    expect(await deploy("--set=image=dt,replicas=5")).toBe(checksum);
    expect(await deploy(SECURE, "--set=http.console=true,config.log.level=debug")).not.toBe(
      checksum,
    );
    expect((await api.call("/api/v1/namespaces/shop/configmaps/dt")).body).toContain(
      "level: debug",
    );
  },
);

test.for([
  ["replicas=3", "set image"],
  ["image=dt,replicas=1", "at least initialMembers"],
  ["image=dt,tls.secretname=a", "secretname"],
] as const)("the chart rejects the values %s", needsPrograms("helm"), async ([values, message]) => {
  await expect(helm("template", "dt", CHART, `--set=${values}`)).rejects.toMatchObject({
    stderr: expect.stringContaining(message),
  });
});

test(
  "the chart's pods serve, drain and replace a lost disk with TLS, logins, zones and the HTTP API",
  NEEDS_PODS.skip ? NEEDS_PODS : needsPrograms("helm"),
  async () => {
    const { cert, key } = await selfSignedCertificate("*.dt.shop.svc", "dt-client.shop.svc");
    const secrets = Object.entries({
      certificate: { "tls.crt": cert, "tls.key": key, "ca.crt": cert },
      logins: {
        users: `node ${await makeScramSecret("secret")}\n`,
        "node.password": "secret",
        tokens: "",
      },
    }).map(([name, stringData]) =>
      JSON.stringify({ kind: "Secret", metadata: { name }, stringData }),
    );
    const { stdout } = await helm("template", "dt", CHART, SECURE);
    const file = join(scratchDirectory(), "manifests.yaml");
    writeFileSync(file, [stdout, ...secrets].join("\n---\n"));
    expect(await runPods(file)).toEqual({
      value: "without 1",
      probes: [200, 200, 200],
      drained: [true, true, true],
      zones: ["zone-0", "zone-1", "zone-2"],
      api: { anonymous: 401, user: 200 },
    });
  },
);
