export { EtcdPort } from "./port/etcd-port.ts";
export { EtcdError, GrpcStatus } from "./protocol/etcd-error.ts";
export type { EtcdPortOptions } from "./port/etcd-port.ts";
export type {
  EtcdAccess,
  EtcdCaller,
  EtcdHost,
  EtcdIdentity,
  EtcdMember,
  EtcdPermission,
  EtcdRole,
  EtcdRoles,
  EtcdStatus,
  EtcdUser,
} from "./etcd-host.ts";

// An alias that keeps the previous type name working.
export type { EtcdPermission as EtcdRight } from "./etcd-host.ts";
