import { is } from "@dt/codec/internal";
import { ANONYMOUS_MECHANISM } from "./anonymous.ts";
import { LoginLimit, type LoginLimitOptions } from "./login-limit.ts";
import type { ServerMechanism } from "./mechanism.ts";
import { checker, MAX_COUNT, MAX_MS } from "../util/option-check.ts";

/** The authentication options of a server. */
export interface ServerAuthOptions {
  /**
   * The mechanisms that a client can choose from. Unless `anonymousAuth()` is listed, every client must authenticate.
   */
  readonly mechanisms: readonly ServerMechanism[];
  /**
   * The failed logins allowed per user and address before logins are delayed. At most 2^20, and 0 disables
   * the limit. Certificates and tokens cannot be guessed and are exempt. An IPv6 /64 network counts as one
   * address. Default: 10.
   */
  readonly maxLoginFailures?: number;
  /** One failed login expires after this many milliseconds. At least 1. Default: 1000. */
  readonly loginFailureMs?: number;
  /** The most address and user pairs whose failed logins are tracked. 1 to 2^20. Default: 4096. */
  readonly maxLoginAddresses?: number;
}

const DEFAULTS = {
  mechanisms: [],
  maxLoginFailures: 10,
  loginFailureMs: 1000,
  maxLoginAddresses: 4096,
};
const LIMITS = {
  maxLoginFailures: is.integer(0, MAX_COUNT),
  loginFailureMs: is.integer(1, MAX_MS),
  maxLoginAddresses: is.integer(1, MAX_COUNT),
};
const MECHANISMS = is.arrayOf(is.shape({ name: is.string, start: is.func }));
const NAME = /^[A-Z0-9_-]{1,20}$/u;

/** The mechanisms and the login limit of one server. */
export class ServerAuth {
  readonly limit: LoginLimit;
  readonly #mechanisms: ReadonlyMap<string, ServerMechanism>;

  /** The options must already be validated. */
  constructor(options: ServerAuthOptions) {
    this.#mechanisms = new Map(options.mechanisms.map((mechanism) => [mechanism.name, mechanism]));
    this.limit = new LoginLimit(limitsOf(options, []));
  }

  /** `name` is empty for a peer without credentials. */
  find(name: string): ServerMechanism | null {
    return this.#mechanisms.get(name === "" ? ANONYMOUS_MECHANISM : name) ?? null;
  }

  get names(): string {
    return [...this.#mechanisms.keys()].join(", ");
  }
}

/** Validates the options, and appends every error to `problems`. */
export function checkServerAuth(options: ServerAuthOptions, problems: string[]): void {
  const { mechanisms } = options;
  if (!Array.isArray(mechanisms) || mechanisms.length === 0) {
    problems.push("auth.mechanisms: must not be empty; omit auth to accept all clients");
    return;
  }
  if (!MECHANISMS(mechanisms, "auth.mechanisms", problems)) {
    return;
  }
  const names = new Set<string>();
  for (const { name } of options.mechanisms) {
    if (!NAME.test(name) || names.has(name)) {
      problems.push(`auth.mechanisms: "${name}" is a duplicate, or not a valid mechanism name`);
    }
    names.add(name);
  }
  limitsOf(options, problems);
}

function limitsOf(options: ServerAuthOptions, problems: string[]): LoginLimitOptions {
  return checker.fill(options, DEFAULTS, LIMITS, problems, "auth.");
}
