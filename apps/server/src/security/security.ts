import { describeCommand, identitySet, type DenialLog } from "@dt/cluster/internal";
import { ServerError, type ConfigProblem, mayUse, type Trusted } from "@dt/cluster";
import type { RaftServer } from "@dt/raft";
import {
  anonymousAuth,
  certificateAuth,
  tokenAuth,
  type AuthIdentity,
  type Authorize,
  type ClientOptions,
  type ScramSecret,
  type ServerAuthOptions,
  type ServerMechanism,
  type ServerOptions,
} from "@dt/rpc";
import { invalidity, type CertificateValidity } from "./certificate-validity.ts";
import { readContents, type Contents } from "./read-contents.ts";
import type { AuthConfig, SecurityConfig } from "./security-config.ts";
import { userAuth } from "./user-auth.ts";

interface Switch {
  readonly isOn: boolean;
}

/** A node's TLS, authentication and authorization, from the files named in its configuration. */
export class Security {
  readonly #config: SecurityConfig;
  readonly #named: Trusted;
  #acl: Switch = { isOn: false };
  #denials: DenialLog | null = null;
  #contents: Contents;
  #tokenMechanism: ServerMechanism;
  #userMechanism: ServerMechanism;

  /** Throws DT_SERVER_CONFIG with all problems in the files. */
  constructor(config: SecurityConfig) {
    const problems: ConfigProblem[] = [];
    this.#config = config;
    this.#named = {
      members: identitySet(config.auth?.members ?? []),
      admins: identitySet(config.auth?.admins ?? []),
    };
    this.#contents = readContents(config, problems);
    throwProblems(problems);
    this.#tokenMechanism = tokenAuth(this.#contents.tokens);
    this.#userMechanism = userAuth(this.#contents.users);
  }

  /** Starts using the ACL's state and logging denied commands. */
  useAcl(acl: Switch, denials: DenialLog): void {
    this.#acl = acl;
    this.#denials = denials;
  }

  /** Whether the identity bypasses the ACL. */
  hasAllPermissions(identity: AuthIdentity): boolean {
    const name = `${identity.kind}:${identity.name}`;
    return (
      this.#config.auth === null || this.#named.members.has(name) || this.#named.admins.has(name)
    );
  }

  /** Whether the identity is an administrator, either by name or because the configuration lists none. */
  isAdmin({ kind, name }: AuthIdentity): boolean {
    const { auth } = this.#config;
    const isOpen = auth?.admins === null && !this.#acl.isOn;
    return (
      auth === null || (isOpen && kind !== "anonymous") || this.#named.admins.has(`${kind}:${name}`)
    );
  }

  get allowStalePermissions(): boolean {
    return this.#config.auth?.allowStalePermissions === true;
  }

  /** Whether the configuration lists administrators. */
  get namesAdmins(): boolean {
    return this.#named.admins.size > 0;
  }

  /** Validates the files, and reports errors in `problems`. */
  static check(config: SecurityConfig, problems: ConfigProblem[]): void {
    readContents(config, problems);
  }

  /** The options for the listening port. */
  get serverOptions(): Pick<ServerOptions, "tls" | "auth" | "authorize"> {
    const { auth } = this.#config;
    const { serverTls } = this.#contents;
    return {
      ...(serverTls === null ? {} : { tls: serverTls }),
      ...(auth === null ? {} : { auth: this.#authOptions(auth), authorize: this.#authorize }),
    };
  }

  /** The options for connections to other members. */
  get clientOptions(): Pick<ClientOptions, "tls" | "auth"> {
    const { clientTls, credentials } = this.#contents;
    return {
      ...(clientTls === null ? {} : { tls: clientTls }),
      ...(credentials === null ? {} : { auth: credentials }),
    };
  }

  /** The validity of the certificates in use. */
  get validities(): readonly CertificateValidity[] {
    return this.#contents.validities;
  }

  /** The names in the users file. */
  get userNames(): readonly string[] {
    return [...this.#contents.users.keys()];
  }

  /** Returns a user's SCRAM secret, or null for an unknown user. */
  secretOf(user: string): ScramSecret | null {
    return this.#contents.users.get(user) ?? null;
  }

  /** Undefined if authentication is off. */
  get isMember(): ((identity: AuthIdentity) => boolean) | undefined {
    const { auth } = this.#config;
    if (auth === null) {
      return undefined;
    }
    const names = identitySet(auth.members);
    return ({ kind, name }) => names.has(`${kind}:${name}`);
  }

  /**
   * Reloads the files for new connections, except for the node's own password or token. Throws
   * DT_SERVER_CONFIG and changes nothing if a file is invalid, a certificate is not currently
   * valid, or a file has lost all its users or tokens.
   */
  reload(raft: RaftServer): void {
    const problems: ConfigProblem[] = [];
    const contents = readContents(this.#config, problems);
    for (const validity of contents.validities) {
      const problem = invalidity(validity, Date.now());
      if (problem !== null) {
        const { path, file, subject } = validity;
        problems.push({ path, message: `${file}: the certificate of ${subject} ${problem}` });
      }
    }
    problems.push(...this.#emptied(contents));
    throwProblems(problems);
    if (contents.serverTls !== null && contents.clientTls !== null) {
      raft.reloadTls(contents.serverTls, contents.clientTls);
    }
    this.#contents = contents;
    this.#tokenMechanism = tokenAuth(contents.tokens);
    this.#userMechanism = userAuth(contents.users);
  }

  /** While permissions are enforced, a configuration without `admins` has no administrators. */
  readonly #authorize: Authorize = (identity, command, groupId, address) => {
    const isOpen = this.#config.auth?.admins === null && !this.#acl.isOn;
    const isAllowed = mayUse(identity, command, isOpen ? null : this.#named);
    if (!isAllowed) {
      const user = `${identity.kind}:${identity.name}`;
      this.#denials?.note({
        user,
        right: "admin",
        action: describeCommand(command),
        groupId,
        address,
      });
    }
    return isAllowed;
  };

  #emptied({ users, tokens }: Contents): ConfigProblem[] {
    const { usersFile = null, tokensFile = null } = this.#config.auth ?? {};
    const before = this.#contents;
    const problems: ConfigProblem[] = [];
    if (before.users.size > 0 && users.size === 0) {
      problems.push({ path: "auth.usersFile", message: `${usersFile}: the file has no users` });
    }
    if (before.tokens.length > 0 && tokens.length === 0) {
      problems.push({ path: "auth.tokensFile", message: `${tokensFile}: the file has no tokens` });
    }
    return problems;
  }

  #authOptions(auth: AuthConfig): ServerAuthOptions {
    const { maxLoginFailures, loginFailureMs } = auth;
    return { mechanisms: this.#mechanisms(auth), maxLoginFailures, loginFailureMs };
  }

  #mechanisms(auth: AuthConfig): ServerMechanism[] {
    const mechanisms: ServerMechanism[] = [];
    if (auth.usersFile !== null) {
      mechanisms.push({
        ...this.#userMechanism,
        start: (context) => this.#userMechanism.start(context),
      });
    }
    if (auth.tokensFile !== null) {
      mechanisms.push({
        ...this.#tokenMechanism,
        start: (context) => this.#tokenMechanism.start(context),
      });
    }
    if (auth.certificates) {
      mechanisms.push(certificateAuth());
    }
    if (auth.anonymous) {
      mechanisms.push(anonymousAuth());
    }
    return mechanisms;
  }
}

function throwProblems(problems: readonly ConfigProblem[]): void {
  if (problems.length > 0) {
    throw new ServerError({ code: "DT_SERVER_CONFIG", source: "tls and auth", problems });
  }
}
