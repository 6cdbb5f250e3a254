// The slots of a cluster, or of groups behind proxies: their owners, their cost, and moving them.
// A tidy cluster looks like a staircase; a piece of a bar is a slot, the heaviest first.
import { useContext, useEffect, useState } from "preact/hooks";
import { get, post } from "./api";
import { Action, Session } from "./operation";
import { Field, hasMap } from "./servers";
import type { Group, Store } from "./store";
import * as text from "./text";

const INTERVAL_MS = 10_000;
const PIECES_MAX = 100; // in the longest bar; smaller slots are the rest of theirs

interface Load {
  metrics: string[];
  slots: number[][]; // slot, then a figure for each metric
  errors: string[];
}

const NAMES: Record<string, string> = {
  "key-count": "Keys",
  "memory-bytes": "Memory",
  "cpu-usec": "CPU",
};
const nameOf = (metric: string) => NAMES[metric] ?? metric;
const shown = (metric: string, value: number) =>
  metric.includes("bytes") ? text.bytes(value) : text.count(value);

function useLoad(): [Load | null, string] {
  const [load, setLoad] = useState<Load | null>(null);
  const [error, setError] = useState("");
  useEffect(() => {
    const ask = () => {
      if (document.hidden) return;
      get<Load>("/api/slots").then(setLoad, (why: Error) => setError(why.message));
    };
    ask();
    const timer = setInterval(ask, INTERVAL_MS);
    return () => clearInterval(timer);
  }, []);
  return [load, load?.errors[0] ?? error];
}

function Owned({ group, slots }: { group: Group; slots: number }) {
  return (
    <svg class="strip" viewBox={`0 0 ${slots} 1`} preserveAspectRatio="none" aria-hidden="true">
      {group.slots.map(([from, to]) => (
        <rect key={from} x={from} width={Math.max(to - from + 1, slots / 200)} height="1" />
      ))}
    </svg>
  );
}

function Bar({ costs, most }: { costs: number[]; most: number }) {
  const total = costs.reduce((sum, cost) => sum + cost, 0);
  let x = 0;
  const ends = costs.filter((cost) => cost * PIECES_MAX > most).map((cost) => (x += cost));
  return (
    <svg class="strip" viewBox={`0 0 ${most || 1} 1`} preserveAspectRatio="none" aria-hidden="true">
      <rect width={total} height="1" />
      {ends.map((end) => <path key={end} d={`M${end} 0v1`} />)}
    </svg>
  );
}

interface MoveProps {
  store: Store;
  slots: string;
  choose: (slots: string) => void;
}

function Move({ store, slots, choose }: MoveProps) {
  const { plan } = useContext(Session);
  const groups = store.summary!.groups.filter((group) => group.primary);
  const [to, setTo] = useState("");
  const target = to || groups[0]?.primary || "";
  return (
    <form class="line" aria-label="Move slots" onSubmit={(event) => event.preventDefault()}>
      <label>
        Slots{" "}
        <input
          value={slots}
          placeholder="0-99, 200"
          onInput={(event) => choose(event.currentTarget.value)}
        />
      </label>
      <label>
        to{" "}
        <select value={target} onChange={(event) => setTo(event.currentTarget.value)}>
          {groups.map((group) => (
            <option key={group.primary} value={group.primary}>
              {[...new Set([group.name, group.primary])].join(", ")}
            </option>
          ))}
        </select>
      </label>
      <Action
        role="operate"
        label="Move"
        disabled={slots.trim() === ""}
        run={() => plan({ path: "/api/slots/move", fields: { slots, to: target } })}
      />
      <Action
        role="operate"
        label="Balance"
        run={() => plan({ path: "/api/slots/balance", fields: {} })}
      />
    </form>
  );
}

export function Slots({ store }: { store: Store }) {
  const [load, error] = useLoad();
  const [metric, setMetric] = useState(0);
  const [chosen, choose] = useState("");
  const all = store.summary!.slots;
  const groups = store.summary!.groups;
  const [refusal, setRefusal] = useState("");
  const remove = (group: string) => {
    setRefusal("");
    post("/api/groups/remove", { group }).catch((why: Error) => setRefusal(why.message));
  };
  const name = load?.metrics[metric] ?? "key-count";
  const costOf = new Map(load?.slots.map((slot) => [slot[0]!, slot[metric + 1] ?? 0]));
  const rows = groups.map((group) => {
    const costs: [number, number][] = [];
    let count = 0;
    for (const [from, to] of group.slots)
      for (let slot = from; slot <= to; ++slot, ++count)
        if (costOf.get(slot)) costs.push([slot, costOf.get(slot)!]);
    costs.sort((a, b) => b[1] - a[1]);
    return { group, count, costs, total: costs.reduce((sum, cost) => sum + cost[1], 0) };
  });
  const most = Math.max(...rows.map((row) => row.total));
  return (
    <>
      <Move store={store} slots={chosen} choose={choose} />
      {error && <p role="status">What slots cost is not known: {error}</p>}
      {load && load.metrics.length > 1 && (
        <label>
          Cost{" "}
          <select onChange={(event) => setMetric(event.currentTarget.selectedIndex)}>
            {load.metrics.map((each) => <option key={each}>{nameOf(each)}</option>)}
          </select>
        </label>
      )}
      <div class="scroll" tabIndex={0}>
        <table class="slots">
          <thead>
            <tr>
              <th scope="col">Group</th>
              <th scope="col" class="number">Slots</th>
              <th scope="col">0 to {all - 1}</th>
              <th scope="col" class="number">{nameOf(name)}</th>
              <th scope="col">By slot</th>
              <th scope="col">Heaviest</th>
            </tr>
          </thead>
          <tbody>
            {rows.map(({ group, count, costs, total }) => (
              <tr key={group.name}>
                <th scope="row" title={group.primary}>{group.name}</th>
                <td class="number">{count}</td>
                <td title={text.slots(group.slots)}><Owned group={group} slots={all} /></td>
                <td class="number">{load?.metrics.length ? shown(name, total) : "–"}</td>
                <td><Bar costs={costs.map((cost) => cost[1])} most={most} /></td>
                <td>
                  {costs.slice(0, 3).map(([slot, cost]) => (
                    <button key={slot} type="button" class="link" onClick={() => choose(`${slot}`)}>
                      {`${slot}: ${shown(name, cost)}`}
                    </button>
                  ))}
                  {count === 0 && hasMap(store) && (
                    <Action
                      role="operate"
                      label="Remove the group"
                      run={() => remove(group.name)}
                    />
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {refusal && <p role="alert">{refusal}</p>}
      {hasMap(store) && (
        <Field
          role="operate"
          name="Empty group"
          example="redis://10.0.0.3"
          label="Add the group"
          run={(url) => post("/api/groups/add", { url })}
        />
      )}
    </>
  );
}
