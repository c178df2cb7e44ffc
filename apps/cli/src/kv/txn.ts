import { parseTxn, txnJson } from "@dt/server";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withTree, type WriteOptions } from "../cluster/connect.ts";
import { CliExit } from "../exit-code.ts";
import { formatJson } from "../output.ts";
import { print } from "../terminal.ts";
import { LastHeader } from "./last-header.ts";
import { readInput } from "./value-input.ts";

/** Carries out the transaction in a file of JSON. */
export async function runTxn(
  context: CliContext,
  file: string,
  options: WriteOptions,
): Promise<void> {
  const { terminal } = context;
  const txn = parseTxn(await readInput(terminal, file));
  if (typeof txn === "string") {
    throw new CliError({ code: "DT_CLI_FILE", file, reason: txn });
  }
  const last = new LastHeader();
  const result = await withTree(context, options, (tree) => tree.txn(txn, last));
  await print(terminal.stdout, formatJson({ ...txnJson(txn, result), header: last.header }));
  if (!result.isSuccess) {
    context.exitCode = CliExit.compareFailed;
  }
}
