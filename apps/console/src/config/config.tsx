import { Plus, SlidersHorizontal } from "lucide-preact";
import { useState } from "preact/hooks";
import type { NamespaceRow, Namespaces as NamespaceList } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { useLive } from "../hooks/use-live.ts";
import { countText } from "../ui/count-text.ts";
import { Filter } from "../ui/filter.tsx";
import { Freshness } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import { NamespacePage } from "./namespace-page.tsx";
import { releaseName, targetText } from "./releases.ts";
import { Empty, noneText } from "../ui/empty.tsx";

const PAGE_SIZE = 50;

export function Config({ name }: { readonly name: string }) {
  return name === "" ? <Namespaces /> : <NamespacePage name={name} />;
}

function routeOf(name: string): string {
  return `#/config/${encodeURIComponent(name)}`;
}

function Namespaces() {
  const [filter, setFilter] = useState("");
  const [limit, setLimit] = useState(PAGE_SIZE);
  const find = useDebounced(filter);
  const live = useLive<NamespaceList>(
    `/console/config/?find=${encodeURIComponent(find)}&limit=${limit}`,
    ({ mayWatch }) => (mayWatch ? "/v1/watch/config?recursive" : null),
  );
  const { rows = [], namespaces = [] } = live.value ?? {};
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    location.hash = routeOf(textField(event.currentTarget as HTMLFormElement, "name"));
  };
  return (
    <>
      <div class="title">
        <h1>Configuration</h1>
        <Filter label="Filter namespaces" value={filter} onInput={setFilter} />
      </div>
      <Freshness of={live} />
      {live.value?.rows.length === 0 ? (
        <Empty
          icon={SlidersHorizontal}
          title={find === "" ? noneText("releases") : "No namespace matches."}
        >
          A namespace holds an application's settings, which you edit, compare and publish together.
        </Empty>
      ) : null}
      <table hidden={rows.length === 0}>
        <thead>
          <tr>
            <th>Namespace</th>
            <th>State</th>
            <th class="number">Instances</th>
            <th class="extra">Last change</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Row key={row.name} {...row} />
          ))}
        </tbody>
      </table>
      {namespaces.length > rows.length ? (
        <p>
          <button type="button" onClick={() => setLimit(limit + PAGE_SIZE)}>
            Show more
          </button>{" "}
          {rows.length} of {namespaces.length}
        </p>
      ) : null}
      <form onSubmit={open} class="inline">
        <label>
          New namespace <input name="name" placeholder="app/web" required />
        </label>{" "}
        <button type="submit" class="main">
          <Plus /> Open
        </button>
      </form>
    </>
  );
}

function Row({ name, current, draftChanges = 0, instances, failing = 0, problem }: NamespaceRow) {
  const { release = 0, rules = [], rollout } = current ?? {};
  return (
    <tr class={problem === undefined ? "" : "bad"}>
      <td class="name">
        <a href={routeOf(name)}>{name}</a>
      </td>
      <td class="name">
        {problem ?? (
          <span
            class={`tag ${release === 0 || (failing > 0 && failing === instances) ? "" : "live"}`}
          >
            {releaseName(release)}
          </span>
        )}
        {rules.map((rule, at) => (
          <span key={at} class="tag canary">
            {at === 0 && rollout?.state === "running"
              ? `rolling out ${rule.release}: wave ${rollout.wave} of ${rollout.waves.length}`
              : `canary ${rule.release}: ${targetText(rule)}`}
          </span>
        ))}
        {rollout?.state === "failed" ? (
          <span class="tag bad">release {rollout.release} failed</span>
        ) : null}
        {draftChanges === 0 ? null : (
          <span class="tag drafted">draft: {countText(draftChanges, "change")}</span>
        )}
        {failing === 0 ? null : <span class="tag bad">{failing} failing</span>}
      </td>
      <td class="number">{instances}</td>
      <td class="extra quiet name">
        {current ? `${new Date(current.timeMs).toLocaleString()}, ${current.author}` : ""}
      </td>
    </tr>
  );
}
