import { ServerError } from "../errors.ts";
import { isLoopback } from "@dt/raft/internal";
import type { NodeOptions } from "./node-options.ts";

/** Throws DT_SERVER_CONFIG if other machines could use the node without a login, unless `insecure` asks for that. */
export function checkAccess(options: NodeOptions<unknown>): void {
  const { nodeId, members, security, insecure } = options;
  const { listen = members.find((member) => member.nodeId === nodeId) } = options;
  const { auth, tls } = security?.serverOptions ?? {};
  const isClosed = auth !== undefined || tls?.clientCertificate === "required";
  if (listen !== undefined && !isLoopback(listen.host) && !isClosed && insecure !== true) {
    const message = `missing, so anyone who reaches ${listen.host} could read and change all data; pass security: serviceSecurity({ … }), or insecure: true if the network is trusted`;
    const problems = [{ path: "security", message }];
    throw new ServerError({ code: "DT_SERVER_CONFIG", source: "the node", problems });
  }
}
