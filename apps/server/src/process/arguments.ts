import { parseArgs } from "node:util";
import { messageOf } from "@dt/codec/internal";
import type { Overrides } from "../config/overrides.ts";

/** A parsed server command line. */
export type ServerCommand =
  | { readonly kind: "help" }
  | { readonly kind: "wrong"; readonly message: string }
  | {
      readonly kind: "run";
      readonly file: string;
      /** Only check the configuration. */
      readonly isCheck: boolean;
      readonly flags: Overrides;
    };

export const USAGE = `usage: dt server --config FILE [options]

Runs one node until it receives SIGTERM or SIGINT. A flag overrides its variable.

  --config FILE      configuration file in YAML
  --check            check the configuration and exit
  --node-id ID       overrides node.id (also DT_NODE_ID)
  --zone NAME        overrides node.zone (also DT_ZONE)
  --machine NAME     overrides node.machine (also DT_MACHINE)
  --data-dir DIR     overrides dataDir (also DT_DATA_DIR)
  --listen HOST:PORT overrides listen (also DT_LISTEN)
  --log-level LEVEL  overrides log.level (also DT_LOG_LEVEL)
  --memory-budget N  overrides memory.budgetBytes (also DT_MEMORY_BUDGET)
  --help             print this help

exit codes: 0 stopped, 1 unexpected error, 2 invalid arguments or configuration, 3 data directory rejected,
4 a group failed, 5 cannot listen, 6 stop timed out
`;

const OPTIONS = {
  config: { type: "string" },
  check: { type: "boolean" },
  "node-id": { type: "string" },
  zone: { type: "string" },
  machine: { type: "string" },
  "data-dir": { type: "string" },
  listen: { type: "string" },
  "log-level": { type: "string" },
  "memory-budget": { type: "string" },
  help: { type: "boolean" },
} as const;

export function parseServerCommand(argv: readonly string[]): ServerCommand {
  let values, tokens;
  try {
    ({ values, tokens } = parseArgs({
      args: [...argv],
      options: OPTIONS,
      strict: true,
      tokens: true,
    }));
  } catch (error) {
    return { kind: "wrong", message: messageOf(error) };
  }
  const names = tokens.flatMap((token) => (token.kind === "option" ? token.name : []));
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined) {
    return { kind: "wrong", message: `--${repeated} may be given only once` };
  }
  if (values.help === true) {
    return { kind: "help" };
  }
  if (values.config === undefined) {
    return { kind: "wrong", message: "--config FILE is missing" };
  }
  return {
    kind: "run",
    file: values.config,
    isCheck: values.check === true,
    flags: {
      nodeId: values["node-id"],
      zone: values.zone,
      machine: values.machine,
      dataDir: values["data-dir"],
      listen: values.listen,
      logLevel: values["log-level"],
      memoryBudget: values["memory-budget"],
    },
  };
}
