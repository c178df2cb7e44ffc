import { propertyName, unicodeEscape } from "@dt/kv/internal";
import { pace } from "@dt/rpc/internal";
import {
  isScalar,
  leavesOf,
  NameCollision,
  unwritable,
  type Document,
  type Leaf,
  type Path,
} from "./document.ts";

const LEAVES_PER_STEP = 4096;

/** A valid prefix for the names of environment variables. */
export const VARIABLE_PREFIX: RegExp = /^(?:[A-Za-z_]\w{0,63})?$/u;

/** A shell evaluates these variables, or they decide which code runs. */
const RESERVED =
  /^(?:PATH|IFS|PS[0-4]|PROMPT_COMMAND|SHELLOPTS|BASH(?:OPTS|PID|_\w+)|S?RANDOM|SECONDS|OPTIND|HISTCMD|MAILCHECK|LD_(?:PRELOAD|AUDIT|LIBRARY_PATH)|DYLD_\w+)$/u;

const PROPERTY_ESCAPES: Readonly<Record<string, string>> = {
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
};

/**
 * Returns the environment variables of a document: `db/host` is `DB_HOST`. The keys in `spelled` keep their spelling, and
 * also get their uppercase name if it is free. Throws DT_KV_SETTINGS_INVALID.
 */
export async function variablesOf(
  document: Document,
  prefix: string,
  spelled: ReadonlySet<string>,
): Promise<[string, string][]> {
  const isSpelled = (path: Path): boolean => path.length === 1 && spelled.has(String(path[0]));
  const named = await flatten(document, (path) => variableName(path, prefix, isSpelled(path)));
  const taken = new Set(named.map(([name]) => name));
  const leaves = named.flatMap(([name, leaf]): [string, Leaf][] => {
    // `hosts[0]` is the setting `hosts/@0`, so it also gets that variable.
    const upper = upperName(leaf.path.join("_").replace(/\[(\d+)\]/gu, "_$1"), prefix);
    const isFree = !taken.has(upper) && !RESERVED.test(upper);
    taken.add(upper);
    return isFree
      ? [
          [upper, leaf],
          [name, leaf],
        ]
      : [[name, leaf]];
  });
  return leaves.map(([name, { path, value }]) => {
    const text = textOf(value);
    if (text.includes("\0")) {
      throw unwritable(path, "an environment variable cannot contain a NUL character");
    }
    return [name, text];
  });
}

function upperName(name: string, prefix: string): string {
  return (prefix + name.toUpperCase().replace(/\W/gu, "_")).replace(/^\d/u, "_$&");
}

function variableName(path: Path, prefix: string, isSpelled: boolean): string {
  const joined = path.join("_");
  if (!/^\p{ASCII}+$/u.test(joined)) {
    throw unwritable(path, "an environment variable needs a non-empty ASCII name");
  }
  const name = isSpelled && /^[\w.-]+$/u.test(joined) ? prefix + joined : upperName(joined, prefix);
  if (RESERVED.test(name)) {
    throw unwritable(path, `the variable ${name} is reserved; rename the key, or set a prefix`);
  }
  return name;
}

/** Writes assignments that a POSIX shell reads without expanding anything. A shell cannot assign a name such as `a.b`. */
export function writeEnv(variables: readonly (readonly [string, string])[]): string {
  return variables
    .filter(([name]) => /^[A-Za-z_]\w*$/u.test(name))
    .map(([name, text]) => `${name}=${shellQuote(text)}\n`)
    .join("");
}

/** Dotenv libraries cannot read the usual `'\''`, so a value with an apostrophe gets double quotes. */
function shellQuote(text: string): string {
  if (/^[\w@%+:,./-]*$/u.test(text)) {
    return text;
  }
  return text.includes("'") ? `"${text.replace(/["$\\`]/gu, "\\$&")}"` : `'${text}'`;
}

/** Flattens a document as Spring Boot flattens YAML: `db.hosts[0]`, with an empty string for null and for an empty list. */
export async function propertiesOf(
  document: Document,
  lastWins: boolean = false,
): Promise<[string, string | number | boolean][]> {
  return (await flatten(document, propertyName, lastWins)).map(([name, { value }]) => {
    if (typeof value === "boolean" || (typeof value === "number" && Number.isFinite(value))) {
      return [name, value];
    }
    return [name, value === null || !isScalar(value) ? "" : textOf(value)];
  });
}

/** Writes only ASCII, so Java reads the file correctly as Latin-1 and as UTF-8. */
export async function writeProperties(document: Document): Promise<string> {
  const escape = (text: string, special: RegExp): string =>
    text
      .replace(special, "\\$&")
      .replace(
        /[^ -~]/gu,
        (found) => PROPERTY_ESCAPES[found] ?? found.split("").map(unicodeEscape).join(""),
      );
  return (await propertiesOf(document))
    .map(([name, value]) => `${escape(name, /[\\ =:#!]/gu)}=${escape(String(value), /^ |\\/gu)}\n`)
    .join("");
}

/** Names each leaf except empty maps. Throws if two leaves with different values get the same name, unless `lastWins`. */
async function flatten(
  document: Document,
  nameOf: (path: Path) => string,
  lastWins: boolean = false,
): Promise<[string, Leaf][]> {
  const named = new Map<string, Leaf>();
  for (const [i, leaf] of leavesOf(document).entries()) {
    if (i % LEAVES_PER_STEP === 0) {
      await pace(2 * LEAVES_PER_STEP);
    }
    if (isScalar(leaf.value) || Array.isArray(leaf.value)) {
      const name = nameOf(leaf.path);
      const other = named.get(name);
      if (other !== undefined && !lastWins && textOf(other.value) !== textOf(leaf.value)) {
        throw unwritable(
          leaf.path,
          `this key and ${other.path.join("/")} both become ${name}`,
          NameCollision,
        );
      }
      named.set(name, leaf);
    }
  }
  return [...named];
}

function textOf(value: Document): string {
  if (Buffer.isBuffer(value)) {
    return value.toString("base64");
  }
  return isScalar(value) ? String(value) : "[]";
}
