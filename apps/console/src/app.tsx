import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ApiError, asApiError, findUser, LOGGED_OUT, logOut, type User } from "./api/client.ts";
import { Audit } from "./audit/audit.tsx";
import { Config } from "./config/config.tsx";
import { Jobs } from "./jobs/jobs.tsx";
import { Keys } from "./keys/keys.tsx";
import { Leases } from "./leases/leases.tsx";
import { LogIn } from "./log-in.tsx";
import { Nodes } from "./nodes/nodes.tsx";
import { Notice } from "./ui/notice.tsx";
import { Overview } from "./overview/overview.tsx";
import { useRetry } from "./hooks/use-retry.ts";
import { Queue } from "./queue/queue.tsx";

/** The server writes the name of the cluster into the title. */
const CLUSTER = document.title;

/** Returns the URL fragment. */
function useRoute(): string {
  const [route, setRoute] = useState(location.hash.slice(1));
  useEffect(() => {
    const follow = (): void => setRoute(location.hash.slice(1));
    window.addEventListener("hashchange", follow);
    return () => window.removeEventListener("hashchange", follow);
  }, []);
  return route;
}

interface PageEntry {
  readonly title: string;
  readonly start: string;
  readonly isForAdmins?: boolean;
  /** `name` is the decoded rest of the path: a key, a namespace or a topic. */
  readonly Page: (props: { readonly name: string }) => JSX.Element;
}

const PAGES: readonly PageEntry[] = [
  { title: "Overview", start: "/", Page: Overview },
  { title: "Nodes", start: "/nodes", Page: Nodes },
  { title: "Keys", start: "/keys", Page: Keys },
  { title: "Configuration", start: "/config", Page: Config },
  { title: "Queue", start: "/queue", Page: Queue },
  { title: "Locks", start: "/locks", Page: Leases },
  { title: "Jobs", start: "/jobs", Page: Jobs },
  { title: "Audit", start: "/audit", Page: Audit, isForAdmins: true },
];

/** Returns null for a malformed or unknown address. */
function findPage(route: string): (PageEntry & { readonly name: string }) | null {
  const [path = ""] = (route === "" ? "/" : route).split("?");
  const found = PAGES.findLast(({ start }) => path === start || path.startsWith(`${start}/`));
  try {
    return found === undefined
      ? null
      : { ...found, name: decodeURIComponent(path.slice(found.start.length + 1)) };
  } catch {
    return null;
  }
}

/** The jobs page alone. The application that serves it has its own login. */
export function JobsApp() {
  const route = useRoute();
  const shown = findPage(route);
  return (
    <main>
      <Jobs key={route} name={shown?.Page === Jobs ? shown.name : ""} />
    </main>
  );
}

type Admission = User | "asking" | "rejected" | ApiError;

export function App() {
  const route = useRoute();
  const [admission, setAdmission] = useState<Admission>("asking");
  const enter = (): void => {
    findUser().then(setAdmission, (error: unknown) => {
      const isRejected = error instanceof ApiError && error.status === 401;
      setAdmission(isRejected ? "rejected" : asApiError(error));
    });
  };
  useRetry(admission instanceof ApiError ? admission : null, enter);
  useEffect(() => {
    enter();
    const logOff = (): void => setAdmission("rejected");
    window.addEventListener(LOGGED_OUT, logOff);
    return () => window.removeEventListener(LOGGED_OUT, logOff);
  }, []);
  const shown = findPage(route);
  const parts =
    admission === "rejected" ? ["Log in"] : [shown?.title ?? "Invalid address", shown?.name];
  document.title = [CLUSTER, ...parts].filter(Boolean).join(" · ");
  if (admission === "asking") {
    return null;
  }
  if (admission === "rejected") {
    return <LogIn cluster={CLUSTER} onUser={setAdmission} />;
  }
  if (admission instanceof ApiError) {
    return <Notice error={admission} />;
  }
  const { user, isRestricted = false } = admission;
  return (
    <>
      <header>
        <strong class="cluster" title="Cluster">
          {CLUSTER}
        </strong>
        <nav aria-label="Pages">
          {PAGES.filter(({ isForAdmins }) => !(isRestricted && isForAdmins === true)).map(
            (page) => (
              <a
                key={page.start}
                href={`#${page.start}`}
                aria-current={page.start === shown?.start ? "page" : undefined}
              >
                {page.title}
              </a>
            ),
          )}
        </nav>
        {user === "" ? null : (
          <p class="user">
            {user}{" "}
            <button
              type="button"
              onClick={() => void logOut().finally(() => setAdmission("rejected"))}
            >
              Log out
            </button>
          </p>
        )}
      </header>
      <main>
        {shown === null ? (
          <>
            <h1>Invalid address</h1>
            <p class="notice" role="alert">
              The console has no page at <code>#{route}</code>. Check the link, or choose a page
              above.
            </p>
          </>
        ) : (
          <shown.Page key={route} name={shown.name} />
        )}
      </main>
    </>
  );
}
