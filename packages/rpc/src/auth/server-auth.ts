import { is } from "@dt/codec/internal";
import { ANONYMOUS_MECHANISM } from "./anonymous.ts";
import { LoginLimit, type LoginLimitOptions } from "./login-limit.ts";
import type { ServerMechanism } from "./mechanism.ts";
import { checker, MAX_COUNT, MAX_MS } from "../util/option-check.ts";

/** How a server authenticates its clients. */
export interface ServerAuthOptions {
  /** A client chooses one of them. Without `anonymousAuth()` among them, every client has to. */
  readonly mechanisms: readonly ServerMechanism[];
  /**
   * Failed logins of a user at one address before the next one has to wait; up to 2^20, 0 for no limit. Default
   * 10. Certificates and tokens are not limited: they cannot be guessed.
   */
  readonly maxLoginFailures?: number;
  /** One failed login is forgotten after so long, in milliseconds; 1 or more. Default 1000. */
  readonly loginFailureMs?: number;
  /** Pairs of address and user with failed logins that are remembered; 1 to 2^20. Default 4096. */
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

/** The mechanisms of one server and what its peers have failed at. */
export class ServerAuth {
  readonly limit: LoginLimit;
  readonly #mechanisms: ReadonlyMap<string, ServerMechanism>;

  /** The options have been checked. */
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

/** Adds everything that is wrong to `problems`. */
export function checkServerAuth(options: ServerAuthOptions, problems: string[]): void {
  const { mechanisms } = options;
  if (!Array.isArray(mechanisms) || mechanisms.length === 0) {
    problems.push("auth.mechanisms: empty; leave auth out to let everybody in");
    return;
  }
  if (!MECHANISMS(mechanisms, "auth.mechanisms", problems)) {
    return;
  }
  const names = new Set<string>();
  for (const { name } of options.mechanisms) {
    if (!NAME.test(name) || names.has(name)) {
      problems.push(`auth.mechanisms: "${name}" is there twice, or is no mechanism's name`);
    }
    names.add(name);
  }
  limitsOf(options, problems);
}

function limitsOf(options: ServerAuthOptions, problems: string[]): LoginLimitOptions {
  return checker.fill(options, DEFAULTS, LIMITS, problems, "auth.");
}
