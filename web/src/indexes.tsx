// The search indexes of one database, and a query on the chosen one.
import { useContext, useEffect, useState } from "preact/hooks";
import { may, post } from "./api";
import { keyLink } from "./data";
import { exactly, idOf, keysText } from "./key_list";
import { Locked, Session } from "./operation";
import { Empty, Failure, Loading, Panel, Table } from "./parts";
import type { Column } from "./parts";
import { usePoll } from "./poll";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

const INDEXING_INTERVAL_MS = 1000;
const IDLE_INTERVAL_MS = 5000;
const SHOWN_FIELDS_MAX = 6;

interface Details {
  aliases: Bytes[];
  key_type: string;
  prefixes: Bytes[];
  fields: { name: Bytes; path: Bytes; type: string }[];
  documents: number | null;
  bytes: number | null;
  is_indexing: boolean;
  percent: number;
  failures: number | null;
  last_error: string;
  last_error_key: Bytes;
}

type Index = { name: Bytes } & (Details | { error: string });

interface Paged {
  total: number;
  page_size: number;
  unheard: string[]; // servers or groups that have never answered, and may hold more
}

interface Listing extends Paged {
  db: number;
  indexes: Index[];
}

interface Hits extends Paged {
  keys: Bytes[];
  values: ({ value: Bytes; is_cut: boolean } | null)[][]; // by key, and then by field
  fields: Bytes[];
  homes: string[]; // the group of each key, if one must be named to open it
}

// What the user has chosen. The browser's history keeps it, so that Back returns from a key to the
// same hits.
interface Choice {
  db?: number; // absent: the database that the dashboard uses by default
  group?: string; // absent: all groups
  listOffset?: number;
  index?: Bytes;
  query?: string;
  offset?: number;
}

function Pager(props: { of: Paged; offset: number; turn: (offset: number) => void }) {
  const { of: { total, page_size }, offset, turn } = props;
  if (offset === 0 && total <= page_size) return null;
  const end = Math.min(total, offset + page_size);
  return (
    <footer>
      <button type="button" disabled={offset === 0} onClick={() => turn(offset - page_size)}>
        Previous
      </button>
      <button type="button" disabled={end === total} onClick={() => turn(end)}>Next</button>
      {offset < end && <span>{`${exactly(offset + 1)}–${exactly(end)} of ${exactly(total)}`}</span>}
    </footer>
  );
}

function Unheard({ of: { unheard } }: { of: Paged }) {
  if (unheard.length === 0) return null;
  return (
    <p class="notice warn">
      {`This may be incomplete, because there has been no answer from ${unheard.join(", ")}.`}
    </p>
  );
}

function Failures({ index }: { index: Details }) {
  if (!index.failures) return <>{text.count(index.failures)}</>;
  return (
    <>
      <span class="tag warn">{exactly(index.failures)}</span>
      {index.last_error && ` Last at ${shownBytes(index.last_error_key)}: ${index.last_error}`}
    </>
  );
}

function fieldText({ name, path, type }: Details["fields"][number]): string {
  const source = idOf(path) === idOf(name) ? "" : `${shownBytes(path)} AS `;
  return `${source}${shownBytes(name)} ${type}`;
}

const prefixesText = ({ prefixes }: Details) =>
  prefixes.length === 0 || prefixes.includes("") ? "all keys" : prefixes.map(shownBytes).join(", ");

function detail(name: string, style: string, show: (index: Details) => string): Column<Index> {
  return { name, class: style, cell: (index) => ("error" in index ? "–" : show(index)) };
}

const DETAILS: Column<Index>[] = [
  detail("Aliases", "wrap", (index) => index.aliases.map(shownBytes).join(", ")),
  detail("Key type", "", (index) => index.key_type),
  detail("Prefixes", "wrap", prefixesText),
  detail("Fields", "wrap", (index) => index.fields.map(fieldText).join(", ")),
  detail("Documents", "number", ({ documents }) => (documents === null ? "–" : exactly(documents))),
  detail("Memory", "number", (index) => text.bytes(index.bytes)),
  detail("Indexed", "number", (index) => text.percent(index.is_indexing ? index.percent : 100)),
  {
    name: "Failures",
    class: "wrap",
    cell: (index) => ("error" in index ? index.error : <Failures index={index} />),
  },
];

const shownFields = (index: Index) =>
  ("fields" in index ? index.fields : [])
    .filter((field) => field.type !== "VECTOR")
    .slice(0, SHOWN_FIELDS_MAX)
    .map((field) => field.name);

const valueColumns = ({ fields, values }: Hits): Column<number>[] =>
  fields.map((name, field) => ({
    name: shownBytes(name),
    class: "wrap",
    cell: (at) => {
      const held = values[at][field];
      return held ? `${shownBytes(held.value)}${held.is_cut ? "…" : ""}` : "–";
    },
  }));

async function findHits(choice: Choice, fields: Bytes[], db: number, hasGroups: boolean) {
  const { group, index, query, offset } = choice;
  const asked = { db, group, index, query, offset, fields };
  const hits: Hits = { ...(await post<Hits>("/api/indexes/query", asked)), fields };
  const { keys } = hits;
  if (group || !hasGroups) return { ...hits, homes: keys.map(() => group ?? "") };
  const found = await post<{ keys: { group: string }[] }>("/api/data/describe", { db, keys });
  return { ...hits, homes: found.keys.map((key) => key.group) };
}

interface QueryProps {
  choice: Choice;
  choose: (choice: Choice) => void;
  index: Index;
  db: number;
  hasGroups: boolean;
}

function Query({ choice, choose, index, db, hasGroups }: QueryProps) {
  const [typed, setTyped] = useState(choice.query ?? "");
  const [outcome, setOutcome] = useState<{ hits?: Hits; error?: string; offset?: number }>({});
  const [runs, setRuns] = useState(0);
  useEffect(() => {
    if (choice.query === undefined) return;
    let isWanted = true;
    findHits(choice, shownFields(index), db, hasGroups).then(
      (hits) => isWanted && setOutcome({ hits, offset: choice.offset }),
      (why: Error) => isWanted && setOutcome({ error: why.message }),
    );
    return () => void (isWanted = false);
  }, [choice.query, choice.offset, runs]);
  const submit = (event: Event) => {
    event.preventDefault();
    choose({ ...choice, query: typed.trim() || "*", offset: 0 });
    setOutcome({});
    setRuns(runs + 1);
  };
  const { hits, error, offset = 0 } = outcome;
  const link = (at: number) => (
    <a class="mono" href={keyLink({ db, key: hits!.keys[at] }, hits!.homes[at])}>
      {shownBytes(hits!.keys[at]) || "(empty name)"}
    </a>
  );
  return (
    <Panel title={`Query ${shownBytes(index.name)}`} hint={hits && `${keysText(hits.total)} found`}>
      <form class="toolbar index-query" onSubmit={submit}>
        <input
          aria-label="Query"
          placeholder="dog @year:[1900 2000], or * for all"
          spellcheck={false}
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <button class="start">Search</button>
      </form>
      {"is_indexing" in index && index.is_indexing && (
        <p class="notice warn">The index is still being built, so a query may miss keys.</p>
      )}
      {hits && <Unheard of={hits} />}
      {error && <p role="alert">{error}</p>}
      {choice.query !== undefined && !hits && !error && <Loading />}
      {hits && hits.keys.length > 0 && (
        <Table
          columns={[{ name: "Key", cell: link }, ...valueColumns(hits)]}
          rows={[...hits.keys.keys()]}
        />
      )}
      {hits && <Pager of={hits} offset={offset} turn={(to) => choose({ ...choice, offset: to })} />}
    </Panel>
  );
}

interface ScopeProps {
  db?: number;
  group?: string;
  groups: string[];
  choose: (choice: Choice) => void;
}

function Scope({ db, group, groups, choose }: ScopeProps) {
  const chooseDatabase = (input: HTMLInputElement) =>
    input.value !== "" && input.validity.valid && choose({ group, db: input.valueAsNumber });
  return (
    <div class="toolbar index-scope">
      <label>
        Database{" "}
        <input
          type="number"
          min={0}
          defaultValue={`${db ?? ""}`}
          onChange={(event) => chooseDatabase(event.currentTarget)}
        />
      </label>
      {(groups.length > 0 || group) && (
        <select
          aria-label="Group"
          value={group ?? ""}
          onChange={(event) => choose({ db, group: event.currentTarget.value || undefined })}
        >
          <option value="">All groups</option>
          {groups.map((each) => <option key={each}>{each}</option>)}
        </select>
      )}
      {groups.length > 0 && !group && (
        <span class="hint">A key that several groups hold counts once for each.</span>
      )}
    </div>
  );
}

function IndexList({ groups }: { groups: string[] }) {
  const [choice, setChoice] = useState<Choice>(history.state ?? {});
  const choose = (next: Choice) => {
    history.replaceState(next, "");
    setChoice(next);
  };
  const { db, group, listOffset: offset = 0 } = choice;
  const polled = usePoll(
    JSON.stringify([db, group, offset]),
    () => post<Listing>("/api/indexes", { db, group, offset }),
    (reply) =>
      reply?.indexes.some((each) => "is_indexing" in each && each.is_indexing) ?
        INDEXING_INTERVAL_MS
      : IDLE_INTERVAL_MS,
  );
  const listing = polled.reply;
  const place = { db, group, listOffset: offset };
  const chosen = listing?.indexes.find((each) => idOf(each.name) === idOf(choice.index ?? null));
  const name = (index: Index) => (
    <button
      type="button"
      class="link mono"
      aria-current={index === chosen}
      onClick={() => index !== chosen && choose({ ...place, index: index.name })}
    >
      {shownBytes(index.name) || "(empty name)"}
    </button>
  );
  const turn = (listOffset: number) => choose({ db, group, listOffset });
  return (
    <>
      <Scope db={db ?? listing?.db} {...{ group, groups, choose }} />
      <Failure what="The indexes" polled={polled} />
      {!listing && !polled.error && <Loading />}
      {listing && (
        <Panel title="Indexes" hint={listing.total > 0 ? "Choose an index to query it." : ""}>
          <Unheard of={listing} />
          {listing.total === 0 ?
            <Empty title={`Database ${listing.db} has no indexes`}>FT.CREATE defines one.</Empty>
          : <Table
              columns={[{ name: "Name", cell: name }, ...DETAILS]}
              rows={listing.indexes}
              keyOf={(index) => idOf(index.name)}
              classOf={(index) => (index === chosen ? "chosen" : "")}
            />
          }
          <Pager of={listing} offset={offset} turn={turn} />
        </Panel>
      )}
      {listing && chosen && (
        <Query
          key={idOf(chosen.name)}
          {...{ choice, choose, index: chosen, db: listing.db, hasGroups: groups.length > 0 }}
        />
      )}
    </>
  );
}

export function Indexes({ groups }: { groups: string[] }) {
  const { user } = useContext(Session);
  if (!user) return <Loading />;
  if (may(user, "read")) return <IndexList groups={groups} />;
  return <section class="panel"><Locked what="Seeing and querying indexes" role="read" /></section>;
}
