import { is, OptionChecker } from "@dt/codec/internal";
import {
  type AuthIdentity,
  certificateAuth,
  certificateCredentials,
  parseScramSecret,
  RpcError,
  scramAuth,
  type ScramSecret,
} from "@dt/rpc";
import { saslPrep } from "@dt/rpc/internal";
import { nameOf } from "../config-group/caller.ts";
import type { ClusterSecurity } from "./cluster-security.ts";
import { mayUse } from "./command-access.ts";
import { identitySet } from "./identity-set.ts";

function optionsError(...problems: readonly string[]): RpcError {
  return new RpcError({ code: "DT_RPC_OPTIONS", problems });
}

const checker = new OptionChecker((problems) => optionsError(...problems));

/** The rule for a list of logins. */
export const IDENTITIES: ReturnType<typeof is.matching> = is.matching(
  'an array of logins such as "scram:web"',
  (list: unknown) =>
    Array.isArray(list) && list.every((each) => typeof each === "string" && /^[a-z]+:/u.test(each)),
);

/** The options of `serviceSecurity`. */
export interface SecurityOptions {
  /** The trusted CA, and the certificate and the key of this node, as PEM. */
  readonly tls: Readonly<Record<"ca" | "cert" | "key", string | Buffer>>;
  /** The logins of all nodes: `mtls:` and the common name of each certificate. */
  readonly nodes: readonly string[];
  /** The logins that may inspect and change the cluster, such as `scram:admin`. Default: none. */
  readonly admins?: readonly string[] | undefined;
  /** The users with a password: one line from `dt auth secret` for each. Default: none. */
  readonly users?: string | undefined;
}

const DEFAULTS = { tls: undefined, nodes: undefined, admins: [], users: "" };
const REQUIRED = { tls: is.object, nodes: IDENTITIES };

/**
 * Creates the option `security` of `startNode` and `serve`. All connections use TLS. A client logs in with a password, or with a certificate of the
 * CA, and may then call every method. Throws DT_RPC_OPTIONS.
 */
export function serviceSecurity(options: SecurityOptions): ClusterSecurity {
  checker.check(options, REQUIRED);
  const {
    tls,
    nodes,
    admins = [],
    users = "",
  } = checker.resolve<SecurityOptions>(options, DEFAULTS as never, {
    admins: IDENTITIES,
    users: is.string,
  });
  const secrets = parseUsers(users);
  const trusted = { members: identitySet(nodes), admins: identitySet(admins) };
  const isMember = (identity: AuthIdentity): boolean => trusted.members.has(nameOf(identity));
  const isAdmin = (identity: AuthIdentity): boolean => trusted.admins.has(nameOf(identity));
  return {
    serverOptions: {
      tls: { ...tls, clientCertificate: "optional" },
      auth: { mechanisms: [certificateAuth(), scramAuth((user) => secrets.get(user) ?? null)] },
      authorize: (identity, command) => mayUse(identity, command, trusted),
    },
    clientOptions: { tls, auth: certificateCredentials() },
    isMember,
    isAdmin,
    hasAllPermissions: (identity) => isMember(identity) || isAdmin(identity),
  };
}

function parseUsers(text: string): Map<string, ScramSecret> {
  const users = new Map<string, ScramSecret>();
  for (const [at, line] of text.split("\n").entries()) {
    if (!/^\s*(?:#|$)/u.test(line)) {
      const [, name = "", written = ""] = /^\s*(.*?)\s+(\S+)\s*$/u.exec(line) ?? [];
      const secret = parseScramSecret(written);
      if (secret === null) {
        throw optionsError(`users: line ${at + 1} is not a line of dt auth secret`);
      }
      users.set(saslPrep(name) ?? name, secret);
    }
  }
  return users;
}
