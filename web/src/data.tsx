// The data browser: the keys of one database on the left, and the chosen key on the right. The
// database and the key follow '#' in the URL, which browsers never send, as in "#3=user%3A1".
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { download, may, post } from "./api";
import { DeletionDialog, DeletionProgress, useDeletion } from "./deletion";
import { Browser, KeyRows, KeyTable, exactly, idOf, keysText } from "./key_list";
import { KeyTree } from "./key_tree";
import type { Order, Tree } from "./key_tree";
import { Action, Locked, Session } from "./operation";
import { Empty, Loading } from "./parts";
import { href, query } from "./route";
import { Search } from "./search";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";
import { Value } from "./value";

const COUNTING_INTERVAL_MS = 500;
const IDLE_INTERVAL_MS = 5000;
// Counting this many keys takes about a second, so it starts without being asked for.
const SMALL_DATABASE_KEYS = 10_000;

interface Place {
  db?: number; // absent: the database that the dashboard uses by default
  key: Bytes | null;
}

function placeInUrl(): Place {
  const [, digits, form, encoded] = /^#?(\d*)([=x]?)(.*)$/s.exec(location.hash)!;
  let name = encoded;
  try {
    name = decodeURIComponent(encoded);
  } catch {
    // A person has typed it: "100%".
  }
  const key = form === "" ? null : form === "x" ? { hex: name } : name;
  return { db: digits ? Number(digits) : undefined, key };
}

function hashOf({ db, key }: Place): string {
  const name =
    key === null ? "" : typeof key === "string" ? `=${encodeURIComponent(key)}` : `x${key.hex}`;
  return `${db ?? ""}${name}`;
}

function goTo(place: Place): void {
  location.hash = hashOf(place);
}

// The address of a key, for other views. `group` is empty unless one must be named to find the key.
export const keyLink = (place: Place, group = "") =>
  href(`/data${group && `?group=${encodeURIComponent(group)}`}#${hashOf(place)}`);

const keysIn = (tree: Tree) => tree.databases.find((each) => each.db === tree.db)?.keys ?? 0;

// Follows the count of a database, which all users share.
function useCount(db: number | undefined, order: Order) {
  const [tree, setTree] = useState<Tree | null>(null);
  const [error, fail] = useState<Error | null>(null);
  const [weighs, setWeighs] = useState(true);
  const latest = useRef(0); // replies to earlier requests are outdated
  const ask = () => {
    const request = ++latest.current;
    return post<Tree>("/api/data/tree", { db, order }).then((reply) => {
      if (request !== latest.current) return;
      setTree(reply);
      fail(null);
    }, fail);
  };
  const start = () => void post("/api/data/count", { db, memory: Number(weighs) }).then(ask, fail);
  const isSmall = tree !== null && keysIn(tree) <= SMALL_DATABASE_KEYS;
  const isDue = isSmall && tree.started === 0 && keysIn(tree) > 0;
  useEffect(() => void ask(), [order]);
  useEffect(() => void (isDue && start()), [isDue]);
  useEffect(() => {
    const isChanging = tree?.is_running || tree?.databases.length === 0;
    const timer = setTimeout(ask, isChanging && !error ? COUNTING_INTERVAL_MS : IDLE_INTERVAL_MS);
    return () => clearTimeout(timer);
  }, [tree, error, order]);
  return { tree, error, fail, start, isSmall, weighs, toggleWeighs: () => setWeighs(!weighs) };
}

type Count = ReturnType<typeof useCount>;

function OtherDatabases({ tree }: { tree: Tree }) {
  const others = tree.databases.filter((each) => each.db !== tree.db && each.keys > 0);
  if (others.length === 0) return null;
  return (
    <p class="hint">
      Other databases have keys:
      {others.slice(0, 6).map(({ db, keys }) => (
        <button key={db} type="button" class="link" onClick={() => goTo({ db, key: null })}>
          {`${keysText(keys)} in database ${db}`}
        </button>
      ))}
    </p>
  );
}

function NoKeys({ tree }: { tree: Tree }) {
  if (tree.is_running) return <Empty title="Counting the keys" />;
  if (keysIn(tree) === 0)
    return (
      <Empty title={`Database ${tree.db} is empty`}>
        To create a key, enter its name above and choose Open.
      </Empty>
    );
  return (
    <Empty title={`${keysText(keysIn(tree))}, not counted yet`}>
      Count the keys to see them by prefix. That takes at most a tenth of a core on each server.
      You can open and search keys without a count.
    </Empty>
  );
}

interface KeysProps {
  count: Count;
  tree: Tree;
  order: Order;
  setOrder: (order: Order) => void;
  suggestPrefix: (prefix: string) => void;
}

function Keys({ count, tree, order, setOrder, suggestPrefix }: KeysProps) {
  const [opened, setOpened] = useState(new Set<string>());
  const toggle = (prefix: Bytes) => {
    const next = new Set(opened);
    if (!next.delete(idOf(prefix))) next.add(idOf(prefix));
    suggestPrefix(next.has(idOf(prefix)) && typeof prefix === "string" ? prefix : "");
    setOpened(next);
  };
  const save = () =>
    void download("/api/export/tree", { db: tree.db }, "prefixes.csv").catch(count.fail);
  const progress =
    tree.is_running ? `${tree.percent} % counted` : `as of ${text.clock(tree.started)}`;
  return (
    <section class="panel" aria-label="Prefixes">
      <header>
        <h2>Keys</h2>
        {tree.started !== 0 && <span class="hint">{`${keysText(tree.keys)}, ${progress}`}</span>}
        <div class="segments push" role="group" aria-label="Sort by">
          {(["name", "size"] as const).map((each) => (
            <button type="button" aria-pressed={order === each} onClick={() => setOrder(each)}>
              {each === "name" ? "By name" : "By size"}
            </button>
          ))}
        </div>
      </header>
      {tree.error && <p role="alert">{tree.error}</p>}
      {tree.keys === 0 && <NoKeys tree={tree} />}
      {tree.keys > 0 && <KeyTree root={tree} order={order} opened={opened} toggle={toggle} />}
      <footer>
        <Action role="read" label="Count the keys" run={count.start} disabled={tree.is_running} />
        <label>
          <input type="checkbox" checked={count.weighs} onChange={count.toggleWeighs} />
          with their memory
        </label>
        {tree.keys > 0 && !tree.is_running && (
          <button type="button" class="push" onClick={save}>Export</button>
        )}
      </footer>
    </section>
  );
}

function Largest({ tree }: { tree: Tree }) {
  if (tree.biggest.length === 0)
    return (
      <section class="panel" aria-label="Largest keys">
        <Empty title="No key is open">
          Choose a key, or enter its name above. After a count with memory, the largest keys are
          listed here.
        </Empty>
      </section>
    );
  return (
    <section class="panel" aria-label="Largest keys">
      <header>
        <h2>Largest keys</h2>
        <span class="hint">{`All counted keys take ${text.bytes(tree.bytes)}.`}</span>
      </header>
      <KeyTable kind="Type"><KeyRows names={tree.biggest.map((key) => key.name)} /></KeyTable>
    </section>
  );
}

function DatabaseChooser({ tree }: { tree: Tree }) {
  const keys = new Map([[0, 0], [tree.db, 0]]);
  for (const each of tree.databases) keys.set(each.db, each.keys);
  return (
    <select
      aria-label="Database"
      value={tree.db}
      onChange={(event) => goTo({ db: Number(event.currentTarget.value), key: null })}
    >
      {[...keys].sort((a, b) => a[0] - b[0]).map(([db, count]) => (
        <option key={db} value={db}>{`Database ${db} (${exactly(count)})`}</option>
      ))}
    </select>
  );
}

// Open reads the key again even if it is the one that is shown.
function KeyForm(props: { shown: Bytes | null; search: (words: string) => void }) {
  const { open } = useContext(Browser);
  const input = useRef<HTMLInputElement>(null);
  const name = props.shown === null ? "" : shownBytes(props.shown);
  const submit = (event: Event) => {
    event.preventDefault();
    const typed = input.current!.value;
    open(props.shown !== null && typed === name ? props.shown : typed);
  };
  return (
    <form class="toolbar" onSubmit={submit}>
      <input
        key={name}
        ref={input}
        defaultValue={name}
        aria-label="Key"
        placeholder="A key's name, a part of it, or a pattern"
        spellcheck={false}
      />
      <button class="start">Open</button>
      <button type="button" onClick={() => props.search(input.current!.value)}>Search</button>
    </form>
  );
}

function Database({ place, groups }: { place: Place; groups: string[] }) {
  const [order, setOrder] = useState<Order>("name");
  const [chosenGroup, setGroup] = useState(query("group"));
  const group = groups.includes(chosenGroup) ? chosenGroup : (groups[0] ?? "");
  const [searched, setSearched] = useState({ words: "", number: 0 });
  const [changes, setChanges] = useState(0);
  const [reads, setReads] = useState(0);
  const [prefix, setPrefix] = useState("");
  const [isDeleting, setDeleting] = useState(false);
  const count = useCount(place.db, order);
  const onChange = (areNamesChanged: boolean) => {
    setChanges((before) => before + 1);
    if (areNamesChanged && count.isSmall) count.start();
  };
  const deletion = useDeletion(() => onChange(true));
  const { tree } = count;
  const failure = count.error && <p role="alert">{count.error.message}</p>;
  if (!tree) return failure || <Loading />;
  const open = (key: Bytes, home?: string) => {
    if (home && groups.includes(home)) setGroup(home);
    if (idOf(key) === idOf(place.key)) setReads(reads + 1);
    goTo({ ...place, key });
  };
  const search = (words: string) => setSearched({ words, number: searched.number + 1 });
  const browsing = { db: tree.db, chosen: place.key, total: tree.bytes, open };
  return (
    <Browser.Provider value={{ ...browsing, changes: changes + tree.started }}>
      <div class="toolbar data-bar">
        <DatabaseChooser tree={tree} />
        {groups.length > 1 && (
          <select
            aria-label="Group"
            value={group}
            onChange={(event) => setGroup(event.currentTarget.value)}
          >
            {groups.map((each) => <option key={each}>{each}</option>)}
          </select>
        )}
        <KeyForm shown={place.key} search={search} />
        <OtherDatabases tree={tree} />
        <span class="push">
          <Action role="edit" label="Delete by prefix" run={() => setDeleting(true)} />
        </span>
      </div>
      {failure}
      {deletion.status && !isDeleting && (
        <div class="notice active toolbar">
          <DeletionProgress status={deletion.status} />
          <button type="button" class="push" onClick={() => setDeleting(true)}>Details</button>
        </div>
      )}
      <div class="data">
        {searched.words ?
          <Search key={searched.number} words={searched.words} close={() => search("")} />
        : <Keys {...{ count, tree, order, setOrder }} suggestPrefix={setPrefix} />}
        {place.key === null ?
          <Largest tree={tree} />
        : <Value
            key={`${group} ${idOf(place.key)}`}
            home={{ key: place.key, db: tree.db, group: group || undefined }}
            reads={reads}
            onChange={onChange}
            close={() => goTo({ ...place, key: null })}
          />
        }
      </div>
      {isDeleting && (
        <DeletionDialog control={deletion} prefix={prefix} close={() => setDeleting(false)} />
      )}
    </Browser.Provider>
  );
}

export function Data({ groups }: { groups: string[] }) {
  const { user } = useContext(Session);
  const [place, setPlace] = useState(placeInUrl());
  useEffect(() => {
    const onChange = () => setPlace(placeInUrl());
    addEventListener("hashchange", onChange);
    return () => removeEventListener("hashchange", onChange);
  }, []);
  if (!user) return <Loading />;
  if (may(user, "read")) return <Database key={place.db ?? ""} place={place} groups={groups} />;
  return <section class="panel"><Locked what="Seeing keys and values" role="read" /></section>;
}
