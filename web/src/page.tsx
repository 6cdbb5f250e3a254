// The page: the headline and the latest event above one of three views, and the keyboard.
import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { get } from "./api";
import type { User } from "./api";
import { Data } from "./data";
import { Jobs, PlanDialog, Session } from "./operation";
import type { Request } from "./operation";
import { Troubles } from "./servers";
import { Slots } from "./slots";
import { empty, listen } from "./store";
import type { Store } from "./store";
import * as text from "./text";
import { nodeLink } from "./topology";
import { Activity, Nodes, Overview } from "./views";

const VIEWS = [
  { name: "Overview", path: "/", key: "o" },
  { name: "Nodes", path: "/nodes", key: "n" },
  { name: "Slots", path: "/slots", key: "s" }, // of a cluster
  { name: "Data", path: "/data", key: "d" },
  { name: "Activity", path: "/activity", key: "a" },
];
const AGE_MS = 5000; // so often the ages on the page advance, even if nothing else changes
const KEYS = [
  ["/", "search a node"],
  ...VIEWS.map((view) => [`g ${view.key}`, view.name]),
  ["?", "these keys"],
  ["Esc", "leave the search, or these keys"],
];

function pathOf(): string {
  return location.pathname;
}

// Links of this page change the view without a request.
function useRoute(): [string, (path: string) => void] {
  const [path, setPath] = useState(pathOf());
  const go = (to: string) => {
    if (to !== pathOf()) history.pushState(null, "", to);
    setPath(to);
  };
  useEffect(() => {
    const onClick = (event: MouseEvent) => {
      const link = (event.target as Element).closest("a");
      if (!link || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      go(link.pathname);
    };
    const onBack = () => setPath(pathOf());
    addEventListener("click", onClick);
    addEventListener("popstate", onBack);
    return () => {
      removeEventListener("click", onClick);
      removeEventListener("popstate", onBack);
    };
  }, []);
  return [path, go];
}

const KEYS_OFF = "keys-off"; // in the browser's storage: speech and other tools send single keys

function useKeys(go: (path: string) => void, search: () => void, help: () => void): void {
  useEffect(() => {
    let isAfterG = false;
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || localStorage[KEYS_OFF]) return;
      // A dialog that has just closed keeps the focus until the next frame.
      const target = event.target as Element;
      const isField = target.matches("input, textarea, select");
      if (isField && !target.closest("dialog:not([open])")) return;
      const view = VIEWS.find((each) => isAfterG && each.key === event.key);
      isAfterG = event.key === "g";
      if (view) return go(view.path);
      if (event.key !== "/" && event.key !== "?") return;
      event.preventDefault();
      if (event.key === "/") search();
      else help();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}

// The address in "/nodes/ADDRESS"; a person may have typed it.
function chosenNode(path: string): string {
  const text = path.slice("/nodes/".length);
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

// Those that a key must name: with slots, it needs none.
const groupsOf = (store: Store) =>
  store.summary!.slots > 0 || store.summary!.groups.length < 2
    ? []
    : store.summary!.groups.map((group) => group.name);

function View({ store, path, filter }: { store: Store; path: string; filter: string }) {
  if (!store.summary) return <p class="stale">Waiting for the dashboard.</p>;
  if (path === "/activity")
    return (
      <>
        <Jobs jobs={store.jobs} />
        <Activity entries={store.activity} />
      </>
    );
  if (path === "/data") return <Data groups={groupsOf(store)} />;
  if (path === "/slots") return <Slots store={store} />;
  if (!path.startsWith("/nodes")) return <Overview store={store} />;
  return <Nodes store={store} filter={filter} chosen={chosenNode(path)} />;
}

function Page() {
  const [store, setStore] = useState(empty);
  const [filter, setFilter] = useState("");
  const [path, go] = useRoute();
  const [user, setUser] = useState<User | null>(null);
  const [request, setRequest] = useState<Request | null>(null);
  const input = useRef<HTMLInputElement>(null);
  const help = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    listen(setStore);
    void get<User>("/api/user").then(setUser);
    setInterval(() => setStore((last) => ({ ...last })), AGE_MS);
  }, []);
  useKeys(go, () => input.current?.focus(), () => help.current?.showModal());

  const jump = (event: Event) => {
    event.preventDefault();
    const wanted = input.current!.value;
    const found = [...store.nodes.keys()].sort().find((address) => address.includes(wanted));
    if (found) go(nodeLink(found));
    setFilter("");
    input.current?.blur();
  };
  const latest = store.activity.at(-1);
  const hasSlots = (store.summary?.slots ?? 0) > 0;
  const isCurrent = (to: string) => (to === "/" ? path === "/" : path.startsWith(to));
  return (
    <Session.Provider value={{ user, plan: setRequest }}>
      <header>
        <strong>Banyan</strong>
        <nav>
          {VIEWS.filter((view) => view.path !== "/slots" || hasSlots).map((view) => (
            <a
              key={view.path}
              href={view.path}
              aria-current={isCurrent(view.path) ? "page" : undefined}
            >
              {view.name}
            </a>
          ))}
        </nav>
        <form role="search" onSubmit={jump}>
          <input
            ref={input}
            type="search"
            aria-label="Search a node"
            placeholder="Search: /"
            value={filter}
            onInput={(event) => {
              setFilter(event.currentTarget.value);
              if (!path.startsWith("/nodes")) go("/nodes");
            }}
            onKeyDown={(event) => event.key === "Escape" && event.currentTarget.blur()}
          />
        </form>
        <button type="button" class="link" onClick={() => help.current?.showModal()}>
          Keyboard
        </button>
        {user && <span class="user" title={`role: ${user.role}`}>{user.name}</span>}
      </header>
      <main class={store.lostSince ? "stale" : ""}>
        <div class="headline">
          <h1 class={store.summary?.level}>{store.summary?.headline ?? "…"}</h1>
          {latest && <a href="/activity">{`${text.clock(latest.time)} ${latest.text}`}</a>}
        </div>
        {store.lostSince > 0 && (
          <p role="alert">
            The dashboard has not answered since {text.clock(store.lostSince)}; these are its last
            values.
          </p>
        )}
        {store.summary && <Troubles store={store} />}
        {path !== "/activity" && <Jobs jobs={store.jobs.filter((job) => job.ended === 0)} />}
        <View store={store} path={path} filter={filter} />
      </main>
      <dialog ref={help} aria-label="Keys">
        <dl>
          {KEYS.map(([key, meaning]) => (
            <div key={key}>
              <dt><kbd>{key}</kbd></dt>
              <dd>{meaning}</dd>
            </div>
          ))}
        </dl>
        <label>
          <input
            type="checkbox"
            defaultChecked={!localStorage[KEYS_OFF]}
            onChange={(event) => {
              if (event.currentTarget.checked) localStorage.removeItem(KEYS_OFF);
              else localStorage[KEYS_OFF] = "1";
            }}
          />{" "}
          These keys work
        </label>
        <form method="dialog"><button>Close</button></form>
      </dialog>
      {request && <PlanDialog request={request} close={() => setRequest(null)} />}
    </Session.Provider>
  );
}

render(<Page />, document.body);
