import type { KvClient } from "@dt/kv";
import { CliError } from "../../cli-error.ts";
import type { CliContext } from "../../cli-context.ts";
import { withTree, type WriteOptions } from "../../client/connect.ts";
import { type OutputFormat, printOutput } from "../../output.ts";
import type { Terminal } from "../../terminal.ts";
import { hasLeasedParent, leasedKeys, parentsOf, warnOfLeased } from "../leased-keys.ts";
import { changeJson, describeChanges } from "./diff.ts";
import { planRollback, type RollbackStep } from "./rollback-plan.ts";
import { changesBetween, nodesOf, type NodeChange } from "./tree-changes.ts";
import { readState } from "./tree-state.ts";
import { SecretGuard, type RevealOptions } from "../secret-guard.ts";
import { trimKey } from "../trim-key.ts";
import { requireConfirmation } from "../../prompt.ts";

/** Up to this many keys change without confirmation. */
const FEW_KEYS = 10;

interface RollbackOptions extends WriteOptions, RevealOptions {
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly output: OutputFormat;
}

/** Restores a key and everything below it to its state at a revision. */
export async function rollBack(
  context: CliContext,
  revision: number,
  key: string,
  options: RollbackOptions,
): Promise<void> {
  const { terminal } = context;
  const { changes, leased } = await withTree(
    context,
    options,
    async (tree) => {
      const found = await changesTo(tree, revision, trimKey(key));
      if (options.dryRun || options.output === "json") {
        await new SecretGuard(context, options).check(tree, nodesOf(found.changes));
      }
      return found;
    },
    { isLong: true, isRead: true },
  );
  warnOfLeased(terminal, leased);
  const report = (text: string, writes: number, last: number | null): Promise<void> => {
    const json = { writes, revision: last, changes: changes.map(changeJson) };
    return printOutput(context, options, json, () => text);
  };
  if (changes.length === 0) {
    await report("nothing to roll back\n", 0, null);
    return;
  }
  if (options.dryRun) {
    await report(`${describeChanges(changes)}nothing was stored\n`, 0, null);
    return;
  }
  await confirm(terminal, changes, revision, options.yes);
  const steps = planRollback(changes);
  const last = await withTree(context, options, (tree) => execute(tree, steps), { isLong: true });
  const writes = steps.length === 1 ? "one write" : `${steps.length} writes`;
  await report(
    `rolled back ${changes.length} keys to revision ${revision}: ${writes}, revision ${last}\n`,
    steps.length,
    last,
  );
}

/**
 * Leaves out the keys that belong to a lease, then or now. Restoring one would make it permanent, and
 * deleting one would take a lock from its holder.
 */
async function changesTo(
  tree: KvClient,
  revision: number,
  key: string,
): Promise<{ readonly changes: NodeChange[]; readonly leased: string[] }> {
  const then = await readState(tree, key, revision);
  const now = await readState(tree, key);
  const isAllLeased =
    (await hasLeasedParent(tree, key, revision)) || (await hasLeasedParent(tree, key));
  const [ended, live] = [leasedKeys(then.nodes), leasedKeys(now.nodes)];
  const holders = new Set([...live].flatMap(parentsOf));
  const isLeased = (change: NodeChange): boolean =>
    isAllLeased ||
    ended.has(change.key) ||
    holders.has(change.key) ||
    [change.key, ...parentsOf(change.key)].some((each) => live.has(each));
  const all = changesBetween(now, then);
  return {
    changes: all.filter((change) => !isLeased(change)),
    leased: all.filter(isLeased).map((change) => change.key),
  };
}

async function execute(tree: KvClient, steps: readonly RollbackStep[]): Promise<number> {
  let last = 0;
  for (const [done, step] of steps.entries()) {
    const { isSuccess, revision } = await tree.txn(step);
    if (!isSuccess) {
      throw new CliError({ code: "DT_CLI_ROLLBACK", done, total: steps.length });
    }
    last = revision;
  }
  return last;
}

async function confirm(
  terminal: Terminal,
  changes: readonly NodeChange[],
  revision: number,
  isConfirmed: boolean,
): Promise<void> {
  if (isConfirmed || changes.length <= FEW_KEYS) {
    return;
  }
  const what = `${changes.length} keys differ from revision ${revision}`;
  const problem = `${what}; nothing was changed. List them with --dry-run, or confirm with --yes`;
  await requireConfirmation(terminal, `dt: ${what}. Type yes to roll them back: `, "yes", problem);
}
