import { readFileSync } from "node:fs";
import { SocketAddress } from "node:net";
import { networkInterfaces } from "node:os";

/** Returns this machine's IP addresses, except those of loopback. */
export function ownAddresses(): string[] {
  try {
    return Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ internal }) => !internal)
      .map(({ address }) => address);
  } catch {
    // Listing the interfaces needs a netlink socket, which systemd's `RestrictAddressFamilies` may forbid.
    const v4 = findIn("fib_trie", /(?<=-- )[\d.]+(?=(?:\n +\/.*)*?\n +\/32 host LOCAL)/gu);
    const v6 = findIn("if_inet6", /^[\da-f]{32}/gmu).map(formatIpv6);
    return [...new Set([...v4, ...v6])].filter(
      (each) => !each.startsWith("127.") && each !== "::1",
    );
  }
}

/** `ProcSubset=pid` hides `/proc/net`, but not this directory. */
function findIn(file: string, pattern: RegExp): string[] {
  try {
    return readFileSync(`/proc/self/net/${file}`, "utf8").match(pattern) ?? [];
  } catch {
    // Only address rules need the addresses.
    return [];
  }
}

function formatIpv6(digits: string): string {
  const address = digits.replace(/.{4}(?!$)/gu, "$&:");
  return new SocketAddress({ address, family: "ipv6" }).address;
}
