import type { IncomingRequest } from "@dt/rpc";

/** What a request has changed, for the audit trail. */
export interface RequestEffect {
  /** The number of jobs or schedules. */
  readonly count?: number | undefined;
  /** The id of a job that the request has named by its position. */
  readonly id?: Buffer | null | undefined;
  /** The dead letters that were not marked before. */
  readonly letters?: readonly number[];
}

const EFFECTS = new WeakMap<IncomingRequest, RequestEffect>();

/** Call it before the response. */
export function noteEffect(request: IncomingRequest, effect: RequestEffect): void {
  EFFECTS.set(request, { ...EFFECTS.get(request), ...effect });
}

export function effectOf(request: IncomingRequest): RequestEffect {
  return EFFECTS.get(request) ?? {};
}
