import { useCallback } from "preact/hooks";
import type { Entry, KeyFacts } from "../api/responses.ts";
import { ask, urlFor } from "../api/client.ts";
import { useClock } from "../hooks/use-clock.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { isStale as isOld } from "../ui/notice.tsx";
import { CONFIG_STORE, currentStore, timeOf } from "./tree.ts";

const POLL_MS = 5000;
const MOST_WATCHERS = 10;

/** Shows when a key was written, when it expires, and who watches it. */
export function Facts({ entry, isStale }: { readonly entry: Entry; readonly isStale: boolean }) {
  const { key, modRevision, version, createdAt, updatedAt, lease } = entry;
  const load = useCallback(
    async () =>
      isStale || currentStore() !== CONFIG_STORE
        ? null
        : ask<KeyFacts>(urlFor("/console/keys/", key)),
    [key, isStale],
  );
  const polled = usePolled(load, POLL_MS);
  const facts = isOld(polled) ? null : polled.value;
  return (
    <dl class="facts">
      <dt>Written</dt>
      <dd>
        {timeOf(updatedAt)}, revision {modRevision}
        {version === 1 ? "" : `, ${version} times since ${timeOf(createdAt)}`}
      </dd>
      {lease === undefined ? null : (
        <>
          <dt>Expires</dt>
          <dd>
            {facts?.lease ? (
              <Countdown endMs={polled.atMs + facts.lease.remainingMs} ttlMs={facts.lease.ttlMs} />
            ) : (
              `with lease ${lease}`
            )}
          </dd>
        </>
      )}
      {facts === null ? null : (
        <>
          <dt>Watched by</dt>
          <dd>{watchersText(facts)}</dd>
        </>
      )}
    </dl>
  );
}

function Countdown({ endMs, ttlMs }: { readonly endMs: number; readonly ttlMs: number }) {
  const nowMs = useClock();
  const seconds = Math.max(0, Math.ceil((endMs - nowMs) / 1000));
  return (
    <>
      in {seconds} s, unless its lease of {Math.round(ttlMs / 1000)} s is renewed
    </>
  );
}

function watchersText({ watchers }: KeyFacts): string {
  const names = watchers
    .slice(0, MOST_WATCHERS)
    .map(({ user, address }) => (user === "" ? address : `${user} at ${address}`));
  const rest = watchers.length - names.length;
  return names.length === 0
    ? "no client of dt's native protocol"
    : `${names.join(", ")}${rest > 0 ? ` and ${rest} more` : ""}`;
}
