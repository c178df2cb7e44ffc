import { isRecord } from "@dt/codec/internal";
import { isSecret } from "@dt/kv/internal";
import { readTree, startReading, formatOfFile, writeTree } from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { fileError, usageError } from "../../cli-error.ts";
import type { ConnectOptions } from "../../client/connect.ts";
import { readInput } from "../../input/input.ts";
import { trimKey } from "../../kv/trim-key.ts";
import { formatJson, type OutputFormat, printOutput } from "../../output.ts";
import { print, printable, warn, type Terminal } from "../../terminal.ts";
import { listNames } from "./preview-text.ts";
import { changeReleases, readReleases } from "../with-releases.ts";

interface PolicyOptions extends ConnectOptions {
  readonly remove: boolean;
  readonly output: OutputFormat;
}

/** Marks or unmarks secret keys, and prints all of them. */
export async function changeSecrets(
  context: CliContext,
  namespace: string,
  given: readonly string[],
  options: PolicyOptions,
): Promise<void> {
  const { stderr } = context.terminal;
  const keys = given.map(trimKey);
  const seen = await readReleases(context, namespace, options, (_, state) => state);
  let { secrets } = seen.policy;
  if (options.remove && (keys.length === 0 || keys.some((key) => !secrets.includes(key)))) {
    throw usageError(
      `--remove needs keys that are marked secret: ${listNames(secrets) || "there are none"}`,
    );
  }
  if (keys.length > 0) {
    secrets = options.remove
      ? secrets.filter((key) => !keys.includes(key))
      : [...new Set([...secrets, ...keys])].toSorted();
    await changeReleases(context, namespace, options, (releases) =>
      releases.setPolicy(seen, { secrets }),
    );
  }
  const inherited = options.remove
    ? keys.filter((key) => isSecret(key, seen.relatedSecrets ?? []))
    : [];
  if (inherited.length > 0) {
    warn(
      stderr,
      `dt: warning: these keys stay masked, because a related namespace marks them: ${listNames(inherited)}\n`,
    );
  }
  const names = [...seen.values.keys()];
  const unused = keys.filter((key) => !names.some((name) => isSecret(name, [key])));
  if (!options.remove && unused.length > 0) {
    warn(stderr, `dt: these keys have no value yet: ${listNames(unused)}\n`);
  }
  const text = secrets.map((key) => `${printable(key)}\n`).join("");
  await printOutput(context, options, secrets, () => text);
}

/** Sets, removes or prints the JSON Schema of a namespace. */
export async function changeSchema(
  context: CliContext,
  namespace: string,
  file: string | undefined,
  options: PolicyOptions,
): Promise<void> {
  const { terminal } = context;
  if (options.remove && file !== undefined) {
    throw usageError("--remove cannot be used with a file");
  }
  const schema = file === undefined ? null : await readSchema(terminal, file);
  const seen = await readReleases(context, namespace, options, (_, state) => state);
  const isJson = options.output === "json";
  if (schema === null && !(options.remove && seen.policy.schema !== null)) {
    const { schema: stored } = seen.policy;
    await print(terminal.stdout, stored === null && !isJson ? "no schema\n" : formatJson(stored));
    return;
  }
  await changeReleases(context, namespace, options, (releases) =>
    releases.setPolicy(seen, { schema }),
  );
  const done = schema === null ? "removed the schema\n" : "set the schema\n";
  await print(terminal.stdout, isJson ? formatJson(schema) : done);
}

async function readSchema(terminal: Terminal, file: string): Promise<object> {
  const reading = startReading([], { normalizeNumbers: true });
  const { problems } = reading;
  const format = formatOfFile(file) === "yaml" ? "yaml" : "json";
  const tree = readTree(await readInput(terminal, file), format, reading);
  const text = writeTree(tree ?? null, "json", problems);
  if (problems.length > 0) {
    throw fileError(file, problems.map(({ message }) => message).join("; "));
  }
  const schema: unknown = JSON.parse(text);
  if (!isRecord(schema)) {
    throw fileError(file, "a schema must be a JSON object");
  }
  return schema;
}
