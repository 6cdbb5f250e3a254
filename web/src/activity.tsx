// The view Activity: operations, what has happened to the nodes, and what users have deleted.
import { useState } from "preact/hooks";
import { get } from "./api";
import { restoreLink, useHasBackups } from "./backups";
import { HistoryFailure, Tiles, useHistory } from "./charts";
import type { Measure } from "./charts";
import { Jobs } from "./operation";
import { Empty, Linked, Panel, Table } from "./parts";
import type { Column } from "./parts";
import { usePoll } from "./poll";
import { RangePicker } from "./range";
import type { Entry, Store } from "./store";
import * as text from "./text";

const PATTERNS_MS = 600_000;
const MEASURES: Measure[] = [
  "unserved_percent", "errors_per_s", "requests_per_s", "p99_us", "lag_ms",
];

// Returns what shows an event, with the keys that a user has changed and the way to get them back.
function useEventCell(store: Store) {
  const last = store.activity.findLast((entry) => entry.restore_time);
  const hasBackups = useHasBackups(last !== undefined);
  const ask = () => get<Entry[]>("/api/activity");
  const told = usePoll(last ? `${last.number}` : "", ask, (all) => (all ? PATTERNS_MS : 5000));
  const patterns = new Map(told.reply?.map((entry) => [entry.number, entry.pattern]));
  return (entry: Entry) => {
    const pattern = patterns.get(entry.number);
    return (
      <>
        <Linked words={entry.text} store={store} /> {pattern && <code>{pattern}</code>}
        {hasBackups && told.reply && entry.restore_time && (
          <div>
            <a href={restoreLink(entry.restore_time, pattern)}>Restore the moment before</a>
          </div>
        )}
      </>
    );
  };
}

function Events({ store }: { store: Store }) {
  const [filter, setFilter] = useState("");
  const eventCell = useEventCell(store);
  const columns: Column<Entry>[] = [
    { name: "Time", cell: (entry) => <time>{text.clock(entry.time)}</time> },
    { name: "Event", class: "wrap fill", cell: eventCell },
    { name: "Age", class: "number stale", cell: (entry) => text.length(entry.time) },
  ];
  const entries = store.activity
    .filter((entry) => entry.text.toLowerCase().includes(filter.toLowerCase()))
    .reverse();
  if (store.activity.length === 0)
    return (
      <Panel title="Events">
        <Empty title="Nothing has happened to the nodes">
          Outages, new primaries, nodes that stop answering or return, and keys that users delete
          are listed here and marked in the charts.
        </Empty>
      </Panel>
    );
  const field = (
    <input
      type="search"
      aria-label="Filter the events"
      placeholder="Filter by address or text"
      value={filter}
      onInput={(event) => setFilter(event.currentTarget.value)}
    />
  );
  return (
    <Panel title="Events" hint="newest first" tools={field}>
      {entries.length > 0 ? (
        <Table columns={columns} rows={entries} keyOf={(entry) => entry.number} />
      ) : (
        <Empty title="No event matches the filter" />
      )}
    </Panel>
  );
}

export function Activity({ store }: { store: Store }) {
  const history = useHistory(store);
  return (
    <>
      <div class="toolbar">
        <span class="hint">Dashed lines mark the events. Point at one to read it.</span>
        <RangePicker history={history} />
      </div>
      <HistoryFailure history={history} />
      <Tiles history={history} measures={MEASURES} />
      <div class="pairs activity">
        <Events store={store} />
        <Panel title="Operations">
          <Jobs jobs={store.jobs} />
          {store.jobs.length === 0 && (
            <Empty title="No operation has been started">
              Promotions, slot moves and other changes that you start from this page are listed
              here with their progress.
            </Empty>
          )}
        </Panel>
      </div>
    </>
  );
}
