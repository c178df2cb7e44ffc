import type { ConfigProblem } from "@dt/cluster";

/** Appends a step to a path: `.name` for a map, `[3]` for a list. */
export function childPath(parent: string, step: string | number): string {
  if (typeof step === "number") {
    return `${parent}[${step}]`;
  }
  return parent === "" ? step : `${parent}.${step}`;
}

/** An escaped dollar sign, the start of a reference, or an upper-case name without braces. */
const DOLLAR = /\$\$(?=\{)|\$\{|(?<![\w$])\$\$?[A-Z_][A-Z\d_]*\b/u;
/** A name, and then a shell operator or a plain colon with its word. */
const REFERENCE = /^\$\{([A-Za-z_]\w*)(?:(:?[-+?=]|:)(.*))?\}$/su;

/**
 * Returns a copy of `value` with environment variables substituted. A variable without a value or default
 * is a problem.
 *
 * @remarks
 * In any string, `${NAME}` expands to an environment variable. As in a shell, `${NAME:-default}` supplies a
 * default for an unset or empty variable, `${NAME:?message}` requires a value, and `${NAME:+text}` yields
 * the text only if there is a value. Without the colon, an empty variable counts as set. `${NAME:default}`
 * is short for `${NAME:-default}`.
 *
 * Other shell forms are rejected. So is `$NAME`, if that variable is set or starts a path. Double the
 * dollar sign to keep such text. A variable can supply a number, but cannot add YAML structure.
 */
export function substituteVariables(
  value: unknown,
  env: NodeJS.ProcessEnv,
  problems: ConfigProblem[],
  path = "",
): unknown {
  if (typeof value === "string") {
    return substituteText(value, env, (message) => problems.push({ path, message }));
  }
  if (Array.isArray(value)) {
    return value.map((item, index) =>
      substituteVariables(item, env, problems, childPath(path, index)),
    );
  }
  if (typeof value === "object" && value !== null) {
    return Object.fromEntries(
      Object.entries(value).map(([key, child]) => [
        key,
        substituteVariables(child, env, problems, childPath(path, key)),
      ]),
    );
  }
  return value;
}

function substituteText(
  text: string,
  env: NodeJS.ProcessEnv,
  report: (message: string) => void,
): string {
  let done = "";
  let rest = text;
  for (let found = DOLLAR.exec(rest); found !== null; found = DOLLAR.exec(rest)) {
    const [start] = found;
    const end = start === "${" ? referenceEnd(rest, found.index) : found.index + start.length;
    const reference = rest.slice(found.index, end);
    done += rest.slice(0, found.index);
    rest = rest.slice(end);
    if (start === "$$") {
      done += "$";
    } else if (start === "${") {
      done += expand(reference, env, report) ?? reference;
    } else if (env[start.replaceAll("$", "")] === undefined && !text.startsWith(`${start}/`)) {
      // This is neither a known variable nor the start of a path. It may be part of a password.
      done += start;
    } else if (start.startsWith("$$")) {
      done += start.slice(1);
    } else {
      report(
        `${start} is ambiguous: write \${${start.slice(1)}} for the variable, or $${start} for the text`,
      );
      done += start;
    }
  }
  return done + rest;
}

/** Returns the position after the brace that closes the reference at `start`, or the end of the text. */
function referenceEnd(text: string, start: number): number {
  let depth = 0;
  for (const { 0: token, index } of text.slice(start).matchAll(/\$\{|\}/gu)) {
    depth += token === "}" ? -1 : 1;
    if (depth === 0) {
      return start + index + 1;
    }
  }
  return text.length;
}

/** Returns null after reporting a problem. */
function expand(
  reference: string,
  env: NodeJS.ProcessEnv,
  report: (message: string) => void,
): string | null {
  const [, name, operator = "", word = ""] = REFERENCE.exec(reference) ?? [];
  if (name === undefined) {
    report("the text after ${ is not a valid environment variable reference");
    return null;
  }
  if (operator.endsWith("=")) {
    report(
      `the reference to ${name} assigns a variable, which is not supported; write :- for a default`,
    );
    return null;
  }
  // As in a shell, an operator without a colon accepts an empty value.
  const value = env[name] === "" && !/^[-+?]/u.test(operator) ? undefined : env[name];
  if (operator.endsWith("+")) {
    return value === undefined ? "" : substituteText(word, env, report);
  }
  if (value !== undefined) {
    return value;
  }
  if (operator === "" || operator.endsWith("?")) {
    const why = word === "" ? `, and ${reference} has no default` : `: ${word}`;
    report(`the environment variable ${name} is not set${why}`);
    return null;
  }
  return substituteText(word, env, report);
}
