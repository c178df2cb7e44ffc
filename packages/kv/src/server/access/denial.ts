import { ServiceError, Status, type AuthIdentity } from "@dt/rpc";
import { quote } from "../../client/describe-argument.ts";

/** Says which permission a user lacks on a key, or with `isPrefix` on every key that starts with it. */
export function describeDenial(
  { kind, name }: AuthIdentity,
  permission: string,
  key: string,
  isPrefix: boolean,
): string {
  const some = `${isPrefix ? "everything that starts with " : ""}the ${quote(key)}`;
  return `permission denied: ${kind}:${name} lacks the ${permission} permission on ${key === "" ? "all keys" : some}`;
}

/** Omits the key, because the caller did not name it and may not be allowed to learn it. */
export function describeLeaseDenial({ kind, name }: AuthIdentity, permission: string): string {
  return `permission denied for a key of this lease: ${kind}:${name} lacks the ${permission} permission`;
}

/** The response of a node whose permissions may be outdated. Nothing was changed, and clients retry. */
export function outdatedPermissions(): ServiceError {
  const message =
    "the node cannot confirm that its permissions are current, because it has no contact with the leader of the config group";
  return new ServiceError(Status.notReady, "DT_RAFT_NOT_READY", message);
}
