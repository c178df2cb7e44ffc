import protobuf from "protobufjs";
import { EtcdError, GrpcStatus, rejected } from "./etcd-error.ts";

/*
 * The supported messages of the etcd v3 API, with etcd's field numbers and names. The JSON gateway uses the same names.
 */
const SOURCE = `
syntax = "proto3";

message ResponseHeader {
  uint64 cluster_id = 1;
  uint64 member_id = 2;
  int64 revision = 3;
  uint64 raft_term = 4;
}

message KeyValue {
  bytes key = 1;
  int64 create_revision = 2;
  int64 mod_revision = 3;
  int64 version = 4;
  bytes value = 5;
  int64 lease = 6;
}

message RangeRequest {
  enum SortOrder { NONE = 0; ASCEND = 1; DESCEND = 2; }
  enum SortTarget { KEY = 0; VERSION = 1; CREATE = 2; MOD = 3; VALUE = 4; }
  bytes key = 1;
  bytes range_end = 2;
  int64 limit = 3;
  int64 revision = 4;
  SortOrder sort_order = 5;
  SortTarget sort_target = 6;
  bool serializable = 7;
  bool keys_only = 8;
  bool count_only = 9;
  int64 min_mod_revision = 10;
  int64 max_mod_revision = 11;
  int64 min_create_revision = 12;
  int64 max_create_revision = 13;
}
message RangeResponse {
  ResponseHeader header = 1;
  repeated KeyValue kvs = 2;
  bool more = 3;
  int64 count = 4;
}

message PutRequest {
  bytes key = 1;
  bytes value = 2;
  int64 lease = 3;
  bool prev_kv = 4;
  bool ignore_value = 5;
  bool ignore_lease = 6;
}
message PutResponse {
  ResponseHeader header = 1;
  KeyValue prev_kv = 2;
}

message DeleteRangeRequest {
  bytes key = 1;
  bytes range_end = 2;
  bool prev_kv = 3;
}
message DeleteRangeResponse {
  ResponseHeader header = 1;
  int64 deleted = 2;
  repeated KeyValue prev_kvs = 3;
}

message RequestOp {
  oneof request {
    RangeRequest request_range = 1;
    PutRequest request_put = 2;
    DeleteRangeRequest request_delete_range = 3;
    TxnRequest request_txn = 4;
  }
}
message ResponseOp {
  oneof response {
    RangeResponse response_range = 1;
    PutResponse response_put = 2;
    DeleteRangeResponse response_delete_range = 3;
    TxnResponse response_txn = 4;
  }
}
message Compare {
  enum CompareResult { EQUAL = 0; GREATER = 1; LESS = 2; NOT_EQUAL = 3; }
  enum CompareTarget { VERSION = 0; CREATE = 1; MOD = 2; VALUE = 3; LEASE = 4; }
  CompareResult result = 1;
  CompareTarget target = 2;
  bytes key = 3;
  oneof target_union {
    int64 version = 4;
    int64 create_revision = 5;
    int64 mod_revision = 6;
    bytes value = 7;
    int64 lease = 8;
  }
  bytes range_end = 64;
}
message TxnRequest {
  repeated Compare compare = 1;
  repeated RequestOp success = 2;
  repeated RequestOp failure = 3;
}
message TxnResponse {
  ResponseHeader header = 1;
  bool succeeded = 2;
  repeated ResponseOp responses = 3;
}

message CompactionRequest {
  int64 revision = 1;
  bool physical = 2;
}
message CompactionResponse { ResponseHeader header = 1; }

message WatchRequest {
  oneof request_union {
    WatchCreateRequest create_request = 1;
    WatchCancelRequest cancel_request = 2;
    WatchProgressRequest progress_request = 3;
  }
}
message WatchCreateRequest {
  enum FilterType { NOPUT = 0; NODELETE = 1; }
  bytes key = 1;
  bytes range_end = 2;
  int64 start_revision = 3;
  bool progress_notify = 4;
  repeated FilterType filters = 5;
  bool prev_kv = 6;
  int64 watch_id = 7;
  bool fragment = 8;
}
message WatchCancelRequest { int64 watch_id = 1; }
message WatchProgressRequest {}
message Event {
  enum EventType { PUT = 0; DELETE = 1; }
  EventType type = 1;
  KeyValue kv = 2;
  KeyValue prev_kv = 3;
}
message WatchResponse {
  ResponseHeader header = 1;
  int64 watch_id = 2;
  bool created = 3;
  bool canceled = 4;
  int64 compact_revision = 5;
  string cancel_reason = 6;
  bool fragment = 7;
  repeated Event events = 11;
}

message LeaseGrantRequest {
  int64 TTL = 1;
  int64 ID = 2;
}
message LeaseGrantResponse {
  ResponseHeader header = 1;
  int64 ID = 2;
  int64 TTL = 3;
  string error = 4;
}
message LeaseRevokeRequest { int64 ID = 1; }
message LeaseRevokeResponse { ResponseHeader header = 1; }
message LeaseKeepAliveRequest { int64 ID = 1; }
message LeaseKeepAliveResponse {
  ResponseHeader header = 1;
  int64 ID = 2;
  int64 TTL = 3;
}
message LeaseTimeToLiveRequest {
  int64 ID = 1;
  bool keys = 2;
}
message LeaseTimeToLiveResponse {
  ResponseHeader header = 1;
  int64 ID = 2;
  int64 TTL = 3;
  int64 grantedTTL = 4;
  repeated bytes keys = 5;
}
message LeaseLeasesRequest {}
message LeaseStatus { int64 ID = 1; }
message LeaseLeasesResponse {
  ResponseHeader header = 1;
  repeated LeaseStatus leases = 2;
}

message Member {
  uint64 ID = 1;
  string name = 2;
  repeated string peerURLs = 3;
  repeated string clientURLs = 4;
  bool isLearner = 5;
}
message MemberListRequest { bool linearizable = 1; }
message MemberListResponse {
  ResponseHeader header = 1;
  repeated Member members = 2;
}

message AlarmRequest {
  enum AlarmAction { GET = 0; ACTIVATE = 1; DEACTIVATE = 2; }
  AlarmAction action = 1;
  uint64 memberID = 2;
  uint32 alarm = 3;
}
message AlarmMember {
  uint64 memberID = 1;
  uint32 alarm = 2;
}
message AlarmResponse {
  ResponseHeader header = 1;
  repeated AlarmMember alarms = 2;
}
message StatusRequest {}
message StatusResponse {
  ResponseHeader header = 1;
  string version = 2;
  int64 dbSize = 3;
  uint64 leader = 4;
  uint64 raftIndex = 5;
  uint64 raftTerm = 6;
  uint64 raftAppliedIndex = 7;
  repeated string errors = 8;
  int64 dbSizeInUse = 9;
  bool isLearner = 10;
}
message MoveLeaderRequest { uint64 targetID = 1; }
message MoveLeaderResponse { ResponseHeader header = 1; }

message HealthCheckRequest { string service = 1; }
message HealthCheckResponse {
  enum ServingStatus { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
  ServingStatus status = 1;
}

message LockRequest {
  bytes name = 1;
  int64 lease = 2;
}
message LockResponse {
  ResponseHeader header = 1;
  bytes key = 2;
}
message UnlockRequest { bytes key = 1; }
message UnlockResponse { ResponseHeader header = 1; }

message LeaderKey {
  bytes name = 1;
  bytes key = 2;
  int64 rev = 3;
  int64 lease = 4;
}
message CampaignRequest {
  bytes name = 1;
  int64 lease = 2;
  bytes value = 3;
}
message CampaignResponse {
  ResponseHeader header = 1;
  LeaderKey leader = 2;
}
message ProclaimRequest {
  LeaderKey leader = 1;
  bytes value = 2;
}
message ProclaimResponse { ResponseHeader header = 1; }
message ResignRequest { LeaderKey leader = 1; }
message ResignResponse { ResponseHeader header = 1; }
message LeaderRequest { bytes name = 1; }
message LeaderResponse {
  ResponseHeader header = 1;
  KeyValue kv = 2;
}

message AuthStatusRequest {}
message AuthStatusResponse {
  ResponseHeader header = 1;
  bool enabled = 2;
  uint64 authRevision = 3;
}
message AuthUserListRequest {}
message AuthUserListResponse {
  ResponseHeader header = 1;
  repeated string users = 2;
}
message AuthUserGetRequest { string name = 1; }
message AuthUserGetResponse {
  ResponseHeader header = 1;
  repeated string roles = 2;
}
message AuthUserGrantRoleRequest {
  string user = 1;
  string role = 2;
}
message AuthUserGrantRoleResponse { ResponseHeader header = 1; }
message AuthUserRevokeRoleRequest {
  string name = 1;
  string role = 2;
}
message AuthUserRevokeRoleResponse { ResponseHeader header = 1; }
message Permission {
  enum Type { READ = 0; WRITE = 1; READWRITE = 2; }
  Type permType = 1;
  bytes key = 2;
  bytes range_end = 3;
}
message AuthRoleListRequest {}
message AuthRoleListResponse {
  ResponseHeader header = 1;
  repeated string roles = 2;
}
message AuthRoleAddRequest { string name = 1; }
message AuthRoleAddResponse { ResponseHeader header = 1; }
message AuthRoleDeleteRequest { string role = 1; }
message AuthRoleDeleteResponse { ResponseHeader header = 1; }
message AuthRoleGetRequest { string role = 1; }
message AuthRoleGetResponse {
  ResponseHeader header = 1;
  repeated Permission perm = 2;
}
message AuthRoleGrantPermissionRequest {
  string name = 1;
  Permission perm = 2;
}
message AuthRoleGrantPermissionResponse { ResponseHeader header = 1; }
message AuthRoleRevokePermissionRequest {
  string role = 1;
  bytes key = 2;
  bytes range_end = 3;
}
message AuthRoleRevokePermissionResponse { ResponseHeader header = 1; }
message AuthenticateRequest {
  string name = 1;
  string password = 2;
}
message AuthenticateResponse {
  ResponseHeader header = 1;
  string token = 2;
}
`;

const { root } = protobuf.parse(SOURCE, { keepCase: true });
root.resolveAll();

/**
 * A message as the services see it, independent of the encoding: field names as above, 64-bit
 * integers as strings or numbers, enums by name, and bytes as buffers.
 */
export type Plain = Readonly<Record<string, unknown>>;

export function messageType(name: string): protobuf.Type {
  return root.lookupType(name);
}

export function encodeMessage(type: protobuf.Type, message: Plain): Uint8Array {
  return type.encode(type.fromObject(message)).finish();
}

/** The most fields and list items in one request, at all levels together. A full transaction has about 3000. */
export const MAX_VALUES = 20_000;
const LENGTH_DELIMITED = 2;

/** Throws an EtcdError if the message is malformed or too complex. Fields with default values are omitted. */
export function decodeMessage(type: protobuf.Type, bytes: Uint8Array): Plain {
  try {
    // Every value takes at least one byte.
    if (bytes.length <= MAX_VALUES || countValues(type, bytes, 0, MAX_VALUES) <= MAX_VALUES) {
      return type.toObject(type.decode(bytes), { longs: String, enums: String });
    }
  } catch (cause) {
    throw new EtcdError(GrpcStatus.internal, `the message is not a valid ${type.name}`, { cause });
  }
  throw rejected(
    type.name === "TxnRequest" ? "too many operations in txn request" : "request is too large",
  );
}

/** Counts the values of a message without decoding them, and stops when there are more than `max`. */
function countValues(type: protobuf.Type, bytes: Uint8Array, depth: number, max: number): number {
  if (depth > protobuf.util.recursionLimit) {
    throw new Error("the message is nested too deeply");
  }
  const reader = protobuf.Reader.create(bytes);
  let count = 0;
  for (; reader.pos < reader.len && count <= max; count++) {
    const tag = reader.uint32();
    const field = type.fieldsById[tag >>> 3];
    if ((tag & 7) !== LENGTH_DELIMITED) {
      reader.skipType(tag & 7);
    } else if (field?.resolvedType instanceof protobuf.Type) {
      count += countValues(field.resolvedType, reader.bytes(), depth + 1, max - count);
    } else {
      // Each byte of a packed list may be an item.
      const { length } = reader.bytes();
      count += field?.repeated === true ? length : 0;
    }
  }
  return count;
}
