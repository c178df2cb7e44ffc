import { once } from "node:events";
import { createServer } from "node:net";
import type { HostPort } from "@dt/cluster";
import { errorCodeOf } from "@dt/codec/internal";
import type { ServerConfig } from "./server-config.ts";

/** The host `::` means all addresses. Replaces it with `0.0.0.0` if the kernel has no IPv6, so that one file works on every host. */
export async function withBindableHosts(config: ServerConfig): Promise<ServerConfig> {
  const { http, etcd, kafka } = config;
  if (
    ![config, http, etcd, kafka].some((port) => port?.listen.host === "::") ||
    (await hasIpv6())
  ) {
    return config;
  }
  return {
    ...onIpv4(config),
    http: http && onIpv4(http),
    etcd: etcd && onIpv4(etcd),
    kafka: kafka && onIpv4(kafka),
  };
}

function onIpv4<T extends { readonly listen: HostPort }>(port: T): T {
  return port.listen.host === "::"
    ? { ...port, listen: { ...port.listen, host: "0.0.0.0" } }
    : port;
}

async function hasIpv6(): Promise<boolean> {
  const probe = createServer().listen({ host: "::1", port: 0, exclusive: true });
  try {
    await once(probe, "listening");
    return true;
  } catch (error) {
    // A host without any IPv6 address can still bind `::`. The node's own ports report other errors.
    return errorCodeOf(error) !== "EAFNOSUPPORT";
  } finally {
    probe.close();
  }
}
