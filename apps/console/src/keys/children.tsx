import { useEffect, useRef, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import { Notice } from "../ui/notice.tsx";
import { useRetry } from "../hooks/use-retry.ts";
import { KeyList } from "./key-list.tsx";
import { listKeys, type Page } from "./tree.ts";

interface ChildrenProps {
  readonly directory: string;
  readonly changes: number;
}

/** Number of keys on one page. */
const SHOWN = 200;

/** Lists the direct children of a directory, one page at a time. */
export function Children({ directory, changes }: ChildrenProps) {
  const [page, setPage] = useState<Page | null>(null);
  const [wanted, setWanted] = useState(SHOWN);
  const [error, setError] = useState<ApiError | null>(null);
  /** Incremented to invalidate the requests in flight. */
  const turn = useRef(0);
  const load = async (): Promise<void> => {
    const own = ++turn.current;
    let found: Page = { entries: [], hasMore: true };
    try {
      while (found.hasMore && found.entries.length < wanted) {
        const startAfter = found.entries.at(-1)?.key ?? "";
        const next = await listKeys(directory, { startAfter, limit: SHOWN });
        if (own !== turn.current) {
          return;
        }
        found = { entries: [...found.entries, ...next.entries], hasMore: next.hasMore };
      }
      // The previous list stays visible until now.
      setPage(found);
      setError(null);
    } catch (failure) {
      if (own === turn.current) {
        setError(asApiError(failure));
      }
    }
  };
  useRetry(error, () => void load());
  useEffect(() => void load(), [directory, changes, wanted]);
  return (
    <>
      <Notice error={error} />
      <KeyList directory={directory} entries={page?.entries ?? []} />
      {page?.entries.length === 0 ? <p>This directory is empty.</p> : null}
      {page?.hasMore === true ? (
        <button type="button" onClick={() => setWanted(wanted + SHOWN)}>
          Show more
        </button>
      ) : null}
    </>
  );
}
