import { isIPv4, isIPv6 } from "node:net";

/** `::1`, and 127.0.0.0/8 mapped to IPv6, as a URL spells them. */
const IPV6_LOOPBACK = /^\[::(?:1|ffff:7f[\da-f]{2}:[\da-f]+)\]$/u;

/** Whether only this machine can reach a host. No name other than `localhost` counts, because its addresses can change. */
export function isLoopback(host: string): boolean {
  if (isIPv6(host)) {
    const [address] = host.split("%");
    return IPV6_LOOPBACK.test(new URL(`http://[${address}]`).hostname);
  }
  return isIPv4(host) ? host.startsWith("127.") : /^localhost\.?$/iu.test(host);
}
