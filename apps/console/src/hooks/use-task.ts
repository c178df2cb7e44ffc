import { useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";

export interface Task {
  /** The error of the last run. */
  readonly error: ApiError | null;
  readonly isBusy: boolean;
  readonly run: (work: () => Promise<void>) => void;
}

/** Runs a task that a button starts, one at a time. */
export function useTask(): Task {
  const [error, setError] = useState<ApiError | null>(null);
  const [isBusy, setBusy] = useState(false);
  const run = (work: () => Promise<void>): void => {
    setBusy(true);
    setError(null);
    work()
      .catch((failure: unknown) => setError(asApiError(failure)))
      .finally(() => setBusy(false));
  };
  return { error, isBusy, run };
}
