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
import { OpenLogins } from "./open-logins.ts";
import { endsInSpace } from "./password-login.ts";
import { readContents, type Contents } from "./read-contents.ts";
import type { AuthConfig, SecurityConfig } from "./security-config.ts";
import { userAuth } from "./user-auth.ts";

/** A node's TLS, authentication and authorization, from the files named in its configuration. */
export class Security {
  readonly openLogins: OpenLogins = new OpenLogins(
    () => this.#contents,
    ({ kind, name }) => this.#named.members.has(`${kind}:${name}`),
  );
  readonly #config: SecurityConfig;
  readonly #named: Trusted;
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

  /** Starts logging denied commands. */
  logDenials(denials: DenialLog): void {
    this.#denials = denials;
  }

  /** Whether the identity bypasses the ACL. */
  hasAllPermissions(identity: AuthIdentity): boolean {
    const name = `${identity.kind}:${identity.name}`;
    return (
      this.#config.auth === null || this.#named.members.has(name) || this.#named.admins.has(name)
    );
  }

  /** Without logins, every client is an administrator. */
  isAdmin({ kind, name }: AuthIdentity): boolean {
    return this.#config.auth === null || this.#named.admins.has(`${kind}:${name}`);
  }

  /** Any name can be in a certificate. A node without logins cannot tell which ones it will get. */
  lacksLogin(user: string): boolean {
    const logins = identitySet([
      ...this.userNames.map((name) => `scram:${name}`),
      ...this.#contents.tokens.map(({ name }) => `token:${name}`),
    ]);
    return this.#config.auth !== null && !/^(?:mtls|anonymous):/u.test(user) && !logins.has(user);
  }

  get allowStalePermissions(): boolean {
    return this.#config.auth?.allowStalePermissions === true;
  }

  /** Validates the files, and reports errors in `problems`. */
  static check(config: SecurityConfig, problems: ConfigProblem[]): void {
    readContents(config, problems);
  }

  /** The options for the native port. */
  get serverOptions(): Pick<ServerOptions, "tls" | "auth" | "authorize"> {
    const options = this.loginOptions;
    const { auth } = options;
    if (auth === undefined) {
      return options;
    }
    const mechanisms = auth.mechanisms.map((mechanism) =>
      // Only passwords and tokens can be revoked.
      [this.#userMechanism.name, this.#tokenMechanism.name].includes(mechanism.name)
        ? this.openLogins.track(mechanism)
        : mechanism,
    );
    return { ...options, auth: { ...auth, mechanisms }, authorize: this.#authorize };
  }

  /** The options for the other ports, which do not record their logins in `openLogins`. */
  get loginOptions(): Pick<ServerOptions, "tls" | "auth"> {
    const { auth } = this.#config;
    const { serverTls } = this.#contents;
    return {
      ...(serverTls === null ? {} : { tls: serverTls }),
      ...(auth === null ? {} : { auth: this.#authOptions(auth) }),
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

  /** A warning about the node's own password, or null. A rejected login cannot tell that this was the cause. */
  get passwordWarning(): string | null {
    return endsInSpace(this.#contents.credentials)
      ? "the password in auth.self.passwordFile ends in a space; remove it, unless it is part of the password"
      : null;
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
   * Reloads the files, except for the node's own password or token, and closes the connections whose password or token is
   * gone. Throws DT_SERVER_CONFIG and changes nothing if a file is invalid, or a certificate is not currently valid.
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
    throwProblems(problems);
    if (contents.serverTls !== null && contents.clientTls !== null) {
      raft.reloadTls(contents.serverTls, contents.clientTls);
    }
    this.#contents = contents;
    this.#tokenMechanism = tokenAuth(contents.tokens);
    this.#userMechanism = userAuth(contents.users);
    this.openLogins.closeRevoked();
  }

  readonly #authorize: Authorize = (identity, command, groupId, address) => {
    const isAllowed = mayUse(identity, command, this.#named);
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
