import assert from "node:assert/strict";
import type { Source } from "./sources.ts";

/** An edit that a block of the last release's manual needs, because a later change has broken it on purpose. */
export interface Break {
  readonly page: string;
  /** Must occur in the page. Each occurrence is replaced. */
  readonly find: string;
  readonly replace: string;
  /** The sentence of the changelog that tells users to make this edit. */
  readonly step: string;
}

/** A release empties this list. */
export const BREAKS: readonly Break[] = [
  {
    page: "docs/guides/kubernetes.md",
    find: "```sh background\nkube-apiserver",
    replace: [
      "```sh",
      "export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=trusted.crt ETCDCTL_CERT=node-1.crt ETCDCTL_KEY=node-1.key",
      "etcdctl role add kube --command-timeout 60s",
      'etcdctl role grant-permission kube readwrite "" --prefix --command-timeout 60s',
      "dt auth user mtls:kube --add kube --endpoints 127.0.0.1:7001 --tls-ca trusted.crt --tls-cert node-1.crt --tls-key node-1.key",
      "```",
      "",
      "```sh background",
      "kube-apiserver",
    ].join("\n"),
    step: "Grant the roles before the clients start.",
  },
  ...[
    "README.md",
    "docs/guides/live-service.md",
    "docs/guides/replicated-service.md",
    "docs/guides/service-databases.md",
    "examples/replicated-service/seats.ts",
  ].map((page) => ({
    page,
    find: "exactMigrations: true,",
    replace: "",
    step: "Remove `exactMigrations`.",
  })),
  {
    page: "docs/guides/service-databases.md",
    find: ", { keepIndexes: true, rejectTimeZones: true }",
    replace: "",
    step: "Remove the options of `importDatabase`.",
  },
  ...["docs/guides/coming-from-bullmq.md", "docs/guides/jobs.md"].map((page) => ({
    page,
    find: "queue.getAny(",
    replace: "queue.get(",
    step: "Rename `getAny` to `get`",
  })),
];

/** Returns the source with the edits. Throws for an edit that does not apply, or that the changelog lacks. */
export function withEdits(source: Source, breaks: readonly Break[], changelog: string): Source {
  for (const { page, find, step } of breaks) {
    assert.ok(source.read(page).includes(find), `${page} does not contain: ${find}`);
    assert.ok(step !== "" && changelog.includes(step), `the changelog lacks the step: ${step}`);
  }
  return {
    list: (...patterns) => source.list(...patterns),
    read: (path) =>
      breaks
        .filter(({ page }) => page === path)
        .reduce((text, { find, replace }) => text.split(find).join(replace), source.read(path)),
  };
}
