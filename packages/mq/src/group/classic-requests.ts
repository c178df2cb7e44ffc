import type { ClassicMember, JoinResponse, SyncResponse } from "./classic-group.ts";

/** What members of classic groups ask their coordinator: JSON, as the other commands of groups. */
export type ClassicRequest =
  | {
      readonly ask: "join";
      readonly group: string;
      readonly protocolType: string;
      /** With an empty id for one that is new. */
      readonly member: ClassicMember;
      /** A new member gets its id first, and joins with that. */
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
