import { useEffect, useState } from "preact/hooks";
import { asApiError, ask, type ApiError } from "../api/client.ts";
import { useRetry } from "./use-retry.ts";

interface Loaded<T> {
  readonly value: T | null;
  readonly error: ApiError | null;
}

const NOTHING = { path: "", value: null, error: null };

/** Loads `path`, and again when `version` changes. Never returns the response to another path. */
export function useResponse<T>(path: string | null, version: string = ""): Loaded<T> {
  const [state, setState] = useState<Loaded<T> & { readonly path: string }>(NOTHING);
  const [tries, setTries] = useState(1);
  useRetry(state.error, () => setTries((count) => count + 1));
  useEffect(() => {
    let isOver = false;
    if (path !== null) {
      ask<T>(path).then(
        (value) => isOver || setState({ path, value, error: null }),
        (failure: unknown) => isOver || setState({ path, value: null, error: asApiError(failure) }),
      );
    }
    return () => {
      isOver = true;
    };
  }, [path, version, tries]);
  return state.path === path ? state : NOTHING;
}
