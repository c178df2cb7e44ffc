import {
  Blocks,
  Boxes,
  Gauge,
  KeyRound,
  Layers,
  ListChecks,
  Lock,
  MapPinOff,
  ScrollText,
  Server,
  SlidersHorizontal,
  type LucideIcon,
} from "lucide-preact";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ApiError, asApiError, continueAs, findUser, LOGGED_OUT, type User } from "./api/client.ts";
import { Audit } from "./audit/audit.tsx";
import { Config } from "./config/config.tsx";
import { Jobs } from "./jobs/jobs.tsx";
import { Keys } from "./keys/keys.tsx";
import { Leases } from "./leases/leases.tsx";
import { LogIn, LogOut } from "./log-in.tsx";
import { Nodes } from "./nodes/nodes.tsx";
import { Notice } from "./ui/notice.tsx";
import { Overview } from "./overview/overview.tsx";
import { useRetry } from "./hooks/use-retry.ts";
import { mayDiscard } from "./hooks/use-unsaved.ts";
import { Queue } from "./queue/queue.tsx";
import { Empty } from "./ui/empty.tsx";
import { Services } from "./services/services.tsx";

/** The server writes the name of the cluster into the title. */
const CLUSTER = document.title;

/** Returns the URL fragment. It stays the same if the user wants to keep unsaved edits. */
function useRoute(): string {
  const [route, setRoute] = useState(location.hash.slice(1));
  useEffect(() => {
    let shown = location.href;
    const follow = (): void => {
      if (location.href === shown || mayDiscard()) {
        shown = location.href;
        setRoute(location.hash.slice(1));
      } else {
        history.replaceState(null, "", shown);
      }
    };
    window.addEventListener("hashchange", follow);
    return () => window.removeEventListener("hashchange", follow);
  }, []);
  return route;
}

interface PageEntry {
  readonly title: string;
  readonly start: string;
  readonly Icon: LucideIcon;
  readonly isForAdmins?: boolean;
  /** `name` is the decoded rest of the path: a key, a namespace or a topic. */
  readonly Page: (props: { readonly name: string }) => JSX.Element;
}

const PAGES: readonly PageEntry[] = [
  { title: "Overview", start: "/", Icon: Gauge, Page: Overview },
  { title: "Nodes", start: "/nodes", Icon: Server, Page: Nodes },
  { title: "Keys", start: "/keys", Icon: KeyRound, Page: Keys },
  { title: "Configuration", start: "/config", Icon: SlidersHorizontal, Page: Config },
  { title: "Queue", start: "/queue", Icon: Layers, Page: Queue },
  { title: "Locks", start: "/locks", Icon: Lock, Page: Leases },
  { title: "Jobs", start: "/jobs", Icon: ListChecks, Page: Jobs },
  { title: "Services", start: "/services", Icon: Blocks, Page: Services, isForAdmins: true },
  { title: "Audit", start: "/audit", Icon: ScrollText, Page: Audit, isForAdmins: true },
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
  /** The page stays mounted but hidden after its session, so that the same user gets unsaved edits back. */
  const [isEnded, setEnded] = useState(false);
  const admit = (user: User): void => {
    continueAs(user);
    setAdmission(user);
    setEnded(false);
  };
  const leave = (): void => setAdmission("rejected");
  const enter = (): void => {
    findUser().then(admit, (error: unknown) => {
      const isRejected = error instanceof ApiError && error.status === 401;
      setAdmission(isRejected ? "rejected" : asApiError(error));
    });
  };
  useRetry(admission instanceof ApiError ? admission : null, enter);
  useEffect(() => {
    enter();
    const logOff = (): void => setEnded(true);
    window.addEventListener(LOGGED_OUT, logOff);
    return () => window.removeEventListener(LOGGED_OUT, logOff);
  }, []);
  const shown = findPage(route);
  const parts =
    admission === "rejected" || isEnded
      ? ["Log in"]
      : [shown?.title ?? "Invalid address", shown?.name];
  document.title = [CLUSTER, ...parts].filter(Boolean).join(" · ");
  if (admission === "asking") {
    return null;
  }
  if (admission === "rejected") {
    return <LogIn cluster={CLUSTER} onUser={admit} />;
  }
  if (admission instanceof ApiError) {
    return (
      <main>
        <Notice error={admission} />
      </main>
    );
  }
  const { user, token, isRestricted = false } = admission;
  const frame = (
    <div class="frame" key={user} hidden={isEnded}>
      <header>
        <button type="button" class="skip" onClick={() => document.querySelector("main")?.focus()}>
          Skip to the page
        </button>
        <div class="brand">
          <Boxes />
          <strong class="cluster" title={CLUSTER}>
            {CLUSTER}
          </strong>
        </div>
        <nav aria-label="Pages">
          {PAGES.filter(({ isForAdmins }) => !(isRestricted && isForAdmins === true)).map(
            (page) => (
              <a
                key={page.start}
                href={`#${page.start}`}
                aria-current={page.start === shown?.start ? "page" : undefined}
              >
                <page.Icon />
                {page.title}
              </a>
            ),
          )}
        </nav>
        {user === "" ? null : (
          <div class="user">
            <span>{user}</span>
            {/* A certificate logs in again with each request. */}
            {token === "" ? null : <LogOut onDone={leave} />}
          </div>
        )}
      </header>
      <main tabIndex={-1}>
        {shown === null ? (
          <>
            <h1>Invalid address</h1>
            <div role="alert">
              <Empty icon={MapPinOff} title="Page not found.">
                The console has no page at <code>#{route}</code>. Check the link, or choose a page
                in the navigation.
              </Empty>
            </div>
          </>
        ) : (
          <shown.Page key={route} name={shown.name} />
        )}
      </main>
    </div>
  );
  return (
    <>
      {frame}
      {isEnded ? <LogIn cluster={CLUSTER} endedUser={user} onUser={admit} onLeave={leave} /> : null}
    </>
  );
}
