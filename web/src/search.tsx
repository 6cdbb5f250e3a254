// Keys whose names match a pattern, as they are found.
import { useContext, useEffect, useState } from "preact/hooks";
import { download, post, Refusal } from "./api";
import { Browser, KeyRows, KeyTable, keysText } from "./key_list";
import { Empty } from "./parts";
import type { Bytes } from "./text";

interface Found {
  is_running: boolean;
  percent: number;
  error: string;
  names: Bytes[];
}

const INTERVAL_MS = 500;

// Words without a wildcard are searched as a part of the name.
const patternOf = (words: string) => (/[*?[\\]/.test(words) ? words : `*${words}*`);

export function Search({ words, close }: { words: string; close: () => void }) {
  const { db } = useContext(Browser);
  const pattern = patternOf(words);
  const [search, setSearch] = useState(0);
  const [found, setFound] = useState<Found | null>(null);
  const [error, fail] = useState<Error | null>(null);
  const look = () =>
    post<Found>("/api/data/found", { search }).then((reply) => {
      setFound(reply);
      fail(null);
    }, fail);
  const stop = () => void post("/api/data/stop", { search }).then(look, fail);
  useEffect(() => {
    post<{ search: number }>("/api/data/search", { db, pattern }).then(
      (begun) => setSearch(begun.search),
      fail,
    );
  }, []);
  useEffect(() => {
    const isForgotten = error instanceof Refusal && error.reply !== null;
    if (search === 0 || isForgotten || found?.is_running === false) return;
    const timer = setTimeout(look, found || error ? INTERVAL_MS : 0);
    return () => clearTimeout(timer);
  }, [search, found, error]);
  useEffect(() => (search === 0 ? undefined : stop), [search]); // when it leaves the page
  const save = () => void download("/api/export/found", { search }, "keys.csv").catch(fail);
  const names = found?.names ?? [];
  const share = found && found.percent < 100 ? `, ${found.percent} % searched` : "";
  const isOver = found?.is_running === false;
  return (
    <section class="panel" aria-label="Found">
      <header>
        <h2>Search</h2>
        <span class="hint" role="status">
          {`${keysText(names.length)} like ${pattern}${share}`}
        </span>
        <div class="toolbar push">
          {found?.is_running && <button type="button" onClick={stop}>Stop</button>}
          {isOver && names.length > 0 && <button type="button" onClick={save}>Export</button>}
          <button type="button" onClick={close}>Show all keys</button>
        </div>
      </header>
      {(error || found?.error) && <p role="alert">{error?.message || found?.error}</p>}
      {names.length > 0 && <KeyTable kind="Type"><KeyRows names={names} /></KeyTable>}
      {names.length === 0 && !error && (
        <Empty title={isOver ? "No key was found" : "Searching"}>
          Enter a part of a name, or a pattern such as <code>session:*</code>.
        </Empty>
      )}
    </section>
  );
}
