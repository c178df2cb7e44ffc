import type { RpcClient, RpcError } from "@dt/rpc";
import type { NodeId } from "../../core/message.ts";
import type { Logger } from "../../node/logger.ts";

/** Why there is no connection to another member: one of the two does not take the other. */
export interface MemberRejection {
  readonly nodeId: NodeId;
  readonly code: string;
  readonly message: string;
}

/** The members that refuse this node, or that it refuses: for its status, and once for its log. */
export class MemberRejections {
  readonly #logger: Logger;
  readonly #rejections = new Map<RpcClient, MemberRejection>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** By member. */
  list(): MemberRejection[] {
    return [...this.#rejections.values()].toSorted((a, b) => a.nodeId - b.nodeId);
  }

  watch(nodeId: NodeId, client: RpcClient): void {
    client.onConnect(() => this.forget(client));
    client.onAttemptFailed((error) => {
      const rejection = rejectionOf(nodeId, error);
      if (rejection === null) {
        return;
      }
      if (this.#rejections.get(client)?.message !== rejection.message) {
        const { code, message } = rejection;
        this.#logger.warn({ peer: nodeId, code, reason: message }, "no connection: refused");
      }
      this.#rejections.set(client, rejection);
    });
  }

  forget(client: RpcClient): void {
    this.#rejections.delete(client);
  }
}

/** Null for a member that is only out of reach. */
function rejectionOf(nodeId: NodeId, { code, fault, message }: RpcError): MemberRejection | null {
  switch (fault.code) {
    case "DT_RPC_REJECTED":
      return { nodeId, code: fault.reason, message: fault.fact };
    case "DT_RPC_REFUSED":
      return { nodeId, code: fault.remoteCode ?? code, message: fault.remoteMessage };
    case "DT_RPC_UNAUTHENTICATED":
    case "DT_RPC_TLS":
      return { nodeId, code, message };
    default:
      return null;
  }
}
