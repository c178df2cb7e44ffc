/** The violation of a simulation rule, such as "I3". */
export class SimFailure extends Error {
  override readonly name = "SimFailure";
  /** The invariant's or scenario rule's short name. */
  readonly rule: string;
  /** The description without the rule's name. */
  readonly detail: string;

  constructor(rule: string, detail: string, options?: ErrorOptions) {
    super(`${rule}: ${detail}`, options);
    this.rule = rule;
    this.detail = detail;
  }
}

/** The rule that a run violates if its focus fault did not occur. */
export const REJECTED = "rejected";

/** Whether a run failed only because its focus fault did not occur. That says nothing about the code under test. */
export function isRejection(error: unknown): boolean {
  return error instanceof SimFailure && error.rule === REJECTED;
}

/** Throws a `SimFailure` for `rule` if `holds` is false. A `message` function is called only then. */
export function ensure(
  holds: boolean,
  rule: string,
  message: string | (() => string),
): asserts holds {
  if (!holds) {
    throw new SimFailure(rule, typeof message === "string" ? message : message());
  }
}
