// Keys whose names match a pattern, as they are found.
import { useEffect, useState } from "preact/hooks";
import { download, post, Refusal } from "./api";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

interface Found {
  is_running: boolean;
  percent: number;
  error: string;
  names: Bytes[];
}

const INTERVAL_MS = 500;

// Without a sign of a pattern, a part of the name will do.
const patternOf = (words: string) => (/[*?[\\]/.test(words) ? words : `*${words}*`);

export function Search({ words, open }: { words: string; open: (key: Bytes) => void }) {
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
    post<{ search: number }>("/api/data/search", { pattern }).then(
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
  const keys = names.length === 1 ? "key" : "keys";
  return (
    <section aria-label="Found">
      <p role="status">
        {`${text.count(names.length)} ${keys} like ${pattern}${share}`}{" "}
        {found?.is_running && <button type="button" onClick={stop}>Stop</button>}
        {found?.is_running === false && <button type="button" onClick={save}>Export</button>}
      </p>
      {(error || found?.error) && <p role="alert">{error?.message || found?.error}</p>}
      <ul>
        {names.map((name) => (
          <li key={shownBytes(name)}>
            <button type="button" class="link" onClick={() => open(name)}>
              {shownBytes(name) || "(empty name)"}
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}
