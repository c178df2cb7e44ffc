/** The `tls` and `auth` sections of a configuration, with absolute paths. */
export interface SecurityConfig {
  readonly tls: TlsConfig | null;
  readonly auth: AuthConfig | null;
}

export interface TlsConfig {
  readonly certFile: string;
  readonly keyFile: string;
  /** The CAs that are trusted for both members and clients. */
  readonly caFile: string;
  readonly clientCertificates: "ignore" | "optional" | "required";
  /** The name to expect in the members' certificates. Null uses each member's host. */
  readonly serverName: string | null;
  readonly minVersion: "TLSv1.2" | "TLSv1.3";
}

export interface AuthConfig {
  /** Lines of `name secret`; null for none. */
  readonly usersFile: string | null;
  /** Lines of `name digest`; null for none. */
  readonly tokensFile: string | null;
  /** Accept a client certificate as an identity. */
  readonly certificates: boolean;
  /** Also accept clients without credentials. */
  readonly anonymous: boolean;
  /** How this node authenticates to the other members. Null for a single-node cluster. */
  readonly self: SelfConfig | null;
  /** The identities that may act as members, as `kind:name`. */
  readonly members: readonly string[];
  /** The administrators, as `kind:name`. */
  readonly admins: readonly string[];
  /** See `ClusterSecurity.allowStalePermissions`. */
  readonly allowStalePermissions?: boolean;
  /** Failed logins for one user and address before further attempts are throttled. 0 for no limit. */
  readonly maxLoginFailures: number;
  /** One failure is forgotten after this many milliseconds. */
  readonly loginFailureMs: number;
}

export type SelfConfig =
  | { readonly kind: "user"; readonly user: string; readonly passwordFile: string }
  | { readonly kind: "token"; readonly tokenFile: string }
  | { readonly kind: "certificate" };
