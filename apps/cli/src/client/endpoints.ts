import type { HostPort } from "@dt/cluster";
import { parseAddresses } from "@dt/codec/internal";
import { CliError } from "../cli-error.ts";
import type { Terminal } from "../terminal.ts";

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
export async function resolveEndpoints(
  flag: string | undefined,
  terminal: Terminal,
): Promise<Endpoints> {
  const variable = terminal.env["DT_ENDPOINTS"];
  if (flag !== undefined) {
    return parseEndpoints(flag, "--endpoints");
  }
  if (variable !== undefined && variable !== "") {
    return parseEndpoints(variable, "DT_ENDPOINTS");
  }
  // Its schema library would add a fifth to the start of every command.
  const { localEndpoints } = await import("./local-endpoints.ts");
  return localEndpoints(terminal.cwd);
}

function parseEndpoints(text: string, from: string): Endpoints {
  const addresses = parseAddresses(text);
  if (addresses === null) {
    throw new CliError({ code: "DT_CLI_ENDPOINTS", from, text });
  }
  return { addresses, from };
}
