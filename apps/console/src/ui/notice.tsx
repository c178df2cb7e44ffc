import { X } from "lucide-preact";
import { useState } from "preact/hooks";
import type { ApiError } from "../api/client.ts";
import { useClock } from "../hooks/use-clock.ts";
import type { Polled } from "../hooks/use-polled.ts";
import { durationText } from "./count-text.ts";

const MISSING_NODES = "The overview shows which nodes are down.";
/** Hints by error code. The server's message describes the problem. */
const NEXT_STEPS: Readonly<Record<string, string>> = {
  DT_CONSOLE_OFFLINE:
    "Open the console on another node. Check whether your last change was applied.",
  DT_HTTP_CHANGED: "Review the current state and try again.",
  DT_HTTP_DENIED:
    "Ask an administrator. The other pages show the keys and topics that you may read.",
  DT_HTTP_LOGIN: "Check the user name and password.",
  DT_HTTP_TOKEN: "Reload the page.",
  DT_KV_DENIED: "An administrator can grant permission with dt auth grant.",
  DT_KV_QUOTA: "Delete unused keys, or ask an administrator to raise the quota.",
  DT_KV_RELEASE_CONFLICT: "Review the changes and publish again.",
  DT_KV_RELEASE_INVALID: "Correct the settings, or change the schema with dt config schema.",
  DT_RAFT_NO_LEADER: MISSING_NODES,
  DT_RAFT_NOT_LEADER: MISSING_NODES,
  DT_RAFT_NO_SPACE: "Free some disk space. The overview shows which node's disk is full.",
  DT_SERVER_GROUP_PENDING: "Try again to resume.",
  DT_SERVER_NODES_AWAY: "Start the nodes or end their drain, then try again.",
  DT_SERVER_QUORUM_NEEDED:
    "Start or add other replicas first. To stop a node anyway, use dt cluster drain --no-require-quorum.",
};
/** Hints by HTTP status, for the other codes. */
const COMMON_STEPS: Readonly<Record<number, string>> = {
  400: "Correct the input and try again.",
  401: "Try again.",
  404: "It may have been deleted. Check the list.",
  409: "Review the current state before you try again.",
  413: "Reduce its size or split it.",
  500: "See this node's log.",
  503: "Try again in a moment. The overview shows whether nodes are down.",
  504: "The operation may have succeeded. Check before you retry.",
};

/** One typo in a file causes syntax errors on many later lines, so only the first is shown. */
export function firstProblem({ message }: ApiError): string {
  return message.split(/; (?=line \d+, column )/u)[0] ?? "";
}

/** Shows the server's error and a hint. Its cause may have gone since, so it has a time and can be dismissed. */
export function Notice({ error }: { readonly error: ApiError | null }) {
  const [dismissed, setDismissed] = useState<ApiError | null>(null);
  return error === null || error === dismissed ? null : (
    <div class="notice error">
      <p role="alert">
        <strong>{error.code}</strong> {firstProblem(error)}
        <br />
        {NEXT_STEPS[error.code] ?? COMMON_STEPS[error.status]}
      </p>
      <time>{new Date(error.timeMs).toLocaleTimeString()}</time>
      <button type="button" class="icon" aria-label="Dismiss" onClick={() => setDismissed(error)}>
        <X />
      </button>
    </div>
  );
}

/** Whether a page shows data that may be out of date. */
export function isStale({ value, error, isLate }: Polled<object | null>): boolean {
  return (
    value !== null && (error !== null || isLate || ("isStale" in value && value.isStale === true))
  );
}

/** Shows why a page has no data, or stale data. Every page that polls has one. */
export function Freshness({ of }: { readonly of: Polled<object | null> }) {
  const { value, error, isLate } = of;
  return (
    <>
      {isStale(of) ? (
        <p class="banner warning stale">
          <strong role="status">Stale.</strong>{" "}
          {error === null && !isLate ? (
            <>
              There is no quorum, so these values may be out of date and cannot be changed.{" "}
              <a href="#/">Show the nodes</a>
            </>
          ) : (
            <>
              {error === null ? "The node is not responding" : "The last update failed"}. This is
              the state of <Age sinceMs={of.atMs} /> ago.
            </>
          )}
        </p>
      ) : null}
      <Notice error={error} />
      {value === null && error === null ? (
        <p class="quiet">
          {isLate ? "Still loading. The node may be down, or lack a quorum." : "Loading…"}
        </p>
      ) : null}
    </>
  );
}

function Age({ sinceMs }: { readonly sinceMs: number }) {
  return <>{durationText(useClock() - sinceMs)}</>;
}
