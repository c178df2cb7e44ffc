import { useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";

export interface Task {
  /** Why the last one failed. */
  readonly error: ApiError | null;
  readonly isBusy: boolean;
  readonly run: (work: () => Promise<void>) => void;
}

/** Task that a button begins, one at a time. */
export function useTask(): Task {
  const [error, setError] = useState<ApiError | null>(null);
  const [isBusy, setBusy] = useState(false);
  const run = (work: () => Promise<void>): void => {
    setBusy(true);
    work()
      .then(
        () => setError(null),
        (failure: unknown) => setError(asApiError(failure)),
      )
      .finally(() => setBusy(false));
  };
  return { error, isBusy, run };
}
