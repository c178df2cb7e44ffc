import type protobuf from "protobufjs";
import { messageType, type Plain } from "../protocol/messages.ts";
import type { EtcdResponse } from "../protocol/sliced-response.ts";
import {
  authenticate,
  authStatus,
  callerOf,
  mustAllow,
  type EtcdOrigin,
  type RequiredPermission,
} from "./auth.ts";
import { alarm, compact, defragment, health, memberList, moveLeader, status } from "./cluster.ts";
import { campaign, leaderOf, observe, proclaim, resign } from "./election.ts";
import { grant, keepAlive, leases, revoke, timeToLive } from "./lease.ts";
import { lock, unlock } from "./lock.ts";
import {
  toAdministrate,
  toCompact,
  toDelete,
  toLead,
  toRead,
  toReadQueue,
  toTransact,
  toWrite,
  toWriteQueue,
} from "./required-permissions.ts";
import { range } from "./range.ts";
import {
  roleAdd,
  roleDelete,
  roleGet,
  roleGrant,
  roleList,
  roleRevoke,
  userGet,
  userGrantRole,
  userList,
  userRevokeRole,
} from "./roles.ts";
import { isSerializable } from "./run-txn.ts";
import type { EtcdStore } from "./store.ts";
import { deleteRange, put, txn } from "./txn.ts";

/** A unary method. */
export interface Method {
  readonly request: protobuf.Type;
  readonly response: protobuf.Type;
  /** Returns the permissions that a request requires. Null if the method needs no authentication. */
  readonly needs: ((request: Plain) => readonly RequiredPermission[]) | null;
  /** Whether a call may wait indefinitely for other clients. */
  readonly mayWait?: boolean;
  /** Whether a request is a serializable read. */
  isStale?(request: Plain): boolean;
  run(store: EtcdStore, request: Plain, origin: EtcdOrigin): Promise<EtcdResponse>;
}

const noPermissions = (): readonly RequiredPermission[] => [];

function method(
  name: string,
  run: Method["run"],
  needs: Method["needs"] = noPermissions,
  response: string = name,
): Method {
  return {
    request: messageType(`${name}Request`),
    response: messageType(`${response}Response`),
    needs,
    run,
  };
}

function forAdmins(name: string, run: Method["run"]): Method {
  const withTerm: Method["run"] = async (store, request, origin) => {
    await store.host.refreshTerm?.();
    return run(store, request, origin);
  };
  return method(name, withTerm, toAdministrate);
}

/** Checks permissions and runs the method. Rejects with an EtcdError. */
export async function call(
  called: Method,
  store: EtcdStore,
  request: Plain,
  origin: EtcdOrigin,
): Promise<EtcdResponse> {
  if (called.needs !== null) {
    const caller = await callerOf(store, origin);
    await mustAllow(store, caller, called.needs(request), called.isStale?.(request));
  }
  return called.run(store, request, origin);
}

export const HEALTH: Method = method("HealthCheck", health, null);

/** Each method with its gRPC path and its JSON gateway paths below `/v3/`. */
const METHODS: readonly (readonly [grpc: string, json: readonly string[], Method])[] = [
  [
    "etcdserverpb.KV/Range",
    ["kv/range"],
    { ...method("Range", range, toRead), isStale: (request) => request["serializable"] === true },
  ],
  ["etcdserverpb.KV/Put", ["kv/put"], method("Put", put, toWrite)],
  ["etcdserverpb.KV/DeleteRange", ["kv/deleterange"], method("DeleteRange", deleteRange, toDelete)],
  [
    "etcdserverpb.KV/Txn",
    ["kv/txn"],
    { ...method("Txn", txn, toTransact), isStale: isSerializable },
  ],
  ["etcdserverpb.KV/Compact", ["kv/compaction"], method("Compaction", compact, toCompact)],
  ["etcdserverpb.Lease/LeaseGrant", ["lease/grant"], method("LeaseGrant", grant)],
  [
    "etcdserverpb.Lease/LeaseRevoke",
    ["lease/revoke", "kv/lease/revoke"],
    method("LeaseRevoke", revoke),
  ],
  [
    "etcdserverpb.Lease/LeaseTimeToLive",
    ["lease/timetolive", "kv/lease/timetolive"],
    method("LeaseTimeToLive", timeToLive),
  ],
  [
    "etcdserverpb.Lease/LeaseLeases",
    ["lease/leases", "kv/lease/leases"],
    method("LeaseLeases", leases),
  ],
  ["etcdserverpb.Cluster/MemberList", ["cluster/member/list"], method("MemberList", memberList)],
  ["etcdserverpb.Maintenance/Status", ["maintenance/status"], method("Status", status)],
  ["etcdserverpb.Maintenance/Alarm", ["maintenance/alarm"], method("Alarm", alarm)],
  [
    "etcdserverpb.Maintenance/Defragment",
    ["maintenance/defragment"],
    method("Status", defragment, noPermissions, "Compaction"),
  ],
  [
    "etcdserverpb.Maintenance/MoveLeader",
    ["maintenance/transfer-leadership"],
    method("MoveLeader", moveLeader, toAdministrate),
  ],
  ["etcdserverpb.Auth/AuthStatus", ["auth/status"], method("AuthStatus", authStatus)],
  [
    "etcdserverpb.Auth/Authenticate",
    ["auth/authenticate"],
    method("Authenticate", authenticate, null),
  ],
  ["etcdserverpb.Auth/UserList", ["auth/user/list"], forAdmins("AuthUserList", userList)],
  ["etcdserverpb.Auth/UserGet", ["auth/user/get"], forAdmins("AuthUserGet", userGet)],
  [
    "etcdserverpb.Auth/UserGrantRole",
    ["auth/user/grant"],
    forAdmins("AuthUserGrantRole", userGrantRole),
  ],
  [
    "etcdserverpb.Auth/UserRevokeRole",
    ["auth/user/revoke"],
    forAdmins("AuthUserRevokeRole", userRevokeRole),
  ],
  ["etcdserverpb.Auth/RoleList", ["auth/role/list"], forAdmins("AuthRoleList", roleList)],
  ["etcdserverpb.Auth/RoleAdd", ["auth/role/add"], forAdmins("AuthRoleAdd", roleAdd)],
  ["etcdserverpb.Auth/RoleDelete", ["auth/role/delete"], forAdmins("AuthRoleDelete", roleDelete)],
  ["etcdserverpb.Auth/RoleGet", ["auth/role/get"], forAdmins("AuthRoleGet", roleGet)],
  [
    "etcdserverpb.Auth/RoleGrantPermission",
    ["auth/role/grant"],
    forAdmins("AuthRoleGrantPermission", roleGrant),
  ],
  [
    "etcdserverpb.Auth/RoleRevokePermission",
    ["auth/role/revoke"],
    forAdmins("AuthRoleRevokePermission", roleRevoke),
  ],
  ["grpc.health.v1.Health/Check", [], HEALTH],
  ["v3lockpb.Lock/Lock", ["lock/lock"], { ...method("Lock", lock, toWriteQueue), mayWait: true }],
  ["v3lockpb.Lock/Unlock", ["lock/unlock"], method("Unlock", unlock, toWrite)],
  [
    "v3electionpb.Election/Campaign",
    ["election/campaign"],
    { ...method("Campaign", campaign, toWriteQueue), mayWait: true },
  ],
  ["v3electionpb.Election/Proclaim", ["election/proclaim"], method("Proclaim", proclaim, toLead)],
  ["v3electionpb.Election/Resign", ["election/resign"], method("Resign", resign, toLead)],
  ["v3electionpb.Election/Leader", ["election/leader"], method("Leader", leaderOf, toReadQueue)],
];

export const GRPC_METHODS: ReadonlyMap<string, Method> = new Map(
  METHODS.map(([path, , each]) => [`/${path}`, each]),
);

export const JSON_METHODS: ReadonlyMap<string, Method> = new Map(
  METHODS.flatMap(([, paths, each]) => paths.map((path) => [`/v3/${path}`, each] as const)),
);

/** The request and streamed response types of Election.Observe. */
export const LEADER_REQUEST: protobuf.Type = messageType("LeaderRequest");
export const LEADER_RESPONSE: protobuf.Type = messageType("LeaderResponse");

export async function serveObserver(
  store: EtcdStore,
  request: Plain,
  origin: EtcdOrigin,
  send: (response: Plain) => Promise<void>,
): Promise<void> {
  await mustAllow(store, await callerOf(store, origin), toReadQueue(request));
  await observe(store, request, origin, send);
}

/** Each request on the stream gets one response. */
export const KEEP_ALIVE: Method = method("LeaseKeepAlive", keepAlive);

export const WATCH_REQUEST: protobuf.Type = messageType("WatchRequest");
export const WATCH_RESPONSE: protobuf.Type = messageType("WatchResponse");
