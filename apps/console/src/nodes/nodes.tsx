import { useCallback, useState } from "preact/hooks";
import { Freshness, isStale } from "../ui/notice.tsx";
import { loadCluster } from "../overview/cluster.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { Balance } from "./balance.tsx";
import { Groups } from "./groups.tsx";
import { Maintenance } from "./maintenance.tsx";
import { NodeTable } from "./node-table.tsx";

const POLL_MS = 4000;
const PAGE_SIZE = 100;

/** Shows nodes and groups, and the operations on them. */
export function Nodes() {
  const [filter, setFilter] = useState("");
  const [limit, setLimit] = useState(PAGE_SIZE);
  const find = useDebounced(filter);
  const load = useCallback(() => loadCluster(find, limit), [find, limit]);
  const polled = usePolled(load, POLL_MS);
  const cluster = polled.value;
  if (cluster === null) {
    return <Freshness of={polled} />;
  }
  return (
    <>
      <h1>Nodes and groups</h1>
      <Freshness of={polled} />
      <NodeTable nodes={cluster.nodes} isStale={isStale(polled)} />
      {cluster.isAdmin ? (
        <div class="columns">
          <Maintenance nodes={cluster.nodes} refresh={polled.refresh} />
          <Balance />
        </div>
      ) : null}
      <Groups
        isAdmin={cluster.isAdmin}
        groups={cluster.groups}
        count={cluster.groupCount}
        filter={filter}
        onFilter={setFilter}
        onMore={() => setLimit(limit + PAGE_SIZE)}
      />
    </>
  );
}
