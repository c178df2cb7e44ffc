import type { AdminResponse, ConfigRequest } from "../../src/core/membership/config-request.ts";
import { type Input, InputKind } from "../../src/core/input.ts";
import type { NodeId } from "../../src/core/message.ts";

/** A request that an administrator can send to a node. */
export type AdminRequest =
  | ConfigRequest
  | { readonly action: "transfer"; readonly to: NodeId }
  | { readonly action: "campaign" };

/** An admin request and its response. `answer` stays null if the node dies first. */
export interface AdminCall {
  readonly kind: "admin";
  readonly request: AdminRequest;
  answer: AdminResponse | null;
}

export function adminInput(token: number, request: AdminRequest): Input {
  switch (request.action) {
    case "transfer":
      return { kind: InputKind.transfer, token, to: request.to };
    case "campaign":
      return { kind: InputKind.campaign, token };
    default:
      return { kind: InputKind.changeConfig, token, request };
  }
}
