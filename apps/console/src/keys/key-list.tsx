import { FileText, Folder, FolderOpen } from "lucide-preact";
import type { Listing } from "../api/responses.ts";
import { countText } from "../ui/count-text.ts";
import { ShownValue } from "../ui/shown-value.tsx";
import { routeOf, timeOf } from "./tree.ts";
import { Empty } from "../ui/empty.tsx";

interface KeyListProps {
  readonly prefix: string;
  readonly listing: Listing;
  readonly isFlat: boolean;
  readonly isSearch: boolean;
  /** The last key of each earlier page. */
  readonly pages: readonly string[];
  readonly onPages: (pages: readonly string[]) => void;
}

/** Lists a page of keys without their common prefix. */
export function KeyList({ prefix, listing, isFlat, isSearch, pages, onPages }: KeyListProps) {
  const { entries, searched, hasMore } = listing;
  const last = entries.at(-1)?.key ?? "";
  return (
    <>
      {isSearch ? (
        <p role="status">
          {entries.length} of {countText(searched, "key")}
          {hasMore ? ". To search the rest, type more or open a subdirectory." : ""}
        </p>
      ) : null}
      {!isSearch && entries.length === 0 ? (
        <Empty
          icon={FolderOpen}
          title={isFlat ? "No key has this prefix." : "This directory is empty."}
        />
      ) : null}
      <table class="keys" hidden={entries.length === 0}>
        <thead>
          <tr>
            <th>Key</th>
            <th>Value</th>
            <th class="number extra">Written</th>
          </tr>
        </thead>
        <tbody>
          {entries.map(({ key, kind, value, updatedMs, isLeased }) => (
            <tr key={key}>
              <td>
                {kind === "directory" ? <Folder /> : <FileText />}
                <a href={routeOf(key)}>
                  <bdi>{key.startsWith(prefix) ? key.slice(prefix.length) : key}</bdi>
                  {kind === "directory" && !isFlat ? "/" : ""}
                </a>{" "}
                {isLeased === true ? <span class="tag">lease</span> : null}
              </td>
              <td class="excerpt">
                {kind === "value" && value === undefined ? (
                  <i>not loaded</i>
                ) : (
                  <ShownValue value={value} />
                )}
              </td>
              <td class="number extra quiet">{updatedMs === undefined ? "" : timeOf(updatedMs)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {!isSearch && (hasMore || pages.length > 0) ? (
        <p class="row">
          <button
            type="button"
            disabled={pages.length === 0}
            onClick={() => onPages(pages.slice(0, -1))}
          >
            Previous keys
          </button>
          <button
            type="button"
            disabled={!hasMore || pages.includes(last)}
            onClick={() => onPages([...pages, last])}
          >
            Next keys
          </button>
        </p>
      ) : null}
    </>
  );
}
