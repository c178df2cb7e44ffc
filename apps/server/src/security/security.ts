import { ServerError, mayUse, type ConfigProblem, type Trusted } from "@dt/cluster";
import { identitySet, type DenialLog } from "@dt/cluster/internal";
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

/** Who may connect to a node and how, from the files that its configuration names. */
export class Security {
  readonly #config: SecurityConfig;
  readonly #named: Trusted;
  #rights: Switch = { isOn: false };
  #denials: DenialLog | null = null;
  #contents: Contents;
  #tokenMechanism: ServerMechanism;
  #userMechanism: ServerMechanism;

  /** Throws DT_SERVER_CONFIG with everything that is wrong with the files. */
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

  /** From now on it matters who has which rights, and denied commands are written down. */
  useAcl(rights: Switch, denials: DenialLog): void {
    this.#rights = rights;
    this.#denials = denials;
  }

  /** Whether somebody may do everything with the keys of users. */
  hasAllPermissions(identity: AuthIdentity): boolean {
    const name = `${identity.kind}:${identity.name}`;
    return (
      this.#config.auth === null || this.#named.members.has(name) || this.#named.admins.has(name)
    );
  }

  /** Whether the configuration says that somebody administrates, by name or because it names nobody. */
  isAdmin({ kind, name }: AuthIdentity): boolean {
    const { auth } = this.#config;
    const isOpen = auth?.admins === null && !this.#rights.isOn;
    return (
      auth === null || (isOpen && kind !== "anonymous") || this.#named.admins.has(`${kind}:${name}`)
    );
  }

  /** Whether the configuration names administrators, so that others can be kept from being one. */
  get namesAdmins(): boolean {
    return this.#named.admins.size > 0;
  }

  /** Adds what is wrong with the files to `problems`. */
  static check(config: SecurityConfig, problems: ConfigProblem[]): void {
    readContents(config, problems);
  }

  /** For the listening side. */
  get serverOptions(): Pick<ServerOptions, "tls" | "auth" | "authorize"> {
    const { auth } = this.#config;
    const { serverTls } = this.#contents;
    return {
      ...(serverTls === null ? {} : { tls: serverTls }),
      ...(auth === null ? {} : { auth: this.#authOptions(auth), authorize: this.#authorize }),
    };
  }

  /** For connections to other members. */
  get clientOptions(): Pick<ClientOptions, "tls" | "auth"> {
    const { clientTls, credentials } = this.#contents;
    return {
      ...(clientTls === null ? {} : { tls: clientTls }),
      ...(credentials === null ? {} : { auth: credentials }),
    };
  }

  /** Of the certificates in use. */
  get validities(): readonly CertificateValidity[] {
    return this.#contents.validities;
  }

  /** In the file with the users. */
  get userNames(): readonly string[] {
    return [...this.#contents.users.keys()];
  }

  /** What the password of a user is checked with; null for somebody who is not in the file. */
  secretOf(user: string): ScramSecret | null {
    return this.#contents.users.get(user) ?? null;
  }

  /** Undefined where nobody has to prove anything. */
  get isMember(): ((identity: AuthIdentity) => boolean) | undefined {
    const { auth } = this.#config;
    if (auth === null) {
      return undefined;
    }
    const names = identitySet(auth.members);
    return ({ kind, name }) => names.has(`${kind}:${name}`);
  }

  /**
   * Reads the files again; new connections are judged by what they hold, save for the node's own password or
   * token. Throws DT_SERVER_CONFIG, and then all stays as it was: also for a certificate that is not valid today, and
   * for a file that has lost all its users or tokens.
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

  /** While rights are on, a configuration without administrators makes nobody one. */
  readonly #authorize: Authorize = (identity, command, groupId) => {
    const isOpen = this.#config.auth?.admins === null && !this.#rights.isOn;
    const isAllowed = mayUse(identity, command, isOpen ? null : this.#named);
    if (!isAllowed) {
      const user = `${identity.kind}:${identity.name}`;
      this.#denials?.note({ user, right: `command ${command}`, groupId });
    }
    return isAllowed;
  };

  #emptied({ users, tokens }: Contents): ConfigProblem[] {
    const { usersFile = null, tokensFile = null } = this.#config.auth ?? {};
    const before = this.#contents;
    const problems: ConfigProblem[] = [];
    if (before.users.size > 0 && users.size === 0) {
      problems.push({ path: "auth.usersFile", message: `${usersFile}: no user in it` });
    }
    if (before.tokens.length > 0 && tokens.length === 0) {
      problems.push({ path: "auth.tokensFile", message: `${tokensFile}: no token in it` });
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
