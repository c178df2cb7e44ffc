import type { CliContext } from "../cli-context.ts";
import { withStore, type WriteOptions } from "../client/connect.ts";
import { LastHeader } from "./last-header.ts";
import { readValue } from "../input/input.ts";
import type { KvHeader, CasExpectation } from "@dt/kv";
import { formatJson, type OutputFormat } from "../output.ts";
import { print } from "../terminal.ts";
import { CliError, usageError } from "../cli-error.ts";

interface CasOptions extends WriteOptions {
  readonly file?: string;
  readonly expectValue?: string;
  readonly expectRevision?: number;
  readonly expectAbsent: boolean;
  readonly output: OutputFormat;
}

export async function casKey(
  context: CliContext,
  key: string,
  argument: string | undefined,
  options: CasOptions,
): Promise<void> {
  const expected = expectationOf(options);
  const value = await readValue(context.terminal, argument, options.file);
  const last = new LastHeader();
  const result = await withStore(context, options, (tree) => tree.cas(key, expected, value, last));
  if (!result.isSwapped) {
    throw new CliError({ code: "DT_CLI_COMPARE_FAILED", key, modRevision: result.modRevision });
  }
  await printWrite(context, options.output, key, result.revision, last.header);
}

function expectationOf(options: CasOptions): CasExpectation {
  const { expectValue, expectRevision, expectAbsent } = options;
  const expectations: CasExpectation[] = [];
  if (expectValue !== undefined) {
    expectations.push({ value: expectValue });
  }
  if (expectRevision !== undefined) {
    expectations.push({ revision: expectRevision });
  }
  if (expectAbsent) {
    expectations.push({ value: null });
  }
  const [only] = expectations;
  if (only === undefined || expectations.length > 1) {
    throw usageError("pass exactly one of --expect-value, --expect-revision and --expect-absent");
  }
  return only;
}

interface DeleteOptions extends WriteOptions {
  readonly recursive: boolean;
  readonly output: OutputFormat;
}

export async function deleteKey(
  context: CliContext,
  key: string,
  options: DeleteOptions,
): Promise<void> {
  const { recursive, output } = options;
  const last = new LastHeader();
  const { onHeader } = last;
  const revision = await withStore(context, options, (tree) =>
    tree.delete(key, { recursive, onHeader }),
  );
  if (revision === 0) {
    throw new CliError({ code: "DT_CLI_NOT_FOUND", key });
  }
  await printWrite(context, output, key, revision, last.header);
}

interface PutOptions extends WriteOptions {
  readonly file?: string;
  readonly output: OutputFormat;
}

export async function putKey(
  context: CliContext,
  key: string,
  argument: string | undefined,
  options: PutOptions,
): Promise<void> {
  const value = await readValue(context.terminal, argument, options.file);
  const last = new LastHeader();
  const revision = await withStore(context, options, (tree) => tree.put(key, value, last));
  await printWrite(context, options.output, key, revision, last.header);
}

/** Prints the revision of a completed write. */
function printWrite(
  { terminal }: CliContext,
  output: OutputFormat,
  key: string,
  revision: number,
  header: KvHeader | null,
): Promise<void> {
  switch (output) {
    case "json":
      return print(terminal.stdout, formatJson({ key, revision, header }));
    case "raw":
      return print(terminal.stdout, `${revision}\n`);
    case "table":
      return print(terminal.stdout, `revision ${revision}\n`);
  }
}
