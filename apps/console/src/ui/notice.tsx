import type { ApiError } from "../api/client.ts";

const MISSING_NODES = "The overview says which nodes to start.";
/** What helps, by the code. The server's own words say what is wrong. */
const NEXT_STEPS: Readonly<Record<string, string>> = {
  DT_CONSOLE_OFFLINE: "Any other node shows the same pages at its own address.",
  DT_HTTP_CHANGED: "Compare with what is there now, and try again.",
  DT_HTTP_DENIED:
    "The names in auth.admins may do it. Keys and configuration are open to whoever has rights to them.",
  DT_HTTP_LOGIN: "Check the name and the password.",
  DT_HTTP_TOKEN: "Load the page again.",
  DT_KV_DENIED: "An administrator gives rights with dt auth grant.",
  DT_KV_QUOTA: "Delete what nobody needs, or ask an administrator for more.",
  DT_KV_RELEASE_CONFLICT: "Look at what has changed, and publish again.",
  DT_RAFT_NO_LEADER: MISSING_NODES,
  DT_RAFT_NOT_LEADER: MISSING_NODES,
  DT_RAFT_NO_SPACE: "The overview says whose disk is full. Make space there.",
  DT_SERVER_GROUP_PENDING: "Try again: it goes on from there.",
  DT_SERVER_NODES_AWAY: "Start them, or let them lead again, and repeat it.",
};
/** By the status, for the other codes. */
const COMMON_STEPS: Readonly<Record<number, string>> = {
  400: "Correct what is wrong, and try again.",
  404: "It may have gone meanwhile: look at the list.",
  409: "Look at what is there now, and decide.",
  413: "Make it smaller, or divide it.",
  500: "Look into the log of this node.",
  503: "Try again in a moment. The overview says whether nodes are missing.",
  504: "It may have happened all the same: look before you repeat it.",
};

/** What went wrong, as the server says it, and what to do next. */
export function Notice({ error }: { readonly error: ApiError | null }) {
  return error === null ? null : (
    <p class="notice" role="alert">
      <strong>{error.code}</strong> {error.message}
      <br />
      {NEXT_STEPS[error.code] ?? COMMON_STEPS[error.status]}
    </p>
  );
}
