import { join, relative } from "node:path";
import type { HostPort } from "@dt/cluster";
import { parseAddresses } from "@dt/codec/internal";
import { readClusterFile } from "@dt/server/internal";
import { CliError } from "../cli-error.ts";
import type { Terminal } from "../terminal.ts";

export const DEFAULT_DATA_DIR = ".dt-data";
export const DEFAULT_BASE_PORT = 7001;
const DEFAULT_NODE_COUNT = 3;

/** The addresses of a cluster, and their source. */
export interface Endpoints {
  readonly addresses: readonly HostPort[];
  /** The flag, variable or file that gave the addresses. Used in messages. */
  readonly from: string;
}

/**
 * Resolves the cluster's addresses from the first of: `--endpoints`, DT_ENDPOINTS, the file that
 * `dt dev` wrote in ./.dt-data, and the default ports of `dt dev`.
 */
export function resolveEndpoints(flag: string | undefined, terminal: Terminal): Endpoints {
  const variable = terminal.env["DT_ENDPOINTS"];
  if (flag !== undefined) {
    return parseEndpoints(flag, "--endpoints");
  }
  if (variable !== undefined && variable !== "") {
    return parseEndpoints(variable, "DT_ENDPOINTS");
  }
  const directory = join(terminal.cwd, DEFAULT_DATA_DIR);
  const cluster = readClusterFile(directory);
  if (cluster !== null) {
    return { addresses: cluster.nodes, from: relative(terminal.cwd, directory) };
  }
  const addresses = Array.from({ length: DEFAULT_NODE_COUNT }, (_, index) => ({
    host: "127.0.0.1",
    port: DEFAULT_BASE_PORT + index,
  }));
  return { addresses, from: "the default" };
}

function parseEndpoints(text: string, from: string): Endpoints {
  const addresses = parseAddresses(text);
  if (addresses === null) {
    throw new CliError({ code: "DT_CLI_ENDPOINTS", from, text });
  }
  return { addresses, from };
}
