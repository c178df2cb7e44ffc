import { readFileSync, statSync } from "node:fs";

/**
 * Returns the file to import for an entry module such as `dist/src/main.js`. That is its bundle, `dist/bundle/main.js`,
 * which loads in a quarter of the time, or the module itself if the bundle is missing or out of date.
 */
export function programFile(module: URL): string {
  const bundle = new URL(module.href.replace("/dist/src/", "/dist/bundle/"));
  return isCurrent(bundle) ? bundle.href : module.href;
}

function isCurrent(bundle: URL): boolean {
  const madeAt = modifiedAt(bundle);
  if (madeAt === null) {
    return false;
  }
  const sources = readFileSync(new URL("sources.json", bundle), "utf8");
  // An installed package does not have these files.
  return (JSON.parse(sources) as readonly string[]).every(
    (source) => (modifiedAt(new URL(source, bundle)) ?? 0) <= madeAt,
  );
}

function modifiedAt(file: URL): number | null {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? null;
}
