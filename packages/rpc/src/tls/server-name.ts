import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import { shown } from "../option-check.ts";
import type { Address } from "../peer.ts";
import type { ClientTls } from "./tls-options.ts";

const LAST_DOT = /\.$/u;
const NOT_IN_A_NAME = /[[\]/?#@:\s]/u;

/**
 * The options with the name that the server's certificate must have: `serverName`, else the host of the address. A host
 * name is in the form in which node:tls sends it to the server (SNI, RFC 6066).
 */
export function withServerName(tls: ClientTls, address: Address, problems: string[]): ClientTls {
  const { serverName: given, ...others } = tls;
  const name = given ?? ("host" in address ? address.host : undefined);
  if (name === undefined) {
    return others;
  }
  if (typeof name === "string" && isIP(name) !== 0) {
    return { ...others, serverName: name };
  }
  if (isHostName(name)) {
    return { ...others, serverName: domainToASCII(name).replace(LAST_DOT, "") };
  }
  if (given !== undefined) {
    problems.push(`tls.serverName: ${shown(given)} is neither a host name nor an IP address`);
  }
  return others;
}

function isHostName(name: unknown): name is string {
  return typeof name === "string" && !NOT_IN_A_NAME.test(name) && domainToASCII(name) !== "";
}
