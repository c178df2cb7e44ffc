/** The base of the packages' error classes. The message starts with the code. */
export class CodedError<Fault extends { readonly code: string }> extends Error {
  readonly code: Fault["code"];
  /** The details of the error, which depend on its code. */
  readonly fault: Fault;
  /** False only if the operation was certainly not executed and never will be. */
  readonly mayHaveExecuted: boolean;

  constructor(fault: Fault, description: string, mayHaveExecuted: boolean, options?: ErrorOptions) {
    super(`${fault.code}: ${description}`, options);
    this.code = fault.code;
    this.fault = fault;
    this.mayHaveExecuted = mayHaveExecuted;
  }
}
