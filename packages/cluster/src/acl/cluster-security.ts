import type { AuthIdentity, ServerOptions } from "@dt/rpc";
import type { NodeCredentials } from "../config-group/node-client.ts";

/** The identities that the node's configuration makes privileged, regardless of the stored ACL. */
export interface AdminPolicy {
  /** Whether an identity is exempt from the ACL. True for nodes and administrators. */
  hasAllPermissions(identity: AuthIdentity): boolean;
  /** Whether an identity may read and change the whole ACL. */
  isAdmin(identity: AuthIdentity): boolean;
  /** Whether it is certain that nobody can log in as `kind:name`. @internal */
  lacksLogin?(user: string): boolean;
}

/** The TLS settings, authentication and privileged identities of a node. */
export interface ClusterSecurity extends AdminPolicy {
  /** Options of the node's RPC server. `authorize` should call `mayUse`, which protects the administration commands. Without it, only members may send them. */
  readonly serverOptions: Pick<ServerOptions, "tls" | "auth" | "authorize">;
  /** Options for connections to other nodes. */
  readonly clientOptions: NodeCredentials;
  /** Whether an identity may take part in replication. Required with `serverOptions.auth`. */
  readonly isMember: ((identity: AuthIdentity) => boolean) | undefined;
  /** A node that cannot confirm its permissions uses the last known ones, and so may miss a revocation. Default false. */
  readonly allowStalePermissions?: boolean | undefined;
}
