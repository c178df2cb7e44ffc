import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ApiError, asApiError, findUser, LOGGED_OUT, logOut, type User } from "./api/client.ts";
import { Config } from "./config/config.tsx";
import { Keys } from "./keys/keys.tsx";
import { Leases } from "./leases/leases.tsx";
import { LogIn } from "./log-in.tsx";
import { Nodes } from "./nodes/nodes.tsx";
import { Notice } from "./ui/notice.tsx";
import { Overview } from "./overview/overview.tsx";
import { useRetry } from "./hooks/use-retry.ts";
import { Queue } from "./queue/queue.tsx";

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
  /** `route` is the rest of the fragment. */
  readonly Page: (props: { readonly route: string }) => JSX.Element;
}

const PAGES: readonly PageEntry[] = [
  { title: "Overview", start: "/", Page: Overview },
  { title: "Nodes", start: "/nodes", Page: Nodes },
  { title: "Keys", start: "/keys", Page: Keys },
  { title: "Configuration", start: "/config", Page: Config },
  { title: "Queue", start: "/queue", Page: Queue },
  { title: "Locks", start: "/locks", Page: Leases },
];

function findPage(route: string): { readonly Page: PageEntry["Page"]; readonly rest: string } {
  const found = PAGES.findLast(({ start }) => route === start || route.startsWith(`${start}/`));
  return { Page: found?.Page ?? Overview, rest: route.slice(found?.start.length ?? 0) };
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
  if (admission === "asking") {
    return null;
  }
  if (admission === "rejected") {
    return <LogIn onUser={setAdmission} />;
  }
  if (admission instanceof ApiError) {
    return <Notice error={admission} />;
  }
  const { user } = admission;
  const { Page, rest } = findPage(route);
  return (
    <>
      <header>
        <nav aria-label="Pages">
          {PAGES.map((page) => (
            <a
              key={page.start}
              href={`#${page.start}`}
              aria-current={page.Page === Page ? "page" : undefined}
            >
              {page.title}
            </a>
          ))}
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
        <Page route={rest} />
      </main>
    </>
  );
}
