import type { Txn, TxnResult } from "@dt/kv";
import type { KeyNode } from "@dt/kv/internal";
import { parseTxn, startReading, textOf, txnJson } from "@dt/server/internal";
import type { CliContext } from "../cli-context.ts";
import { CliError } from "../cli-error.ts";
import { withTree, type WriteOptions } from "../client/connect.ts";
import { CliExit } from "../exit-code.ts";
import { readInput } from "../input/input.ts";
import { formatJson } from "../output.ts";
import { print } from "../terminal.ts";
import { LastHeader } from "./last-header.ts";
import { SecretGuard, type RevealOptions } from "./secret-guard.ts";
import { trimKey } from "./trim-key.ts";

/** Runs the transaction in a JSON file. */
export async function runTxn(
  context: CliContext,
  file: string,
  options: WriteOptions & RevealOptions,
): Promise<void> {
  const { terminal } = context;
  const reading = startReading();
  const text = textOf(await readInput(terminal, file), "json", reading);
  const txn =
    text === null
      ? reading.problems.map(({ message }) => message).join("; ")
      : parseTxn(Buffer.from(text));
  if (typeof txn === "string") {
    throw new CliError({ code: "DT_CLI_FILE", file, reason: txn });
  }
  const last = new LastHeader();
  const result = await withTree(context, options, async (tree) => {
    const done = await tree.txn(txn, last);
    const ran = `the transaction ran its ${done.isSuccess ? "success" : "failure"} branch at revision ${done.revision}`;
    context.advice = `${ran}, but its results could not be checked for secrets`;
    await new SecretGuard(context, options).check(
      tree,
      nodesIn(txn, done),
      `${ran}, but printing its results needs --reveal`,
    );
    context.advice = null;
    return done;
  });
  await print(terminal.stdout, formatJson({ ...txnJson(txn, result), header: last.header }));
  if (!result.isSuccess) {
    context.exitCode = CliExit.compareFailed;
  }
}

/** Returns every node in the results of a transaction. */
function nodesIn(txn: Txn, { isSuccess, results }: Omit<TxnResult, "revision">): KeyNode[] {
  const operations = (isSuccess ? txn.success : txn.failure) ?? [];
  return results.flatMap((result, i): KeyNode[] => {
    const operation = operations[i];
    const key = operation !== undefined && "key" in operation ? trimKey(operation.key ?? "") : "";
    switch (result.op) {
      case "get":
        return [[key, result.node]];
      case "put":
        return [[key, result.previous]];
      case "delete":
        return result.previous.map((entry) => [entry.key, entry.node]);
      case "list":
        return result.entries.map((entry) => [entry.key, entry.node]);
      case "txn":
        return nodesIn(operation?.op === "txn" ? operation : {}, result);
      case "mkdir":
        return [];
    }
  });
}
