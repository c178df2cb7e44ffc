import { basename } from "node:path";

export const SOURCE_FORMATS = ["yaml", "json", "toml", "properties", "env"] as const;
export type SourceFormat = (typeof SOURCE_FORMATS)[number];

/** The formats that dt also writes. */
export const TREE_FORMATS = ["yaml", "json"] as const;
export type TreeFormat = (typeof TREE_FORMATS)[number];

const BY_EXTENSION: ReadonlyMap<string, SourceFormat> = new Map([
  ["yaml", "yaml"],
  ["yml", "yaml"],
  ["json", "json"],
  ["jsonc", "json"],
  ["toml", "toml"],
  ["properties", "properties"],
  ["env", "env"],
]);

/** Names such as `.env.production`, `.env-test`, `env`, `env.local` and `.flaskenv`. */
const ENV_NAME = /^(?:\.?(?:dot|flask)?env|\.envrc)(?:$|[._-])/u;
/** Templates, backups, programs and prose, which a directory may hold next to its settings. */
const NOT_SETTINGS =
  /(?:[._-](?:example|sample|template|tmpl|tpl|dist|bak|old|orig|swp)|\.(?:[cm]?[jt]s|py|rb|go|sh|md|txt)|~)$/u;

/** Infers the format from the last known extension, as in `app.toml.example`, or from the name. Returns null if neither is known. */
export function formatOfFile(file: string): SourceFormat | null {
  const name = basename(file).toLowerCase();
  const [, ...extensions] = name.split(".");
  const format = extensions.map((each) => BY_EXTENSION.get(each)).findLast(Boolean);
  return format ?? (ENV_NAME.test(name) ? "env" : null);
}

/** Whether a file in a directory is read. Of the hidden files, only env files are. */
export function isSettingsFile(name: string): boolean {
  const lower = name.toLowerCase();
  if (NOT_SETTINGS.test(lower)) {
    return false;
  }
  if (formatOfFile(lower) === "env") {
    return lower !== ".envrc" && !lower.startsWith("._");
  }
  return (
    !lower.startsWith(".") && BY_EXTENSION.has(lower.slice(lower.lastIndexOf(".") + 1 || Infinity))
  );
}
