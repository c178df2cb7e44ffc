import { KeyRound } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import type { KeyView } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { useLive } from "../hooks/use-live.ts";
import { Filter } from "../ui/filter.tsx";
import { Freshness, isStale } from "../ui/notice.tsx";
import { Reveal } from "../ui/shown-value.tsx";
import { textField } from "../ui/text-field.ts";
import { Deletion } from "./deletion.tsx";
import { KeyList } from "./key-list.tsx";
import { NewKey } from "./new-key.tsx";
import { Retention } from "./retention.tsx";
import { currentStore, joinSegments, routeOf, keyUrl, segmentsOf } from "./tree.ts";
import { Value } from "./value.tsx";
import { Empty } from "../ui/empty.tsx";

export function Keys({ name: key }: { readonly name: string }) {
  const [filter, setFilter] = useState("");
  const [reveal, setReveal] = useState(false);
  /** The last key of each earlier page. */
  const [pages, setPages] = useState<readonly string[]>([]);
  const find = useDebounced(filter);
  const after = find === "" ? (pages.at(-1) ?? "") : "";
  const live = useLive<KeyView>(
    keyUrl("/console/browse", key, { find, after, reveal: String(reveal) }),
    // A search is too expensive to repeat after every write.
    ({ mayWatch }) =>
      mayWatch && find === "" ? keyUrl("/v1/watch/", key, { recursive: "" }) : null,
  );
  const {
    entry = null,
    listing = null,
    isFlat = false,
    isSecret = false,
    stores = [],
    revision = 0,
  } = live.value ?? {};
  useEffect(() => {
    // The keys of this page were deleted.
    if (after !== "" && listing?.entries.length === 0) {
      setPages(pages.slice(0, -1));
    }
  }, [listing]);
  const mayWrite = live.value?.mayWrite === true && !isStale(live);
  const segments = segmentsOf(key);
  const prefix = isFlat || key === "" ? key : `${key}/`;
  const hasList = listing !== null && (entry === null || listing.searched > 1);
  const isAbsent = live.value !== null && entry === null && listing === null && !isSecret;
  return (
    <>
      <Path segments={segments} stores={stores} isFlat={isFlat} />
      <div class="title">
        <h1>{segments.at(-1) ?? "All keys"}</h1>
        {hasList ? <Filter label="Search by name" value={filter} onInput={setFilter} /> : null}
        <OpenKey isFlat={isFlat} />
        {isSecret ? <Reveal reveal={reveal} onChange={setReveal} /> : null}
      </div>
      <Freshness of={live} />
      {isAbsent ? <Empty icon={KeyRound} title="This key does not exist." /> : null}
      {isSecret && !reveal ? (
        <p>Drafts and releases can contain secrets, so this value and its history are masked.</p>
      ) : null}
      {isSecret && !reveal ? null : (
        <Value
          name={key}
          entry={entry}
          isAbsent={isAbsent}
          // The HTTP API cannot keep the lease of a key in a flat store.
          mayWrite={mayWrite && !(isFlat && entry?.lease !== undefined)}
          isStale={isStale(live)}
          refresh={live.refresh}
        />
      )}
      {hasList ? (
        <KeyList
          {...{ prefix, listing, isFlat, pages }}
          isSearch={find !== ""}
          onPages={setPages}
        />
      ) : null}
      <NewKey prefix={prefix} isOffered={mayWrite && hasList} />
      {live.value?.mayWrite === true && key === "" ? <Retention /> : null}
      {mayWrite && key !== "" && (isFlat ? entry !== null : !isAbsent) ? (
        <Deletion
          name={key}
          parent={joinSegments(segments.slice(0, -1), isFlat)}
          isDirectory={!isFlat && hasList}
          revision={revision}
        />
      ) : null}
    </>
  );
}

interface PathProps {
  readonly segments: readonly string[];
  readonly stores: readonly string[];
  readonly isFlat: boolean;
}

/** The store and the breadcrumbs. */
function Path({ segments, stores, isFlat }: PathProps) {
  return (
    <div class="path" hidden={segments.length === 0 && stores.length < 2}>
      <nav aria-label="Directories">
        {stores.length > 1 ? (
          <select
            aria-label="Store"
            value={currentStore()}
            onChange={({ currentTarget }) => (location.hash = routeOf("", currentTarget.value))}
          >
            {stores.map((name) => (
              <option key={name} value={name}>
                {/^\d/u.test(name) ? `group ${name}` : `${name} store`}
              </option>
            ))}
          </select>
        ) : null}
        {segments.length === 0 ? null : <a href={routeOf("")}>All keys</a>}
        {segments.slice(0, -1).map((segment, at) => (
          <span key={at}>
            {" › "}
            <a href={routeOf(joinSegments(segments.slice(0, at + 1), isFlat))}>
              {joinSegments([segment], isFlat)}
            </a>
          </span>
        ))}
      </nav>
    </div>
  );
}

function OpenKey({ isFlat }: Pick<PathProps, "isFlat">) {
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    const typed = textField(event.currentTarget as HTMLFormElement, "key");
    location.hash = routeOf(isFlat ? typed : typed.replace(/^\/+|\/+$/gu, ""));
  };
  return (
    <form onSubmit={open} role="search" class="open">
      <input
        name="key"
        type="search"
        placeholder={isFlat ? "Key or prefix" : "app/db/host"}
        aria-label="Open a key"
      />
      <button type="submit">Open</button>
    </form>
  );
}
