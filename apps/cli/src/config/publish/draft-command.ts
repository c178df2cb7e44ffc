import { Releases, type DraftEdit, type ReleaseState } from "@dt/kv";
import { diffValues, fold, maskChanges, secretsOf } from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
import { withTree, withTreeToRead } from "../../client/connect.ts";
import { readInput } from "../../input/input.ts";
import type { OutputFormat } from "../../output.ts";
import { printNotes } from "../../input/read-documents.ts";
import { print } from "../../terminal.ts";
import { warnOfDeniedMarks } from "../hidden-keys.ts";
import { printChanges } from "../inspect/diff-command.ts";
import { isWithin } from "../release-text.ts";
import { listNames } from "./preview-text.ts";
import { authorOf, type AuthorOptions } from "./author.ts";
import { usageError } from "../../cli-error.ts";

interface DraftOptions extends AuthorOptions {
  readonly reveal: boolean;
  readonly file: Readonly<Record<string, string>>;
  readonly delete: readonly string[];
  readonly discard: boolean;
  readonly output: OutputFormat;
}

/** Edits the draft, and prints how it differs from its base release. */
export async function changeDraft(
  context: CliContext,
  namespace: string,
  changes: readonly string[],
  options: DraftOptions,
): Promise<void> {
  const { terminal } = context;
  context.namespace = namespace;
  const edits = await editsOf(context, changes, options);
  const isRead = edits.length === 0 && !options.discard;
  const { author } = isRead ? { author: "" } : await authorOf(context, options);
  const change = async (releases: Releases): Promise<ReleaseState> => {
    const before = await releases.state();
    if (isRead) {
      return before;
    }
    if (options.discard) {
      await releases.discard(before);
    }
    if (edits.length > 0) {
      await releases.edit(edits, author);
    }
    const after = await releases.state();
    printNotes(terminal, describeReplaced(before, after, author));
    return after;
  };
  const connect = isRead ? withTreeToRead : withTree;
  const seen = await connect(context, options, (tree) => change(new Releases(tree, namespace)));
  const differences = diffValues(seen.base?.values ?? new Map(), seen.values);
  warnOfDeniedMarks(terminal, options.reveal || differences.length === 0 ? [] : [seen]);
  const spellings = Map.groupBy(seen.values.keys(), (key) => fold(key).join());
  for (const key of differences.flatMap((each) => (each.after ? each.key : []))) {
    const other = spellings.get(fold(key).join())?.find((each) => each !== key);
    if (other !== undefined) {
      spellings.delete(fold(key).join());
      printNotes(terminal, [
        `warning: ${key} is another spelling of ${other}; keep one, or a reader may get the wrong value`,
      ]);
    }
  }
  await printChanges(
    terminal,
    maskChanges(differences, options.reveal ? [] : secretsOf(seen)),
    options.output,
  );
  if (options.output === "table") {
    const next =
      differences.length === 0
        ? "the draft has no changes"
        : `the changes take effect after dt config publish ${namespace}`;
    await print(terminal.stderr, `dt: ${next}\n`);
  }
}

/** Names the unpublished edits of other authors that no longer have their effect. */
function describeReplaced(before: ReleaseState, after: ReleaseState, author: string): string[] {
  // A concurrent publish has taken the edits.
  const isPublished = before.base?.release !== after.base?.release;
  const changed = new Set(diffValues(before.values, after.values).map(({ key }) => key));
  const remaining = new Set(after.draft.map(({ key }) => key));
  const isReplaced = ({ key, value }: ReleaseState["draft"][number]): boolean =>
    changed.has(key) ||
    (value === undefined && !remaining.has(key) && changed.keys().some((k) => isWithin(k, key)));
  const replaced = before.draft.filter(
    (entry) => !isPublished && entry.author !== author && isReplaced(entry),
  );
  return Array.from(
    Map.groupBy(replaced, (entry) => entry.author),
    ([other, entries]) =>
      `warning: this replaced unpublished edits by ${other}: ${listNames(entries.map(({ key }) => key))}`,
  );
}

async function editsOf(
  { terminal }: CliContext,
  changes: readonly string[],
  options: DraftOptions,
): Promise<DraftEdit[]> {
  const edits: DraftEdit[] = options.delete.map((key) => ({ op: "delete", key }));
  for (const [i, text] of changes.entries()) {
    const at = text.indexOf("=");
    if (at < 1) {
      // The text may be a secret that a stray space has separated from its key.
      const message = `expected KEY=VALUE, but change ${i + 1} has no key`;
      throw usageError(message);
    }
    edits.push({ op: "put", key: text.slice(0, at), value: text.slice(at + 1) });
  }
  for (const [key, file] of Object.entries(options.file)) {
    edits.push({ op: "put", key, value: await readInput(terminal, file) });
  }
  return edits;
}
