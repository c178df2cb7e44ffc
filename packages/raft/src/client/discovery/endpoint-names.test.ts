import type { LookupFunction } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { EndpointNames } from "./endpoint-names.ts";
import { Links } from "./links.ts";

test("tracks a name's addresses as nodes for as long as it resolves to them", async () => {
  const links = new Links([{ host: "nodes.test", port: 1 }], {});
  onTestFinished(() => links.close());
  let hosts: string[] = [];
  const lookup: LookupFunction = (_host, _options, callback) => {
    const found = hosts.map((address) => ({ address, family: 4 }));
    callback(null, found);
  };
  const moved: string[] = [];
  const resolveTo = async (...found: string[]): Promise<string[]> => {
    hosts = found;
    // Use a new instance each time, because an instance resolves a name at most once per second.
    await new EndpointNames(links, lookup, ({ name }) => moved.push(name)).spread();
    return links.all().map(({ name }) => name);
  };
  const name = "nodes.test:1";
  expect(await resolveTo("127.0.0.2", "127.0.0.3")).toEqual([name, "127.0.0.2:1", "127.0.0.3:1"]);
  expect(await resolveTo("127.0.0.3", "127.0.0.4")).toEqual([name, "127.0.0.3:1", "127.0.0.4:1"]);
  // The name temporarily resolves to nothing.
  expect(await resolveTo()).toEqual([name, "127.0.0.3:1", "127.0.0.4:1"]);
  expect(await resolveTo("127.0.0.4")).toEqual([name, "127.0.0.4:1"]);
  expect(moved).toEqual(["127.0.0.2:1", "127.0.0.3:1"]);
});
