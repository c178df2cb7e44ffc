import { execFile } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual, promisify } from "node:util";
import { makeScramSecret } from "@dt/rpc";
import { needsPrograms, SOON_COMPACTED } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { parse, parseAllDocuments, parseDocument } from "yaml";
import { selfSignedCertificate } from "../certificate.ts";
import { startWithEndpoint } from "./endpoint-cluster.ts";
import { startKubeApi } from "./kube-apiserver.ts";
import { NEEDS_PODS, runPods } from "./pods.ts";

const CHART = fileURLToPath(new URL("../../../../../deploy/chart", import.meta.url));
const SECURE =
  "--set=image=dt,tls.secretName=certificate,auth.secretName=logins,auth.tokens=true,zones.required=true";
const OPTIONAL =
  "--set=etcd.enabled=true,kafka.enabled=true,service.type=NodePort,serviceAccount.create=true,priorityClassName=critical," +
  "commonLabels.team=a,podLabels.tier=b,env[0].name=TZ,env[0].value=UTC,storage.whenScaled=Delete,backup.enabled=true,backup.claimName=files";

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
    const checksum = await deploy("--set=image=dt,insecure=true");
    expect(await deploy("--set=image=dt,insecure=true,replicas=5")).toBe(checksum);
    expect(await deploy(SECURE, "--set=http.console=true,config.log.level=debug")).not.toBe(
      checksum,
    );
    expect((await api.call("/api/v1/namespaces/shop/configmaps/dt")).body).toContain(
      "level: debug",
    );
    await deploy(SECURE, OPTIONAL, "--set=maintenance=true");
    await deploy(SECURE, OPTIONAL);
    const pods = (await api.call("/apis/apps/v1/namespaces/shop/statefulsets/dt")).body;
    for (const text of ["9092", "2379", "critical", "UTC", "team", "serviceAccountName"]) {
      expect(pods).toContain(text);
    }
    expect((await api.call("/apis/batch/v1/namespaces/shop/cronjobs/dt-backup")).status).toBe(200);
    expect((await api.call("/api/v1/namespaces/shop/services/dt-all")).body).toMatch(
      /"publishNotReadyAddresses": ?true/u,
    );
  },
);

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels: object };
  readonly spec?: {
    readonly selector?: { readonly matchLabels?: object };
    readonly ports?: readonly { readonly name: string }[];
  };
}

test(
  "the ServiceMonitor selects only the Service that keeps its pods without a quorum",
  needsPrograms("helm"),
  async () => {
    const values =
      "--set=fullnameOverride=kv,serviceMonitor.enabled=true,serviceMonitor.secretName=metrics";
    const { stdout } = await helm("template", "dt", CHART, SECURE, values);
    const all = parseAllDocuments(stdout).map((document) => document.toJS() as Manifest);
    const wanted = all.find(({ kind }) => kind === "ServiceMonitor")?.spec?.selector?.matchLabels;
    const selected = all.filter(({ metadata }) => isDeepStrictEqual(metadata.labels, wanted));
    expect(selected.map(({ metadata }) => metadata.name)).toEqual(["kv-all"]);
    expect(stdout).toContain("kv-0.kv.shop.svc");
    const withPort = (port: string | undefined): string[] =>
      all
        .filter(({ spec }) => spec?.ports?.some(({ name }) => name === port))
        .map(({ metadata }) => metadata.name);
    expect(withPort(/- port: (.+)/u.exec(stdout)?.[1])).toEqual(["kv-all"]);
    // A user's own ServiceMonitor may select all Services.
    expect(withPort("http")).toEqual(["kv-client"]);
  },
);

const NAME = "app.kubernetes.io/name";
const INSTANCE = "app.kubernetes.io/instance";

test.for([
  ["nameOverride=cfg", { [NAME]: "cfg-backup", [INSTANCE]: "dt", team: "a" }],
  ["selectorLabels.team=a", { [NAME]: "dt-backup", [INSTANCE]: "dt" }],
  [String.raw`selectorLabels.app\.kubernetes\.io/instance=dt`, { [NAME]: "dt-backup", team: "a" }],
] as const)(
  "with %s, the backup's pod has the chart's labels, but not all of the selector's",
  needsPrograms("helm"),
  async ([values, labels]) => {
    const only = "--show-only=templates/backup.yaml";
    const { stdout } = await helm(
      "template",
      "dt",
      CHART,
      SECURE,
      OPTIONAL,
      only,
      `--set=${values}`,
    );
    expect(parse(stdout)).toHaveProperty("spec.jobTemplate.spec.template.metadata.labels", labels);
  },
);

test.for([
  "replicas=3",
  "service.type=NodePort",
  "etcd.enabled=true",
  "serviceAccount.create=true",
  "backup.enabled=true,backup.claimName=files",
  "securityContext.readOnlyRootFilesystem=false",
])(
  "the chart renders the same with the values of 0.3.0 and %s",
  needsPrograms("helm"),
  async (more) => {
    const added =
      "commonLabels podLabels selectorLabels service etcd kafka serviceAccount serviceMonitor backup podSecurityContext securityContext env";
    // `--reuse-values` replaces the chart's defaults with those of the installed version.
    const reused = scratchDirectory();
    cpSync(CHART, reused, { recursive: true });
    const values = parseDocument(readFileSync(join(CHART, "values.yaml"), "utf8"));
    added.split(" ").forEach((name) => values.delete(name));
    values.deleteIn(["storage", "whenScaled"]);
    writeFileSync(join(reused, "values.yaml"), String(values));
    expect(await helm("template", "dt", reused, SECURE, `--set=${more}`)).toEqual(
      await helm("template", "dt", CHART, SECURE, `--set=${more}`),
    );
  },
);

// After a change to the chart, run this test with --update.
test("deploy/kubernetes.yaml is generated from the chart", needsPrograms("helm"), async () => {
  // These are the names and selectors of the released file, which Kubernetes does not allow to change.
  const values =
    "--set=image=dt,auth.secretName=dt-auth,domain=dt,selectorLabels.app=dt,http.api=false,config.http.allowedHosts={dt,dt-client,dt-all}";
  const { stdout } = await helm("template", "dt", CHART, values);
  // In the released file, the headless Service has the port `http`.
  const manifests = stdout
    .replace("name: http, port:", "name: http-client, port:")
    .replace("http-pods", "http");
  const head = [
    "# Generated from deploy/chart. Three dt nodes, one in each pod. Replace the image, and set a storage class if the default does not fit.",
    "# The pods need the Secret dt-auth; see docs/operations/deploy.md. Clients in the same namespace connect to dt:7001. For TLS, use the chart.",
  ];
  await expect(
    [...head, manifests.replace(/^---\n/u, "").replace(/\n+/gu, "\n")].join("\n"),
  ).toMatchFileSnapshot(join(CHART, "../kubernetes.yaml"));
});

test.for([
  ["insecure=true", "set image"],
  ["image=dt", "set auth.secretName to enable logins, or insecure=true"],
  ["image=dt,tls.secretName=a", "set auth.secretName to enable logins, or insecure=true"],
  ["image=dt,replicas=1", "at least initialMembers"],
  ["image=dt,insecure=true,backup.enabled=true", "backup.claimName"],
  ["image=dt,tls.secretname=a", "secretname"],
] as const)("the chart rejects the values %s", needsPrograms("helm"), async ([values, message]) => {
  await expect(helm("template", "dt", CHART, `--set=${values}`)).rejects.toMatchObject({
    stderr: expect.stringContaining(message),
  });
});

test(
  "the chart's pods serve, drain, replace a lost disk, and follow the documented restore and recovery with TLS, logins, zones and the HTTP API",
  NEEDS_PODS.skip ? NEEDS_PODS : needsPrograms("helm"),
  async () => {
    const { cert, key } = await selfSignedCertificate(
      "*.dt.shop.svc",
      "dt-client.shop.svc",
      "dt-all.shop.svc",
    );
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
    const aged = `--set-json=config=${JSON.stringify(SOON_COMPACTED)}`;
    const { stdout } = await helm("template", "dt", CHART, SECURE, OPTIONAL, aged);
    const file = join(scratchDirectory(), "manifests.yaml");
    writeFileSync(file, [stdout, ...secrets].join("\n---\n"));
    const idle = await helm("template", "dt", CHART, SECURE, OPTIONAL, "--set=maintenance=true");
    writeFileSync(`${file}.idle`, idle.stdout);
    expect(await runPods(file, `${file}.idle`)).toEqual({
      restored: { values: ["saved", "saved"], voters: "1,2,3", replicas: "1,2,3" },
      recovered: { values: ["newer", "newer"], voters: "1,5,6", replicas: "1,5,6" },
      value: "without 1",
      probes: [200, 200, 200],
      drained: [true, true, true],
      zones: ["zone-0", "zone-1", "zone-2"],
      api: { anonymous: 401, user: 200 },
    });
  },
);
