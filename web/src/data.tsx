// Keys and values: any key by its name, all keys as a tree of prefixes. Names of keys stand behind
// '#' in the URL, which browsers never send.
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { download, may, post } from "./api";
import { Action, Session } from "./operation";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";
import { Search } from "./search";
import { Value } from "./value";

interface Tree {
  started: number;
  is_running: boolean;
  percent: number;
  error: string;
  keys: number;
  bytes: number | null;
  prefixes: Prefix[];
  names: Bytes[];
  biggest: { name: Bytes; bytes: number }[];
}

interface Prefix {
  prefix: Bytes;
  keys: number;
  bytes: number | null;
}

const INTERVAL_MS = 2000;

function keyInUrl(): Bytes | null {
  if (location.hash.length < 2) return null;
  let name = location.hash.slice(2);
  try {
    name = decodeURIComponent(name);
  } catch {
    // A person has typed it: "100%".
  }
  return location.hash[1] === "x" ? { hex: name } : name;
}

function openKey(key: Bytes): void {
  const isText = typeof key === "string";
  location.hash = (isText ? "=" : "x") + encodeURIComponent(isText ? key : key.hex);
}

function useTree(prefix: Bytes): [Tree | null, string, () => void, (why: Error) => void] {
  const [tree, setTree] = useState<Tree | null>(null);
  const [error, setError] = useState("");
  const fail = (why: Error) => setError(why.message);
  const ask = () => void post<Tree>("/api/data/tree", { prefix }).then(setTree, fail);
  useEffect(ask, []);
  useEffect(() => {
    if (!tree?.is_running) return;
    const timer = setTimeout(ask, INTERVAL_MS);
    return () => clearTimeout(timer);
  }, [tree]);
  return [tree, error, ask, fail];
}

const andMemory = (bytes: number | null) => (bytes === null ? "" : `, ${text.bytes(bytes)}`);

function Name({ name }: { name: Bytes }) {
  return (
    <button type="button" class="link" onClick={() => openKey(name)}>
      {shownBytes(name) || "(empty name)"}
    </button>
  );
}

function Branch({ prefix }: { prefix: Bytes }) {
  const [tree, error] = useTree(prefix);
  if (error) return <p role="alert">{error}</p>;
  if (!tree) return <p class="stale">…</p>;
  const known = tree.prefixes.reduce((sum, each) => sum + each.keys, 0) + tree.names.length;
  return (
    <ul>
      {tree.prefixes.map((child) => (
        <Twig key={shownBytes(child.prefix)} {...child} />
      ))}
      {tree.names.map((name) => (
        <li key={shownBytes(name)}><Name name={name} /></li>
      ))}
      {known < tree.keys && <li class="stale">and {text.count(tree.keys - known)} more</li>}
    </ul>
  );
}

function Twig({ prefix, keys, bytes }: Prefix) {
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <details onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          {shownBytes(prefix)} <span class="stale">{text.count(keys) + andMemory(bytes)}</span>
        </summary>
        {isOpen && <Branch prefix={prefix} />}
      </details>
    </li>
  );
}

function Tree() {
  const [tree, error, ask, fail] = useTree("");
  const [memory, setMemory] = useState(0);
  const count = () => void post("/api/data/count", { memory }).then(ask, fail);
  const save = () => void download("/api/export/tree", {}, "prefixes.csv").catch(fail);
  const isCounted = tree !== null && tree.started !== 0;
  return (
    <section aria-label="Prefixes">
      <p>
        <Action role="read" label="Count the keys" run={count} disabled={tree?.is_running} />{" "}
        <label>
          <input type="checkbox" checked={memory === 1} onChange={() => setMemory(1 - memory)} />
          {" with their memory"}
        </label>
      </p>
      {isCounted && (
        <p>
          {`${text.count(tree.keys)} keys${andMemory(tree.bytes)}, ` +
            `${tree.percent < 100 ? `${tree.percent} % ` : ""}` +
            `counted since ${text.clock(tree.started)} `}
          {!tree.is_running && <button type="button" onClick={save}>Export</button>}
        </p>
      )}
      {(error || tree?.error) && <p role="alert">{error || tree?.error}</p>}
      {tree && !isCounted && (
        <p>
          All keys by prefix will stand here. Counting costs a server a tenth of a core at most.
        </p>
      )}
      {isCounted && <Branch key={tree.started} prefix="" />}
      {isCounted && tree.biggest.length > 0 && (
        <details>
          <summary>The biggest keys</summary>
          <ul>
            {tree.biggest.map(({ name, bytes }) => (
              <li key={shownBytes(name)}><Name name={name} />{text.bytes(bytes)}</li>
            ))}
          </ul>
        </details>
      )}
    </section>
  );
}

export function Data({ groups }: { groups: string[] }) {
  const { user } = useContext(Session);
  const [key, setKey] = useState(keyInUrl());
  const [group, setGroup] = useState(groups[0] ?? "");
  const [searched, search] = useState({ words: "", number: 0 });
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const onChange = () => setKey(keyInUrl());
    addEventListener("hashchange", onChange);
    return () => removeEventListener("hashchange", onChange);
  }, []);
  if (user && !may(user, "read")) return <p>Keys and values need the role read.</p>;
  const look = (event: Event) => {
    event.preventDefault();
    openKey(input.current!.value);
  };
  const find = () => search({ words: input.current!.value, number: searched.number + 1 });
  const name = key === null ? "" : shownBytes(key);
  return (
    <div class="data">
      <div>
        <form class="line" onSubmit={look}>
          <label>
            Key <input key={name} ref={input} defaultValue={name} />
          </label>
          {groups.length > 1 && (
            <select
              aria-label="Group"
              value={group}
              onChange={(event) => setGroup(event.currentTarget.value)}
            >
              {groups.map((each) => <option key={each}>{each}</option>)}
            </select>
          )}
          <button>Open</button>
          <button type="button" onClick={find}>Search</button>
        </form>
        {searched.words && <Search key={searched.number} words={searched.words} open={openKey} />}
        <Tree />
      </div>
      {key !== null && <Value key={`${group} ${JSON.stringify(key)}`} name={key} group={group} />}
    </div>
  );
}
