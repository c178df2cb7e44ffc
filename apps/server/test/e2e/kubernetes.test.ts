import { needsPrograms, until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { startWithEndpoint } from "./endpoint-cluster.ts";
import { startKubeApi, type KubeObject } from "./kube-apiserver.ts";

const WIDGETS = "/apis/dt.test/v1/widgets";
const DEFINITION = {
  metadata: { name: "widgets.dt.test" },
  spec: {
    group: "dt.test",
    scope: "Cluster",
    names: { plural: "widgets", kind: "Widget" },
    versions: [
      { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } },
    ],
  },
};
const CACHED_LISTS =
  /^apiserver_watch_cache_consistent_read_total\{fallback="false".*widgets.*success="true"\}/mu;

const namesOf = ({ items = [] }: KubeObject): string =>
  items.map(({ metadata }) => metadata.name).join("");

test(
  "kube-apiserver serves custom resources, lists and watches through the loss of the leader",
  needsPrograms("kube-apiserver"),
  async () => {
    const { cluster, addresses } = await startWithEndpoint("etcd", 3);
    const api = await startKubeApi(addresses);
    // A conflict means that an earlier attempt has succeeded.
    const create = (path: string, body: object): Promise<true> =>
      until(path, async () => [201, 409].includes((await api.call(path, body)).status) || null);
    const add = async (names: string): Promise<void> => {
      for (const name of names) {
        await create(WIDGETS, { apiVersion: "dt.test/v1", kind: "Widget", metadata: { name } });
        // The cache of widgets learns this revision only from a progress request.
        await create("/api/v1/namespaces", { metadata: { name } });
      }
    };
    const list = (query = ""): Promise<KubeObject> =>
      until("a list", async () => {
        const { status, body } = await api.call(`${WIDGETS}?${query}`);
        return status === 200 ? (JSON.parse(body) as KubeObject) : null;
      });

    await create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION);
    await add("abc");
    await until("a consistent list from the cache", async () => {
      expect(namesOf(await list())).toBe("abc");
      return CACHED_LISTS.exec((await api.call("/metrics")).body);
    });
    const page = await list("limit=2");
    expect(namesOf(page)).toBe("ab");
    const changes = await api.watch(
      `${WIDGETS}?watch=1&resourceVersion=${page.metadata.resourceVersion}`,
    );
    const streamed = await api.watch(
      `${WIDGETS}?watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan`,
    );
    await until("the streamed list", () => streamed[3] ?? null);
    expect(streamed.slice(0, 4).map(({ type }) => type)).toEqual([
      "ADDED",
      "ADDED",
      "ADDED",
      "BOOKMARK",
    ]);
    await add("d");

    const leader = await until("the store's leader", async () => {
      const status = await fetch(`http://${addresses[0]}/v3/maintenance/status`, {
        method: "POST",
      });
      return ((await status.json()) as { leader?: string }).leader ?? null;
    });
    await cluster.node(Number(leader)).kill();
    await add("ef");
    expect(namesOf(await list())).toBe("abcdef");
    expect(namesOf(await list(`limit=2&continue=${page.metadata.continue}`))).toBe("c");
    await until("the events", () => changes[2] ?? null);
    expect(changes.map(({ type, object }) => `${type} ${object.metadata.name}`)).toEqual([
      "ADDED d",
      "ADDED e",
      "ADDED f",
    ]);
  },
);
