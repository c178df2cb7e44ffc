import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";

const HASHES = "members compare what they hold by themselves";
const USERS = "users are in the files of the nodes";

/** What clients of etcd ask for and is done in another way here, by the paths of gRPC and of JSON; and that way. */
const ELSEWHERE: readonly (readonly [grpc: string, json: string, way: string])[] = [
  ["Maintenance/Snapshot", "maintenance/snapshot", "save the cluster with: dt backup save FILE"],
  ["Maintenance/Hash", "maintenance/hash", HASHES],
  ["Maintenance/HashKV", "maintenance/hash", HASHES],
  ["Cluster/MemberAdd", "cluster/member/add", "add a member with: dt cluster add"],
  ["Cluster/MemberRemove", "cluster/member/remove", "remove a member with: dt cluster remove"],
  ["Cluster/MemberUpdate", "cluster/member/update", "move a member with: dt cluster add"],
  ["Cluster/MemberPromote", "cluster/member/promote", "members vote when they have caught up"],
  ["Auth/AuthEnable", "auth/enable", "switch rights on with: dt auth enable"],
  ["Auth/AuthDisable", "auth/disable", "switch rights off with: dt auth disable"],
  ["Auth/UserAdd", "auth/user/add", USERS],
  ["Auth/UserDelete", "auth/user/delete", USERS],
  ["Auth/UserChangePassword", "auth/user/changepw", USERS],
];

const WAYS: ReadonlyMap<string, string> = new Map(
  ELSEWHERE.flatMap(([grpc, json, way]) => [
    [`/etcdserverpb.${grpc}`, way] as const,
    [`/v3/${json}`, way] as const,
  ]),
);

/** Throws an EtcdError that says what to do instead, for a path that etcd has; else returns. */
export function rejectUnsupported(path: string): void {
  const way = WAYS.get(path);
  if (way !== undefined) {
    throw new EtcdError(GrpcStatus.unimplemented, `etcdserver: not served here; ${way}`);
  }
}
