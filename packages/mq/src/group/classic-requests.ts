import type { ClassicMember, JoinResponse, SyncResponse } from "./classic-group.ts";

/** A request from a member of a classic group. Encoded as JSON, like the other group commands. */
export type ClassicRequest =
  | {
      readonly ask: "join";
      readonly group: string;
      readonly protocolType: string;
      /** A new member has an empty id. */
      readonly member: ClassicMember;
      /** A new member must first obtain an id and then rejoin with it. */
      readonly needsId: boolean;
    }
  | {
      readonly ask: "sync";
      readonly group: string;
      readonly memberId: string;
      readonly generation: number;
      readonly assignments: readonly (readonly [string, string])[];
    }
  | {
      readonly ask: "heartbeat";
      readonly group: string;
      readonly memberId: string;
      readonly generation: number;
    }
  | {
      readonly ask: "leave";
      readonly group: string;
      readonly memberId: string;
      readonly instanceId: string;
    };

export type ClassicResponse = JoinResponse | SyncResponse | { readonly error: number };
