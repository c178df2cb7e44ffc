import { expect, it } from "vitest";
import { decodeAdvertised, encodeAdvertised } from "./advertised.ts";

const MEMBER = { nodeId: 1, host: "db-1", port: 7001 };

it("ignores the addresses of an earlier node with the same id", () => {
  const ports = { etcd: { host: "etcd-1", port: 2379 } };
  const value = Buffer.from(encodeAdvertised(MEMBER, ports));
  expect(decodeAdvertised(MEMBER, value)).toEqual(ports);
  expect(decodeAdvertised({ ...MEMBER, host: "restored-1" }, value)).toBeNull();
});

it("stores nothing for a node without other ports", () => {
  expect(encodeAdvertised(MEMBER, { etcd: undefined })).toBe("");
  expect(decodeAdvertised(MEMBER, Buffer.alloc(0))).toBeNull();
});
