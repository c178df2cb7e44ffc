import { readdir, stat } from "node:fs/promises";
import { extname, join, resolve } from "node:path";
import { propertyOf, SHARED } from "@dt/kv/internal";
import { byApplication, sourceOf, stemOf } from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { fileError } from "../../cli-error.ts";
import { readFiles } from "../../input/input.ts";
import { trimKey } from "../../kv/trim-key.ts";
import { printNotes, type Sources } from "../../input/read-documents.ts";
import type { Terminal } from "../../terminal.ts";
import { checkConflicts, toApplications, type Documents } from "./documents.ts";
import { listNames } from "./preview-text.ts";
import { planDocuments, publishPlans, type NoteOptions, type Plan } from "./publish-command.ts";

/** Of the files with one name, Spring prefers the later extension. */
const EXTENSIONS = [".yaml", ".yml", ".properties"];

interface ImportOptions extends NoteOptions {
  readonly prefix?: string;
  readonly encoding?: string;
  readonly normalizeNumbers?: boolean;
  readonly application: readonly string[];
  readonly deleteSecret?: readonly string[];
}

/** Publishes a Spring Cloud Config repository in the namespaces `[PREFIX/]APPLICATION[/PROFILE]`. */
export async function importRepository(
  context: CliContext,
  directory: string,
  given: ImportOptions,
): Promise<void> {
  const { terminal } = context;
  const options = {
    ...given,
    label: {},
    address: [],
    formatCheck: "used",
  } as const;
  const sources = await readRepository(terminal, directory);
  const read = (profiles: Iterable<string>): Map<string, Documents> =>
    toApplications(
      sources,
      options,
      byApplication(options.application, new Set(profiles)),
      options.application,
    );
  const applications = read([...read([]).values()].flatMap(({ profiles }) => [...profiles.keys()]));
  const [first] = applications.values();
  checkConflicts(sources, first);
  printNotes(terminal, [...(first?.notes ?? []), ...unsupportedIn(applications)]);
  printNotes(terminal, ambiguousIn(applications));
  const prefix = options.prefix === undefined ? "" : `${trimKey(options.prefix)}/`;
  const plans: Plan[] = [];
  for (const [name, documents] of applications) {
    plans.push(...(await planDocuments(context, prefix + name, documents, options)));
  }
  const used = plans
    .filter(({ values, seen }) => values?.size !== 0 || seen.base !== null)
    .map((each) => ({ ...each, isForced: settlesName(each) }));
  await publishPlans(context, used, options, (namespaces) => ({ namespaces }), true);
}

/** Whether `--application` now settles a name that the current release records as ambiguous. */
function settlesName({ files, seen }: Plan): boolean {
  return files?.length === 0 && seen.base?.files?.some((file) => file.includes("-")) === true;
}

/** Like Spring's server, this reads no subdirectories. */
async function readRepository(terminal: Terminal, path: string): Promise<Sources> {
  const fail = (error: unknown): Promise<never> => Promise.reject(fileError(path, error));
  const names = (await readdir(resolve(terminal.cwd, path)).catch(fail)).filter(
    (name) => !name.startsWith("."),
  );
  const rank = (name: string): number => EXTENSIONS.indexOf(extname(name).toLowerCase());
  const files: string[] = [];
  const skipped: string[] = [];
  for (const name of names.toSorted().toSorted((a, b) => rank(a) - rank(b))) {
    const file = join(path, name);
    if (stemOf(name) !== "" && (await stat(resolve(terminal.cwd, file)).catch(fail)).isFile()) {
      files.push(file);
    } else {
      skipped.push(name);
    }
  }
  if (skipped.length > 0) {
    printNotes(terminal, [
      `skipped, because they are not .yml, .yaml or .properties files: ${listNames(skipped)}`,
    ]);
  }
  return { paths: [path], files: await readFiles(terminal, files) };
}

/** Warns of each recorded name with a dash, unless a shared file or document has its profile. */
function ambiguousIn(applications: Map<string, Documents>): string[] {
  const found = new Set<string>();
  for (const [application, { common, profiles }] of applications) {
    const parts = application === SHARED ? [] : [common, ...profiles.values()];
    for (const file of parts.flatMap(({ files = [] }) => files)) {
      const profile = file.slice(application.length + 1);
      if (file.includes("-") && applications.get(SHARED)?.profiles.has(profile) !== true) {
        found.add(sourceOf({ application, profile }));
      }
    }
  }
  const note = `warning: these namespaces come from ambiguous file names: ${listNames([...found])}; pass --application for each application, because permissions and secrets follow the namespace`;
  return found.size === 0 ? [] : [note];
}

function unsupportedIn(applications: ReadonlyMap<string, Documents>): string[] {
  const notes: string[] = [];
  for (const [application, { common, profiles }] of applications) {
    for (const [profile, own] of [["", common] as const, ...profiles]) {
      for (const [key, value] of own.values) {
        const where = `warning: ${sourceOf({ application, profile })}: ${propertyOf(key)}`;
        if (String(value).startsWith("{cipher}")) {
          notes.push(`${where} is a {cipher} value, which is served without decryption`);
        } else if (
          /^spring\.(?:profiles\.(?:group|include|active)|config\.import)\b/u.test(propertyOf(key))
        ) {
          notes.push(`${where} is served as a property, and selects no further settings`);
        }
      }
    }
  }
  return notes;
}
