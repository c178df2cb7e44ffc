import type { RpcClient, RpcError } from "@dt/rpc";
import type { NodeId } from "../../core/message.ts";
import type { Logger } from "../../node/logger.ts";

/** Why a member is disconnected: one side rejected the other. */
export interface MemberRejection {
  readonly nodeId: NodeId;
  readonly code: string;
  readonly message: string;
}

/** Tracks rejected member connections in either direction, for the node's status. Logs each rejection once. */
export class MemberRejections {
  readonly #logger: Logger;
  readonly #rejections = new Map<RpcClient, MemberRejection>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Sorted by node id. */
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
        this.#logger.warn({ peer: nodeId, code, reason: message }, "member connection rejected");
      }
      this.#rejections.set(client, rejection);
    });
  }

  forget(client: RpcClient): void {
    this.#rejections.delete(client);
  }
}

/** Returns null if the member is merely unreachable. */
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
