import type { AsyncAuthorize } from "@dt/rpc";
import { checker } from "../errors.ts";
import type { RaftServerConfig } from "./server-config.ts";
import { isPrivilegedCommand } from "./wire/commands.ts";

/**
 * Returns the options of the server's port. With logins and without `authorize`, they reserve replication and administration for
 * the members. Throws DT_RAFT_OPTIONS if logins are on without `isMember`.
 */
export function withMemberCommands({
  rpcServer,
  isMember,
}: RaftServerConfig): RaftServerConfig["rpcServer"] {
  if (rpcServer?.auth === undefined) {
    return rpcServer;
  }
  checker.reject(
    typeof isMember === "function"
      ? []
      : ["isMember: must be a function with rpcServer.auth, or any user could act as a member"],
  );
  // Require exactly true, because an async callback would return a truthy promise.
  const byMembership: AsyncAuthorize = (identity, command) =>
    !isPrivilegedCommand(command) || (isMember?.(identity) as unknown) === true;
  return { ...rpcServer, authorize: rpcServer.authorize ?? byMembership };
}
