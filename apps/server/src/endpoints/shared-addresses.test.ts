import { expect, it } from "vitest";
import { isOutOfReach, oneForEachAddress } from "./shared-addresses.ts";

const nodeAddress = (nodeId: number, host: string, port = 9092) => ({ nodeId, host, port });

it("picks one node per address, and prefers this node at its own address", () => {
  const local = [1, 2, 3].map((nodeId) => nodeAddress(nodeId, "127.0.0.1"));
  expect(oneForEachAddress(local, 2)).toEqual([nodeAddress(2, "127.0.0.1")]);
  const mixed = [
    nodeAddress(1, "db"),
    nodeAddress(2, "127.0.0.1"),
    nodeAddress(3, "db"),
    nodeAddress(4, "db", 9093),
  ];
  expect(oneForEachAddress(mixed, 2)).toEqual([mixed[0], mixed[1], mixed[3]]);
  expect(oneForEachAddress(mixed, 3)).toEqual([mixed[1], mixed[2], mixed[3]]);
});

it.each([
  ["nodes on other machines", "127.0.0.1", ["db-1", "db-2"], true],
  ["nodes on other machines, and a name for this one", "localhost", ["db-1", "db-2"], true],
  ["an address that others reach", "db-1", ["db-1", "db-2"], false],
  ["all nodes on this machine", "127.0.0.1", ["127.0.0.1", "127.0.0.1"], false],
  ["all nodes on this machine, by its name", "127.0.0.1", ["db-1", "db-1"], false],
  ["one node", "::1", ["db-1"], false],
])("detects whether an endpoint is unreachable with %s", (_, endpoint, hosts, expected) => {
  const members = hosts.map((host, at) => nodeAddress(at + 1, host));
  expect(isOutOfReach({ host: endpoint, port: 9092 }, 1, members)).toBe(expected);
});
