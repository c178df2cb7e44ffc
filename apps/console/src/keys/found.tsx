import { useEffect, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import { Notice } from "../ui/notice.tsx";
import { useRetry } from "../hooks/use-retry.ts";
import { KeyList, nameWithin } from "./key-list.tsx";
import { listKeys, type Page } from "./tree.ts";

interface FoundProps {
  readonly directory: string;
  readonly wanted: string;
}

const PAGE_SIZE = 1000;
const MOST_SEARCHED = 50_000;
const MOST_SHOWN = 200;

/** Lists the keys below a directory whose names contain a string. The keys are loaded once. */
export function Found({ directory, wanted }: FoundProps) {
  const [all, setAll] = useState<Page>({ entries: [], hasMore: true });
  const [error, setError] = useState<ApiError | null>(null);
  const [tries, setTries] = useState(1);
  useRetry(error, () => setTries(tries + 1));
  useEffect(() => {
    let isOver = false;
    const read = async (): Promise<void> => {
      let { entries, hasMore }: Page = { entries: [], hasMore: true };
      while (hasMore && entries.length < MOST_SEARCHED) {
        const startAfter = entries.at(-1)?.key ?? "";
        const next = await listKeys(directory, { startAfter, limit: PAGE_SIZE, recursive: true });
        if (isOver) {
          return;
        }
        entries = [...entries, ...next.entries];
        ({ hasMore } = next);
        setAll({ entries, hasMore });
        setError(null);
      }
    };
    read().catch((failure: unknown) => setError(asApiError(failure)));
    return () => {
      isOver = true;
    };
  }, [directory, tries]);

  const text = wanted.toLowerCase();
  const found = all.entries.filter(({ key }) =>
    nameWithin(directory, key).toLowerCase().includes(text),
  );
  const isCut = all.hasMore && all.entries.length >= MOST_SEARCHED;
  return (
    <>
      <Notice error={error} />
      <p role="status">
        {found.length.toLocaleString("en")} of {all.entries.length.toLocaleString("en")}
        {isCut ? " keys searched; open a subdirectory to search the rest" : ""}
        {found.length > MOST_SHOWN ? `, showing the first ${MOST_SHOWN}:` : ""}
      </p>
      <KeyList directory={directory} entries={found.slice(0, MOST_SHOWN)} />
    </>
  );
}
