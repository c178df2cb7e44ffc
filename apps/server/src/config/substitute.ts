import type { ConfigProblem } from "@dt/cluster";

/** Appends a step to a path: `.name` for a map, `[3]` for a list. */
export function childPath(parent: string, step: string | number): string {
  if (typeof step === "number") {
    return `${parent}[${step}]`;
  }
  return parent === "" ? step : `${parent}.${step}`;
}

/** `$${` for a literal `${`, else `${NAME}` or `${NAME:default}`; the default ends at the first brace. */
const REFERENCE = /\$\$\{|\$\{([^}:]*)(?::([^}]*))?\}/gu;
const VARIABLE_NAME = /^[A-Za-z_][A-Za-z0-9_]*$/u;

/**
 * Returns a copy of `value` with environment variables substituted in every string. An unset or
 * empty variable yields its default, or a problem if it has none.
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
  return text.replace(REFERENCE, (reference, name?: string, fallback?: string) => {
    if (name === undefined) {
      return "${";
    }
    if (!VARIABLE_NAME.test(name)) {
      report(`${reference} is not a valid environment variable reference`);
      return reference;
    }
    const value = env[name];
    if (value !== undefined && value !== "") {
      return value;
    }
    if (fallback === undefined) {
      report(`the environment variable ${name} is not set, and ${reference} has no default`);
      return reference;
    }
    return fallback;
  });
}
