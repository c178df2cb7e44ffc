import type { KvClient } from "@dt/kv";
import { CliError, usageError } from "../../cli-error.ts";
import type { CliContext } from "../../cli-context.ts";
import { withTree, withTreeToRead, type ConnectOptions } from "../../client/connect.ts";
import { StopSignal } from "../../stop-signal.ts";
import { CliExit } from "../../exit-code.ts";
import { formatJson, type OutputFormat } from "../../output.ts";
import { startProgress } from "../../progress.ts";
import { print } from "../../terminal.ts";
import type { StoredNode } from "../../tree/flatten-tree.ts";
import { describePlan, planJson } from "./import-diff.ts";
import { planImport, readHeld, type ImportPlan } from "./import-plan.ts";
import { readSource, type ImportSource, type SourceOptions } from "./import-source.ts";
import { storeNodes, type RejectedKey } from "./import.ts";
import { confirmRemoval, removeKeys } from "./prune.ts";
import { trimKey } from "../trim-key.ts";
import { readInput } from "../../input.ts";

export interface ImportOptions extends ConnectOptions, SourceOptions {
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
  const source = readSource(file, await readInput(terminal, file), prefix, options);
  const hints = terminal.stderr.isTTY === true ? source.hints : [];
  for (const note of [...source.notes, ...hints]) {
    await print(terminal.stderr, `dt: ${file}: ${note}\n`);
  }
  if (source.isEmpty) {
    await storeNothing(context, file, options);
    return;
  }
  const plan =
    options.dryRun || options.prune
      ? await withTreeToRead(
          context,
          options,
          async (store) => planImport(source.nodes, await readHeld(store, prefix)),
          { isLong: true },
        )
      : null;
  if (plan !== null && options.dryRun) {
    await showPlan(context, plan, options);
    return;
  }
  if (plan !== null) {
    await confirmRemoval(terminal, plan, prefix, options.yes);
  }
  await execute(context, source, plan, options);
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
  await print(
    stdout,
    output === "json" ? formatJson(planJson(plan, prunes)) : describePlan(plan, prunes),
  );
  if (plan.inTheWay.length > 0 && !prunes) {
    const [first = ""] = plan.inTheWay;
    await print(
      stderr,
      `dt: ${plan.inTheWay.length} stored keys conflict with the document, such as ${first}: --prune removes them\n`,
    );
    context.exitCode = CliExit.failed;
  }
}

async function execute(
  context: CliContext,
  { nodes }: ImportSource,
  plan: ImportPlan | null,
  options: ImportOptions,
): Promise<void> {
  const { terminal } = context;
  const total = nodes.length + (plan === null ? 0 : plan.inTheWay.length + plan.leftOver.length);
  const stop = new StopSignal();
  const progress = startProgress(terminal.stderr, "import", total);
  let rejected: RejectedKey[];
  try {
    rejected = await withTree(
      context,
      options,
      (store) =>
        plan === null
          ? storeNodes(store, nodes, progress, stop.signal)
          : replace(store, nodes, plan, progress, stop.signal),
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
  const removed = plan?.missing.length ?? 0;
  const text = `${stored} leaves stored${plan === null ? "" : `, ${removed} keys removed`}\n`;
  await print(terminal.stdout, options.output === "json" ? formatJson({ stored, removed }) : text);
}

/** Stores the document's keys before it deletes the other keys. Only conflicting keys are deleted first. */
async function replace(
  store: KvClient,
  nodes: readonly StoredNode[],
  plan: ImportPlan,
  progress: ReturnType<typeof startProgress>,
  stop: AbortSignal,
): Promise<RejectedKey[]> {
  await removeKeys(store, plan.inTheWay, progress, { stop, stored: 0, total: nodes.length });
  const rejected = await storeNodes(store, nodes, progress, stop);
  const stored = nodes.length - rejected.length;
  await removeKeys(store, plan.leftOver, progress, { stop, stored, total: nodes.length });
  return rejected;
}
