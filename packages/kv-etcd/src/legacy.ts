// Released names that users do not need. They keep working, and the API reference omits them.
export type { EtcdPermission as EtcdRight } from "./etcd-host.ts";
