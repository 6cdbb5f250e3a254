// Tiles: the present figure of a measure above the chart of its history.
import { useEffect, useRef } from "preact/hooks";
import { post } from "./api";
import { Failure, mentions } from "./parts";
import { Plot } from "./plot";
import type { Curve, Scale } from "./plot";
import { usePoll } from "./poll";
import type { Polled } from "./poll";
import { currentRange } from "./range";
import type { Figures, Store } from "./store";
import * as text from "./text";

export type Measure = keyof Figures;
type Samples = Record<Measure, (number | null)[]> & { end: number; step_ms: number };

// `ofAll` explains a figure that stands for several nodes.
const MEASURES: Record<Measure, Scale & { name: string; ofAll?: string }> = {
  requests_per_s: { name: "Requests", show: text.rate, least: 10 },
  p99_us: { name: "Latency, p99", show: text.micros, least: 10 },
  memory_bytes: { name: "Memory", show: text.bytes, least: 1024, isBinary: true },
  keys: { name: "Keys", show: text.count, least: 4 },
  hit_percent: { name: "Hit rate", show: text.percent, least: 100, most: 100 },
  evictions_per_s: { name: "Evictions", show: text.rate, least: 4 },
  lag_ms: { name: "Replication lag", show: text.millis, least: 10, ofAll: "worst replica" },
  cpu_percent: { name: "CPU", show: text.percent, least: 10, ofAll: "busiest node" },
  clients: { name: "Clients", show: text.count, least: 4 },
};
export const ALL_MEASURES = Object.keys(MEASURES) as Measure[];

const REFRESH_MS_MIN = 2000;
const NEARLY_FULL = 0.9;

export const fullness = (used: number | null, limit: number | null) =>
  limit && used !== null && used >= limit * NEARLY_FULL ? "warn" : "";

export interface History {
  polled: Polled<Samples>;
  store: Store;
  node: string; // empty for the whole deployment
}

export function useHistory(store: Store, node = ""): History {
  const range_s = currentRange().seconds;
  const polled = usePoll(
    `${range_s} ${node}`,
    () => post<Samples>("/api/history", node ? { range_s, node } : { range_s }),
    (reply) => Math.max(REFRESH_MS_MIN, reply?.step_ms ?? 0),
  );
  return { polled, store, node };
}

// While the present figure is current, it is the last point, so that a tile and its chart agree.
function curveOf(history: History, measure: Measure, present: number | null, limit: number): Curve {
  const { polled, store, node } = history;
  const { end, step_ms } = polled.reply ?? { end: Date.now(), step_ms: 0 };
  const values = [...(polled.reply?.[measure] ?? [])];
  const times = values.map((_, at) => end - (values.length - 1 - at) * step_ms);
  const to = end + Math.min(step_ms, 1000);
  const isUp = !node || store.nodes.get(node)?.state === "up";
  if (polled.reply && isUp && !polled.error && !store.lostSince) {
    times.push(to);
    values.push(present);
  }
  const from = to - currentRange().seconds * 1000;
  // A long range ends with its last complete step, and newer events are drawn at that end.
  const events = store.activity
    .filter((event) => event.time >= from && (!node || mentions(event.text, node)))
    .map((event) => ({ ...event, at: Math.min(event.time, to) }));
  return { from, to, times, values, limit, events };
}

function describe(measure: Measure, curve: Curve): string {
  const { name, show } = MEASURES[measure];
  const known = curve.values.filter((value) => value !== null);
  const start = `${name} in the last ${currentRange().words}`;
  if (known.length === 0) return `${start}: no samples`;
  const span = `between ${show(Math.min(...known))} and ${show(Math.max(...known))}`;
  return `${start}: ${span}, with ${text.plural(curve.events.length, "event")}`;
}

function Chart({ measure, curve }: { measure: Measure; curve: Curve }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot | null>(null);
  useEffect(() => {
    if (plot.current) plot.current.update(curve);
    else plot.current = new Plot(box.current!, MEASURES[measure], curve);
  }, [curve]);
  useEffect(() => () => plot.current?.destroy(), []);
  return <div ref={box} class="chart" role="img" aria-label={describe(measure, curve)} />;
}

function Tile({ history, measure }: { history: History; measure: Measure }) {
  const { name, show, ofAll } = MEASURES[measure];
  const node = history.store.nodes.get(history.node);
  const figures = node ?? history.store.summary!.totals;
  const present = figures[measure];
  const limit = measure === "memory_bytes" ? (figures.memory_max_bytes ?? 0) : 0;
  const curve = curveOf(history, measure, present, limit);
  const isBlank = history.polled.reply && curve.values.every((value) => value === null);
  return (
    <figure class="tile">
      <figcaption>
        <span>{name}</span>
        {!node && ofAll && <small>{ofAll}</small>}
        {limit > 0 && (
          <meter class={fullness(present, limit)} value={present ?? 0} max={limit} aria-hidden />
        )}
        <div class={node && node.state !== "up" ? "stale" : ""}>
          <strong>{show(present)}</strong> {limit > 0 && <small>of {text.bytes(limit)}</small>}
        </div>
      </figcaption>
      <Chart measure={measure} curve={curve} />
      {isBlank && <small class="blank">No samples in this range</small>}
    </figure>
  );
}

export function Tiles({ history, measures }: { history: History; measures: Measure[] }) {
  return (
    <div class={`tiles of-${measures.length}`}>
      {measures.map((measure) => <Tile key={measure} history={history} measure={measure} />)}
    </div>
  );
}

export const HistoryFailure = ({ history }: { history: History }) => (
  <Failure what="The history of the charts" polled={history.polled} />
);
