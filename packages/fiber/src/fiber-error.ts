/** The code and details of a `FiberError`. The meaning of a code never changes. */
export type FiberFault =
  /**
   * An argument is out of range.
   * Remedy: Fix the call.
   */
  | { readonly code: "DT_FIBER_ARGUMENT"; readonly argument: string; readonly problem: string }
  /**
   * A fiber yielded something other than its own wait, or its body is not a synchronous generator.
   * Remedy: Use `yield*` in a `function*`.
   */
  | { readonly code: "DT_FIBER_BAD_YIELD"; readonly fiber: string }
  /**
   * The joined daemon ended with its group.
   * Remedy: Join it before the shutdown.
   */
  | { readonly code: "DT_FIBER_CANCELLED"; readonly fiber: string; readonly group: string }
  /**
   * Callbacks keep running while virtual time does not advance.
   * Remedy: Find the loop that never sleeps.
   */
  | { readonly code: "DT_FIBER_CLOCK_LIVELOCK"; readonly callbackCount: number }
  /**
   * A virtual clock was advanced from its own callback.
   * Remedy: Advance it from outside.
   */
  | { readonly code: "DT_FIBER_CLOCK_REENTRY"; readonly method: string }
  /**
   * The dispatcher accepts no new groups.
   * Remedy: Create a new dispatcher.
   */
  | { readonly code: "DT_FIBER_DISPATCHER_CLOSED"; readonly dispatcher: string }
  /**
   * A future was completed twice.
   * Remedy: Use `tryComplete` or `tryFail`.
   */
  | { readonly code: "DT_FIBER_FUTURE_COMPLETED"; readonly future: string }
  /**
   * The group has ended. Nothing was started.
   * Remedy: Use another group.
   */
  | { readonly code: "DT_FIBER_GROUP_ENDED"; readonly group: string }
  /**
   * The fiber was interrupted; see `cause`.
   * Remedy: Clean up, or wait again.
   */
  | { readonly code: "DT_FIBER_INTERRUPTED"; readonly fiber: string; readonly group: string }
  /**
   * A lock was acquired twice, released without being held, or never released.
   * Remedy: Use `FiberLock.hold`.
   */
  | { readonly code: "DT_FIBER_LOCK_MISUSE"; readonly lock: string; readonly problem: string }
  /**
   * Options are invalid.
   * Remedy: Fix `fault.problems`.
   */
  | { readonly code: "DT_FIBER_OPTIONS"; readonly problems: readonly string[] }
  /**
   * Code outside a fiber began a wait.
   * Remedy: Start a fiber.
   */
  | { readonly code: "DT_FIBER_OUTSIDE_FIBER"; readonly operation: string }
  /**
   * The task queue is full. The task was not queued.
   * Remedy: Back off and retry.
   */
  | { readonly code: "DT_FIBER_TASKS_FULL"; readonly group: string; readonly limit: number }
  /**
   * A `wait` or `join` timed out. The work continues.
   * Remedy: Wait again, or give up.
   */
  | { readonly code: "DT_FIBER_TIMEOUT"; readonly waitingFor: string; readonly timeoutMs: number }
  /**
   * Nothing handled a fiber's error; see `cause` and `virtualStack`.
   * Remedy: Fix the program.
   */
  | {
      readonly code: "DT_FIBER_UNCAUGHT";
      readonly fiber: string;
      readonly group: string;
      /** Innermost call first, one frame per line, ending with the fiber itself. */
      readonly virtualStack: string;
    }
  /**
   * A wait was created but not passed to `yield*`.
   * Remedy: Add the `yield*`.
   */
  | { readonly code: "DT_FIBER_WAIT_UNUSED"; readonly fiber: string; readonly waitingFor: string };

/** The `code` of a `FiberError`. */
export type FiberErrorCode = FiberFault["code"];

/**
 * The error type of this package. Match on `code`; `fault` has the details. A virtual stack holds at most
 * `Error.stackTraceLimit` frames.
 */
export class FiberError extends Error {
  override readonly name = "FiberError";
  readonly code: FiberErrorCode;
  readonly fault: FiberFault;
  /** Always true: a wait that fails does not stop the work that it waited for. */
  readonly mayHaveExecuted: boolean = true;

  constructor(fault: FiberFault, options?: ErrorOptions) {
    super(describe(fault), options);
    this.code = fault.code;
    this.fault = fault;
  }
}

function describe(fault: FiberFault): string {
  switch (fault.code) {
    case "DT_FIBER_ARGUMENT":
      return `argument ${fault.argument}: ${fault.problem}`;
    case "DT_FIBER_BAD_YIELD":
      return `fiber ${fault.fiber} yielded a value that is not a wait; use yield* on a primitive`;
    case "DT_FIBER_CANCELLED":
      return `daemon fiber ${fault.fiber} was cancelled because its group ${fault.group} ended`;
    case "DT_FIBER_CLOCK_LIVELOCK":
      return `virtual time is not advancing: ${fault.callbackCount} callbacks ran at one instant`;
    case "DT_FIBER_CLOCK_REENTRY":
      return `${fault.method} was called from a callback of the same virtual clock`;
    case "DT_FIBER_DISPATCHER_CLOSED":
      return `dispatcher ${fault.dispatcher} is closed`;
    case "DT_FIBER_FUTURE_COMPLETED":
      return `future ${fault.future} is already completed`;
    case "DT_FIBER_GROUP_ENDED":
      return `fiber group ${fault.group} has ended`;
    case "DT_FIBER_INTERRUPTED":
      return `fiber ${fault.fiber} of group ${fault.group} was interrupted`;
    case "DT_FIBER_LOCK_MISUSE":
      return `lock ${fault.lock}: ${fault.problem}`;
    case "DT_FIBER_OPTIONS":
      return `invalid options: ${fault.problems.join("; ")}`;
    case "DT_FIBER_OUTSIDE_FIBER":
      return `${fault.operation} must be called by a running fiber`;
    case "DT_FIBER_TASKS_FULL":
      return `fiber group ${fault.group} already has ${fault.limit} queued tasks`;
    case "DT_FIBER_TIMEOUT":
      return `timed out after ${fault.timeoutMs} ms waiting for ${fault.waitingFor}`;
    case "DT_FIBER_UNCAUGHT":
      return `uncaught error in fiber ${fault.fiber} of group ${fault.group}`;
    case "DT_FIBER_WAIT_UNUSED":
      return `fiber ${fault.fiber} started to wait for ${fault.waitingFor} without yield*`;
  }
}
