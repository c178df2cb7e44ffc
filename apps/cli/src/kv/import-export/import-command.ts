import type { KvClient } from "@dt/kv";
import { CliError, usageError } from "../../cli-error.ts";
import type { CliContext } from "../../cli-context.ts";
import { withTree, withTreeToRead } from "../../client/connect.ts";
import { StopSignal } from "../../signals/stop-signal.ts";
import { CliExit } from "../../exit-code.ts";
import { formatJson, type OutputFormat, printOutput } from "../../output.ts";
import { startProgress } from "../../progress.ts";
import { print } from "../../terminal.ts";
import { readNodes, type SourceOptions } from "../../input/read-documents.ts";
import { warnOfLeased } from "../leased-keys.ts";
import { describePlan, planJson } from "./import-diff.ts";
import { planImport, type ImportPlan } from "./import-plan.ts";
import { storeNodes, type RejectedKey } from "./import.ts";
import { confirmRemoval, removeKeys } from "./prune.ts";
import { trimKey } from "../trim-key.ts";
import { SecretGuard, type RevealOptions } from "../secret-guard.ts";

export interface ImportOptions extends RevealOptions, SourceOptions {
  readonly prefix: string;
  readonly dryRun: boolean;
  readonly prune: boolean;
  readonly yes: boolean;
  readonly output: OutputFormat;
}

export async function importTree(
  context: CliContext,
  file: string,
  options: ImportOptions,
): Promise<void> {
  const { terminal } = context;
  const prefix = trimKey(options.prefix);
  const nodes = await readNodes(terminal, file, prefix, `${file} cannot be stored`, options);
  if (nodes === null) {
    await storeNothing(context, file, options);
    return;
  }
  const plan = await withTreeToRead(
    context,
    options,
    async (store) => {
      const planned = await planImport(store, nodes, prefix, options.prune);
      if (options.dryRun) {
        const { changes, missing, held } = planned;
        await new SecretGuard(context, options).check(
          store,
          [...changes, ...missing].map(({ key }) => [key, held.get(key)]),
        );
      }
      return planned;
    },
    { isLong: true },
  );
  warnOfLeased(terminal, plan.leased);
  if (options.dryRun) {
    await showPlan(context, plan, options);
    return;
  }
  if (plan.mixed.length > 0) {
    const message = "the document has a list in place of this key's map; --prune replaces the map";
    const problems = plan.mixed.map((path) => ({ path, message }));
    throw new CliError({ code: "DT_CLI_TREE", subject: `${file} cannot be stored`, problems });
  }
  if (options.prune) {
    await confirmRemoval(terminal, plan, prefix, options.yes);
  }
  await execute(context, plan, options);
}

/** An empty file is more likely an accident than a request to delete everything. */
async function storeNothing(
  { terminal }: CliContext,
  file: string,
  { dryRun, output, prune, prefix }: ImportOptions,
): Promise<void> {
  if (prune) {
    const message = `${file} is empty: to remove everything, use dt kv del -r ${prefix || "KEY"}`;
    throw usageError(message);
  }
  const json = dryRun ? { changes: [], unchanged: 0 } : { stored: 0, removed: 0 };
  const text = `${file} is empty: nothing was stored\n`;
  await print(terminal.stdout, output === "json" ? formatJson(json) : text);
}

async function showPlan(
  context: CliContext,
  plan: ImportPlan,
  { output, prune: prunes }: ImportOptions,
): Promise<void> {
  const { stdout, stderr } = context.terminal;
  await print(stdout, output === "json" ? formatJson(planJson(plan)) : describePlan(plan, prunes));
  if (plan.conflicts.length > 0) {
    const [first = ""] = plan.conflicts;
    await print(
      stderr,
      `dt: ${plan.conflicts.length} stored keys conflict with the document, such as ${first}: --prune removes them\n`,
    );
    context.exitCode = CliExit.failed;
  }
}

async function execute(
  context: CliContext,
  plan: ImportPlan,
  options: ImportOptions,
): Promise<void> {
  const { terminal } = context;
  const { nodes } = plan;
  const total = nodes.length + plan.inTheWay.length + plan.leftOver.length;
  const stop = new StopSignal();
  const progress = startProgress(terminal.stderr, "import", total);
  let rejected: RejectedKey[];
  try {
    rejected = await withTree(
      context,
      options,
      (store) => replace(store, plan, progress, stop.signal),
      { isLong: true },
    );
  } finally {
    progress.stop();
    stop.release();
  }
  const stored = nodes.length - rejected.length;
  if (rejected.length > 0) {
    throw new CliError({ code: "DT_CLI_IMPORT", stored, refused: rejected });
  }
  const removed = plan.missing.length;
  const text = `${stored} leaves stored${options.prune || removed > 0 ? `, ${removed} keys removed` : ""}\n`;
  await printOutput(context, options, { stored, removed }, () => text);
}

/** Stores the document's keys before it deletes the other keys. Only conflicting keys are deleted first. */
async function replace(
  store: KvClient,
  plan: ImportPlan,
  progress: ReturnType<typeof startProgress>,
  stop: AbortSignal,
): Promise<RejectedKey[]> {
  const { nodes } = plan;
  await removeKeys(store, plan.inTheWay, progress, { stop, stored: 0, total: nodes.length });
  const rejected = await storeNodes(store, nodes, progress, stop);
  const stored = nodes.length - rejected.length;
  await removeKeys(store, plan.leftOver, progress, { stop, stored, total: nodes.length });
  return rejected;
}
