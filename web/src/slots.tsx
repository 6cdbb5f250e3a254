// The slots of a cluster, or of groups behind proxies: their owners, their load, and moving them.
import { useContext, useRef, useState } from "preact/hooks";
import { get, post } from "./api";
import { Balancer } from "./balancer";
import { Action, Session, amount } from "./operation";
import { Empty, Loading, Panel, Share } from "./parts";
import { usePoll } from "./poll";
import { Field, hasMap } from "./servers";
import { SlotMap } from "./slot_map";
import type { Group, Store } from "./store";

const INTERVAL_MS = 10_000;
const SECOND_SAMPLE_MS = 1500; // rates need two samples
const PIECES_MAX = 100; // in the longest bar; smaller slots are the rest of theirs
const LISTED = 10;

interface Sample {
  metrics: string[];
  slots: number[][]; // the slot, then a figure for each metric
  errors: string[];
}
type Costs = Map<number, number>; // by slot

// Each measure is the sum of some metrics. Counters grow since the start of their server.
const MEASURES = {
  keys: { name: "Keys", metrics: ["key-count"], isCounter: false },
  memory: { name: "Memory", metrics: ["memory-bytes"], isCounter: false },
  cpu: { name: "CPU", metrics: ["cpu-usec"], isCounter: true },
  network: { name: "Network", metrics: ["network-bytes-in", "network-bytes-out"], isCounter: true },
};
type Measure = keyof typeof MEASURES;
// A measure is absent if the servers do not report it, and null until it has been sampled twice.
type Load = Partial<Record<Measure, Costs | null>>;

function sumOf(sample: Sample, metrics: string[]): Costs {
  const columns = metrics.map((metric) => sample.metrics.indexOf(metric) + 1);
  return new Map(
    sample.slots.map((row) => [row[0]!, columns.reduce((sum, i) => sum + (row[i] ?? 0), 0)]),
  );
}

function loadOf(sample: Sample, earlier: Sample | null, seconds: number): Load {
  const load: Load = {};
  for (const [measure, { metrics, isCounter }] of Object.entries(MEASURES)) {
    if (!sample.metrics.includes(metrics[0]!)) continue;
    const costs = sumOf(sample, metrics);
    const isComparable = earlier?.errors.length === 0 && earlier.metrics.includes(metrics[0]!);
    if (isCounter && isComparable) {
      const before = sumOf(earlier, metrics);
      for (const [slot, sum] of costs)
        costs.set(slot, Math.max(sum - (before.get(slot) ?? 0), 0) / seconds);
    }
    load[measure as Measure] = isCounter && !isComparable ? null : costs;
  }
  return load;
}

function useLoad(): [Load | null, string] {
  const earlier = useRef<{ sample: Sample | null; time: number }>({ sample: null, time: 0 });
  const ask = async () => {
    const sample = await get<Sample>("/api/slots");
    const time = performance.now();
    const load = loadOf(sample, earlier.current.sample, (time - earlier.current.time) / 1000);
    earlier.current = { sample, time };
    return { load, error: sample.errors[0] ?? "" };
  };
  const { reply, error } = usePoll("slots", ask, (last) =>
    last?.load.cpu === null && !last.error ? SECOND_SAMPLE_MS : INTERVAL_MS,
  );
  return [reply?.load ?? null, error || (reply?.error ?? "")];
}

// The slots of a group that cost something, the heaviest first.
function costsOf(group: Group, costs: Costs): [number, number][] {
  const own: [number, number][] = [];
  for (const [from, to] of group.slots)
    for (let slot = from; slot <= to; ++slot)
      if (costs.get(slot)) own.push([slot, costs.get(slot)!]);
  return own.sort((a, b) => b[1] - a[1]);
}

const total = (costs: Iterable<[number, number]>) =>
  [...costs].reduce((sum, cost) => sum + cost[1], 0);

function Bar({ costs, most }: { costs: [number, number][]; most: number }) {
  let x = 0;
  const ends = costs.filter(([, cost]) => cost * PIECES_MAX > most).map(([, cost]) => (x += cost));
  const percent = (value: number) => `${(value * 100) / (most || 1)}%`;
  return (
    <svg class="strip" aria-hidden="true">
      <rect class="owned" width={percent(total(costs))} y="1" height="16" />
      {ends.map((end) => <line key={end} x1={percent(end)} x2={percent(end)} y2="18" />)}
    </svg>
  );
}

interface Choice {
  store: Store;
  choose: (slots: string) => void;
}

function Move({ store, slots, choose }: Choice & { slots: string }) {
  const { plan } = useContext(Session);
  const groups = store.summary!.groups.filter((group) => group.primary);
  // The choice is a group, so that a failover does not change it. A group that is gone is not
  // replaced by another.
  const [to, setTo] = useState<string | undefined>(groups[0]?.name);
  const target = groups.find((group) => group.name === to)?.primary ?? "";
  const chooseTarget = (primary: string) =>
    setTo(groups.find((group) => group.primary === primary)?.name);
  return (
    <form class="toolbar push" aria-label="Move slots" onSubmit={(event) => event.preventDefault()}>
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
        <select value={target} onChange={(event) => chooseTarget(event.currentTarget.value)}>
          {!target && <option value="">Choose a group</option>}
          {groups.map((group) => (
            <option key={group.name} value={group.primary}>
              {[...new Set([group.name, group.primary])].join(", ")}
            </option>
          ))}
        </select>
      </label>
      <Action
        role="operate"
        label="Move"
        disabled={slots.trim() === "" || !target}
        run={() => plan({ path: "/api/slots/move", fields: { slots, to: target } })}
      />
    </form>
  );
}

function Balance({ measures }: { measures: Measure[] }) {
  const { plan } = useContext(Session);
  const [by, setBy] = useState("slots");
  return (
    <div class="toolbar push">
      <label>
        Even out{" "}
        <select value={by} onChange={(event) => setBy(event.currentTarget.value)}>
          <option value="slots">Number of slots</option>
          {measures.map((each) => <option key={each} value={each}>{MEASURES[each].name}</option>)}
        </select>
      </label>
      <Action
        role="operate"
        label="Balance"
        run={() => plan({ path: "/api/slots/balance", fields: { by } })}
      />
    </div>
  );
}

function GroupLoads({ store, measure, costs }: { store: Store; measure: Measure; costs: Costs }) {
  const rows = store.summary!.groups.map((group) => {
    const own = costsOf(group, costs);
    return { group, own, sum: total(own) };
  });
  const most = Math.max(...rows.map((row) => row.sum));
  return (
    <div class="scroll flush" tabIndex={0}>
      <table class="slots" aria-label="Load of the groups">
        <thead>
          <tr>
            <th scope="col">Group</th>
            <th scope="col" class="number">{MEASURES[measure].name}</th>
            <th scope="col">By slot, the heaviest first</th>
            <th scope="col">Heaviest slot</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ group, own, sum }) => (
            <tr key={group.name}>
              <th scope="row" title={group.primary}>{group.name}</th>
              <td class="number">
                {store.nodes.get(group.primary)?.state === "up" ? amount(measure, sum) : "–"}
              </td>
              <td class="fill"><Bar costs={own} most={most} /></td>
              <td class="heaviest">
                {own[0] ? `${own[0][0]}, with ${percentOf(own[0][1], sum)}` : "–"}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

const percentOf = (part: number, whole: number) =>
  `${((part * 100) / whole).toFixed(part * 10 < whole ? 1 : 0)} %`;

// The slots are sorted by the first of `measures`.
function Ranking(props: Choice & { title: string; load: Load; measures: Measure[]; lack: string }) {
  const { store, load, measures } = props;
  const costs = measures[0] && load[measures[0]];
  const top = [...(costs ?? [])].filter((each) => each[1] > 0).sort((a, b) => b[1] - a[1]);
  const sum = total(top);
  const ownerOf = (slot: number) =>
    store.summary!.groups.find((group) => group.slots.some(([a, b]) => a <= slot && slot <= b));
  return (
    <Panel title={props.title}>
      {top.length === 0 ? (
        <Empty title={costs === null ? "Measuring" : costs ? "None at present" : "Not measured"}>
          {costs !== null && props.lack}
        </Empty>
      ) : (
        <div class="scroll flush" tabIndex={0}>
          <table>
            <thead>
              <tr>
                <th scope="col">Slot</th>
                <th scope="col">Group</th>
                {measures.map((m) => (
                  <th key={m} scope="col" class="number">{MEASURES[m].name}</th>
                ))}
                <th scope="col" class="fill">Share of all slots</th>
              </tr>
            </thead>
            <tbody>
              {top.slice(0, LISTED).map(([slot, cost]) => (
                <tr key={slot}>
                  <th scope="row">
                    <button
                      type="button"
                      class="link"
                      aria-label={`Choose slot ${slot}`}
                      onClick={() => props.choose(`${slot}`)}
                    >
                      {slot}
                    </button>
                  </th>
                  <td>{ownerOf(slot)?.name ?? "–"}</td>
                  {measures.map((m) => (
                    <td key={m} class="number">{amount(m, load[m]?.get(slot) ?? 0)}</td>
                  ))}
                  <td>
                    <Share part={cost} whole={sum}>{percentOf(cost, sum)}</Share>
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Panel>
  );
}

function Rankings({ store, load, choose }: Choice & { load: Load }) {
  const known = (measures: Measure[]) => measures.filter((measure) => measure in load);
  const noTraffic =
    "cpu" in load
      ? "No slot has had a request in the last seconds."
      : "Set cluster-slot-stats-enabled to yes on the servers to see the traffic of each slot.";
  return (
    <div class="columns slot-ranks">
      {!hasMap(store) && (
        <Ranking
          {...{ store, load, choose }}
          title="Hottest slots"
          measures={known(["cpu", "network"])}
          lack={noTraffic}
        />
      )}
      <Ranking
        {...{ store, load, choose }}
        title="Largest slots"
        measures={known(load.memory && total(load.memory) > 0 ? ["memory", "keys"] : ["keys"])}
        lack="No slot has keys."
      />
    </div>
  );
}

export function Slots({ store }: { store: Store }) {
  const [load, error] = useLoad();
  const [measure, setMeasure] = useState<Measure>("keys");
  const [chosen, choose] = useState("");
  const [refusal, setRefusal] = useState("");
  const remove = (group: string) => {
    setRefusal("");
    post("/api/groups/remove", { group }).catch((why: Error) => setRefusal(why.message));
  };
  const measures = Object.keys(load ?? {}) as Measure[];
  const costs = load?.[measure];
  return (
    <>
      <section class="panel" aria-label="Owners">
        <header>
          <h2>Owners</h2>
          <span class="hint">Drag over a strip to choose slots.</span>
          <Move store={store} slots={chosen} choose={choose} />
        </header>
        <SlotMap {...{ store, chosen, choose }} remove={hasMap(store) ? remove : null} />
        {hasMap(store) && (
          <footer>
            <Field
              role="operate"
              name="Empty group"
              example="redis://10.0.0.3"
              label="Add the group"
              run={(url) => post("/api/groups/add", { url })}
            />
            {refusal && <span role="alert">{refusal}</span>}
          </footer>
        )}
      </section>
      <section class="panel" aria-label="Load">
        <header>
          <h2>Load</h2>
          {measures.length > 1 && (
            <div class="segments" role="group" aria-label="Measure">
              {measures.map((each) => (
                <button
                  key={each}
                  type="button"
                  aria-pressed={each === measure}
                  onClick={() => setMeasure(each)}
                >
                  {MEASURES[each].name}
                </button>
              ))}
            </div>
          )}
          <Balance measures={measures} />
        </header>
        {costs && <GroupLoads store={store} measure={measure} costs={costs} />}
        {!costs && !error && <Loading />}
        {error && costs && (
          <footer><span role="status">These figures are incomplete: {error}</span></footer>
        )}
        {error && !costs && (
          <Empty title="The load of the slots is not known">
            {hasMap(store) && load
              ? "These servers report no slot statistics. Count the keys on the Data page."
              : error}
          </Empty>
        )}
      </section>
      {!hasMap(store) && <Balancer />}
      {load && measures.length > 0 && <Rankings store={store} load={load} choose={choose} />}
    </>
  );
}
