import { describe, expect, it } from "vitest";
import { formatAddress, parseAddress, parseAddresses } from "./address.ts";

describe("an address", () => {
  it.each([
    ["localhost:7001", { host: "localhost", port: 7001 }],
    ["10.0.0.1:65535", { host: "10.0.0.1", port: 65_535 }],
    ["[::1]:1", { host: "::1", port: 1 }],
  ])("%s is parsed and formatted", (text, address) => {
    expect(parseAddress(text)).toEqual(address);
    expect(formatAddress(address)).toBe(text);
  });

  it.each(["", "host", "host:", ":1", "host:0", "host:65536", "::1:1", "a b:1", "host:1x"])(
    "%j is rejected",
    (text) => {
      expect(parseAddress(text)).toBeNull();
    },
  );
});

describe("a list of addresses", () => {
  it("may have spaces around its commas", () => {
    expect(parseAddresses("db-1:7001, [::1]:7002")).toEqual([
      { host: "db-1", port: 7001 },
      { host: "::1", port: 7002 },
    ]);
  });

  it.each(["", "a:1,", "a:1,b", "a:1 b:2"])("%j is rejected", (text) => {
    expect(parseAddresses(text)).toBeNull();
  });
});
