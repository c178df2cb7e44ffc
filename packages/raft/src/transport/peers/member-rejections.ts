import type { RpcClient, RpcError } from "@dt/rpc";
import type { NodeId } from "../../core/message.ts";
import type { Logger } from "../../node/logger.ts";

/** Why there is no connection to another member: one of the two does not take the other. */
export interface MemberRefusal {
  readonly nodeId: NodeId;
  readonly code: string;
  readonly message: string;
}

/** The members that refuse this node, or that it refuses: for its status, and once for its log. */
export class MemberRefusals {
  readonly #logger: Logger;
  readonly #refusals = new Map<RpcClient, MemberRefusal>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** By member. */
  list(): MemberRefusal[] {
    return [...this.#refusals.values()].toSorted((a, b) => a.nodeId - b.nodeId);
  }

  watch(nodeId: NodeId, client: RpcClient): void {
    client.onConnect(() => this.forget(client));
    client.onAttemptFailed((error) => {
      const refusal = refusalOf(nodeId, error);
      if (refusal === null) {
        return;
      }
      if (this.#refusals.get(client)?.message !== refusal.message) {
        const { code, message } = refusal;
        this.#logger.warn({ peer: nodeId, code, reason: message }, "no connection: refused");
      }
      this.#refusals.set(client, refusal);
    });
  }

  forget(client: RpcClient): void {
    this.#refusals.delete(client);
  }
}

/** Null for a member that is only out of reach. */
function refusalOf(nodeId: NodeId, { code, fault, message }: RpcError): MemberRefusal | null {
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
