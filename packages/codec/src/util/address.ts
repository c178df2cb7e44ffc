/** A TCP address. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

const ADDRESS = /^(?:\[(?<v6>[^\]\s]+)\]|(?<plain>[^\s:[\]]+)):(?<port>\d{1,5})$/u;
const MAX_PORT = 0xffff;

/** Parses `host:port` or `[IPv6 address]:port`. Returns null for anything else. */
export function parseAddress(text: string): HostPort | null {
  const groups = ADDRESS.exec(text.trim())?.groups;
  const host = groups?.["v6"] ?? groups?.["plain"];
  const port = Number(groups?.["port"]);
  return host === undefined || port < 1 || port > MAX_PORT ? null : { host, port };
}

/** Parses addresses that are separated by commas. Returns null if one is invalid. */
export function parseAddresses(text: string): HostPort[] | null {
  const addresses = text.split(",").map(parseAddress);
  return addresses.every((address) => address !== null) ? addresses : null;
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export function formatAddress({ host, port }: HostPort): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
