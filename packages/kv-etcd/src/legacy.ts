// Released names that users do not need. They keep working, and the API reference omits them.
export type {
  /** @deprecated Use `EtcdPermission`. */ EtcdPermission as EtcdRight,
} from "./etcd-host.ts";
