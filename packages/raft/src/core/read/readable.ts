import type { CoreState } from "../core-state.ts";
import { Role } from "../output.ts";

/** A leader's commit index is reliable only once it has committed an entry of its own term. */
export function isReadable(s: CoreState): boolean {
  return s.role === Role.leader && s.commitIndex >= s.termStartIndex;
}
