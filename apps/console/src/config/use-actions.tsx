import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import type { Differences } from "../api/responses.ts";
import { Conflict } from "../ui/conflict.tsx";
import { DifferenceTable } from "./difference-table.tsx";
import { act, type Run } from "./releases.ts";

interface Actions {
  readonly run: Run;
  /** The warnings and the error of the last action. */
  readonly notes: readonly string[];
  readonly error: ApiError | null;
  /** The conflict for whose decision a save is waiting. */
  readonly question: JSX.Element | null;
}

/** Runs the actions on a namespace. */
export function useActions(name: string, reveal: boolean, refresh: () => Promise<void>): Actions {
  const [notes, setNotes] = useState<readonly string[]>([]);
  const [error, setError] = useState<ApiError | null>(null);
  const [contested, setContested] = useState<Differences | null>(null);
  const decide = useRef((_isMine: boolean) => {});
  const askUser = (conflict: Differences): Promise<boolean> => {
    // An earlier question is withdrawn, and its text stays in its editor.
    decide.current(false);
    setContested(conflict);
    return new Promise((resolve) => {
      decide.current = (isMine) => {
        setContested(null);
        resolve(isMine);
      };
    });
  };
  const run: Run = async (action) => {
    decide.current(false);
    setNotes([]);
    setError(null);
    try {
      let done = await act(name, action, reveal);
      while (done.conflict !== null && (await askUser(done.conflict))) {
        done = await act(name, action, reveal, done.conflict.seen);
      }
      setNotes(done.notes);
      return done.conflict === null;
    } catch (failure) {
      setError(asApiError(failure));
      return false;
    } finally {
      await refresh();
    }
  };
  const question = contested && (
    <Conflict
      title="Nothing was saved, because the draft has changed since you began to edit."
      refusal="Keep editing"
      onDecide={(isMine) => decide.current(isMine)}
    >
      <DifferenceTable differences={contested.differences} from="In the draft" to="Mine" />
    </Conflict>
  );
  return { run, notes, error, question };
}
