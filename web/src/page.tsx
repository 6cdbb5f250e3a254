// The frame of the page: the bar at the top, and the headline above the current view.
import { render } from "preact";
import type { RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { NO_ACCOUNT, get } from "./api";
import type { User } from "./api";
import { KeysDialog, useKeys } from "./keyboard";
import { LoggedOut, otherTabs } from "./logout";
import { Jobs, PlanDialog, Session } from "./operation";
import type { Request } from "./operation";
import { Empty, Loading, byName } from "./parts";
import { usePoll } from "./poll";
import { currentPath, go, href, nodeLink, useRoute } from "./route";
import { Troubles } from "./servers";
import { empty, listen } from "./store";
import type { Store } from "./store";
import * as text from "./text";
import { findView, offeredViews } from "./views";

const AGE_MS = 5000; // so often the ages on the page advance, even if nothing else changes
const USER_MS = 600_000; // so often the role of the user is read again

// A banyan tree: a crown, a trunk and two aerial roots.
const LOGO =
  "M5 12a3.5 3.5 0 0 1 1-7 7.5 7.5 0 0 1 12 0 3.5 3.5 0 0 1 1 7z" +
  "M11 12v6l-2 4h6l-2-4v-6zM5.5 12v10M18.5 12v10M2 22h20";
const TAB_COLOURS: Record<string, string> = { warn: "#d98e00", bad: "#d8232f" };
const SIGNS: Record<string, string> = {
  fine: "M12 2a10 10 0 1 0 0 20 10 10 0 0 0 0-20zM7.5 12.5l3 3 6-7",
  warn: "M12 3 22.5 21h-21zM12 10v5M12 18v.01",
  bad: "M8 2h8l6 6v8l-6 6H8l-6-6V8zM8.5 8.5l7 7M15.5 8.5l-7 7",
};

// The title and the icon of the browser's tab show the state while the operator works elsewhere.
// A hidden page receives no events, so it shows none rather than one that may be outdated.
function useTab({ summary, lostSince }: Store): void {
  useEffect(() => {
    const show = () => {
      const known = document.hidden || lostSince ? null : summary;
      const colour = TAB_COLOURS[known?.level ?? ""] ?? "#7a8699";
      const icon =
        `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24" fill="${colour}" ` +
        `stroke="${colour}" stroke-width="1.5"><path d="${LOGO}"/></svg>`;
      document.title = known ? `${known.headline} – Banyan` : "Banyan";
      const link = document.querySelector("link[rel=icon]");
      link?.setAttribute("href", `data:image/svg+xml,${encodeURIComponent(icon)}`);
    };
    show();
    document.addEventListener("visibilitychange", show);
    return () => document.removeEventListener("visibilitychange", show);
  }, [summary?.headline, summary?.level, lostSince]);
}

interface SearchProps {
  store: Store;
  input: RefObject<HTMLInputElement | null>;
  filter: string;
  setFilter: (filter: string) => void;
}

function Search({ store, input, filter, setFilter }: SearchProps) {
  const jump = (event: Event) => {
    event.preventDefault();
    const wanted = input.current!.value;
    const found = [...store.nodes.keys()].sort(byName).find((each) => each.includes(wanted));
    if (!found) return;
    go(nodeLink(found));
    setFilter("");
    input.current!.blur();
  };
  return (
    <form role="search" onSubmit={jump}>
      <input
        ref={input}
        type="search"
        aria-label="Search for a node"
        placeholder="Search nodes"
        value={filter}
        onInput={(event) => {
          setFilter(event.currentTarget.value);
          if (currentPath() !== "/nodes") go(href("/nodes"));
        }}
        onKeyDown={(event) => event.key === "Escape" && event.currentTarget.blur()}
      />
      {!filter && <kbd aria-hidden="true">/</kbd>}
    </form>
  );
}

function Headline({ store: { summary, activity, lostSince } }: { store: Store }) {
  const latest = activity.at(-1);
  const level = lostSince ? "" : (summary?.level ?? "");
  return (
    <>
      <div class="headline">
        <h1 class={level}>
          {level && <svg viewBox="0 0 24 24" aria-hidden="true"><path d={SIGNS[level]} /></svg>}
          {summary?.headline ?? "…"}
        </h1>
        {latest && (
          <a href={href("/activity")} title={latest.text}>
            {`${text.clock(latest.time)} ${latest.text}`}
          </a>
        )}
      </div>
      {lostSince > 0 && (
        <p role="alert">
          The dashboard has not answered since {text.clock(lostSince)}.{" "}
          {summary && "These are its last values. "}The page keeps trying to reconnect.
        </p>
      )}
    </>
  );
}

// Otherwise a view that is made from the servers' answers would pass for complete.
function SilentGroups({ store }: { store: Store }) {
  const silent = store.summary!.groups.filter(
    (group) => store.nodes.get(group.primary)?.state !== "up",
  );
  if (silent.length === 0 || store.summary!.level === "fine") return null;
  const names = silent.length > 3 ? `${silent.length} groups` : silent.map((each) => each.name);
  return (
    <p class="notice warn">
      {`No primary answers for ${[names].flat().join(", ")}, so this view may be incomplete.`}
    </p>
  );
}

function Content({ store, path, filter }: { store: Store; path: string; filter: string }) {
  const { view, rest } = findView(path);
  if (!store.summary) return <Loading />;
  return (
    <>
      <Troubles store={store} />
      {["/data", "/slots", "/latency"].includes(path) && <SilentGroups store={store} />}
      {path !== "/activity" && <Jobs jobs={store.jobs.filter((job) => job.ended === 0)} />}
      {view && <view.Show store={store} rest={rest} filter={path === "/nodes" ? filter : ""} />}
      {!view && <Empty title="There is no such view" />}
    </>
  );
}

function Page({ logOut }: { logOut: () => void }) {
  const [store, setStore] = useState(empty);
  const [filter, setFilter] = useState("");
  const [request, setRequest] = useState<Request | null>(null);
  const path = useRoute();
  const askUser = () => get<User>("/api/user");
  const user = usePoll("user", askUser, (reply) => (reply ? USER_MS : AGE_MS)).reply;
  const input = useRef<HTMLInputElement>(null);
  const help = useRef<HTMLDialogElement>(null);
  const views = offeredViews(store);
  useEffect(() => {
    const stop = listen(setStore);
    const timer = setInterval(() => setStore((last) => ({ ...last })), AGE_MS);
    return () => {
      stop();
      clearInterval(timer);
    };
  }, []);
  useKeys(views, () => input.current?.focus(), () => help.current?.showModal());
  useTab(store);
  return (
    <Session.Provider value={{ user, plan: setRequest }}>
      <header>
        <strong class="brand">
          <svg viewBox="0 0 24 24" aria-hidden="true"><path d={LOGO} /></svg>
          Banyan
        </strong>
        <nav>
          {views.map((view) => (
            <a
              key={view.path}
              href={href(view.path)}
              aria-current={view === findView(path).view ? "page" : undefined}
            >
              {view.name}
            </a>
          ))}
        </nav>
        <Search store={store} input={input} filter={filter} setFilter={setFilter} />
        <button type="button" class="link" onClick={() => help.current?.showModal()}>
          Keyboard
        </button>
        {user && (
          <div class="user">
            <span>{user.name} <span class="tag">{user.role}</span></span>
            {user.name !== NO_ACCOUNT && (
              <button type="button" class="link" onClick={logOut}>Log out</button>
            )}
          </div>
        )}
      </header>
      <main class={store.lostSince ? "stale" : ""}>
        <Headline store={store} />
        <Content store={store} path={path} filter={filter} />
      </main>
      <KeysDialog views={views} dialog={help} />
      {request && <PlanDialog request={request} close={() => setRequest(null)} />}
    </Session.Provider>
  );
}

const leave = (isOwn: boolean) => render(<LoggedOut isOwn={isOwn} />, document.body);
otherTabs.onmessage = () => leave(false);
render(<Page logOut={() => leave(true)} />, document.body);
