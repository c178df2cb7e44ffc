import type { LookupFunction } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { EndpointNames } from "./endpoint-names.ts";
import { Links } from "./links.ts";

test("the addresses behind a name are nodes as long as it stands for them", async () => {
  const links = new Links([{ host: "nodes.test", port: 1 }], {});
  onTestFinished(() => links.close());
  let hosts: string[] = [];
  const lookup: LookupFunction = (_host, _options, callback) => {
    const found = hosts.map((address) => ({ address, family: 4 }));
    callback(null, found);
  };
  const moved: string[] = [];
  const look = async (...found: string[]): Promise<string[]> => {
    hosts = found;
    // One of its own for each look: it does not ask for a name twice within a second.
    await new EndpointNames(links, lookup, ({ name }) => moved.push(name)).spread();
    return links.all().map(({ name }) => name);
  };
  const name = "nodes.test:1";
  expect(await look("127.0.0.2", "127.0.0.3")).toEqual([name, "127.0.0.2:1", "127.0.0.3:1"]);
  expect(await look("127.0.0.3", "127.0.0.4")).toEqual([name, "127.0.0.3:1", "127.0.0.4:1"]);
  // Nobody answers for the name at the moment.
  expect(await look()).toEqual([name, "127.0.0.3:1", "127.0.0.4:1"]);
  expect(await look("127.0.0.4")).toEqual([name, "127.0.0.4:1"]);
  expect(moved).toEqual(["127.0.0.2:1", "127.0.0.3:1"]);
});
