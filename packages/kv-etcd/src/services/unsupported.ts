import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";

const HASHES = "members check their consistency automatically";
const USERS = "users are defined in the nodes' configuration files";

/** Unsupported etcd methods, with their gRPC path, their JSON path and the alternative. */
const ELSEWHERE: readonly (readonly [grpc: string, json: string, way: string])[] = [
  ["Maintenance/Snapshot", "maintenance/snapshot", "back up the cluster with: dt backup save FILE"],
  ["Maintenance/Hash", "maintenance/hash", HASHES],
  ["Maintenance/HashKV", "maintenance/hash", HASHES],
  ["Maintenance/Downgrade", "maintenance/downgrade", "dt has its own versions"],
  ["Cluster/MemberAdd", "cluster/member/add", "add a member with: dt cluster add"],
  ["Cluster/MemberRemove", "cluster/member/remove", "remove a member with: dt cluster remove"],
  ["Cluster/MemberUpdate", "cluster/member/update", "move a member with: dt cluster add"],
  [
    "Cluster/MemberPromote",
    "cluster/member/promote",
    "members are promoted automatically when they have caught up",
  ],
  ["Auth/AuthEnable", "auth/enable", "enable access control with: dt auth enable"],
  ["Auth/AuthDisable", "auth/disable", "disable access control with: dt auth disable"],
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

/** Throws an EtcdError that names the alternative if `path` is an unsupported etcd method. */
export function rejectUnsupported(path: string): void {
  const way = WAYS.get(path);
  if (way !== undefined) {
    throw new EtcdError(GrpcStatus.unimplemented, `etcdserver: not supported; ${way}`);
  }
}
