// Tiles: the present figure of a measure above the chart of its history.
import { useEffect, useRef } from "preact/hooks";
import { post } from "./api";
import { Failure, byName, mentions } from "./parts";
import { LINES_MAX, Plot, strokeOf } from "./plot";
import type { Curve, Line, Scale } from "./plot";
import { usePoll } from "./poll";
import type { Polled } from "./poll";
import { currentRange, fixedRange, isByNode, rangeWords, zoomTo } from "./range";
import { nodeLink } from "./route";
import { spills } from "./store";
import type { Figures, Store } from "./store";
import * as text from "./text";

export type Measure = Exclude<keyof Figures, "tool_requests_per_s">;
type Samples = Record<Measure, (number | null)[]>;
type Reply = Samples & { end: number; step_ms: number; nodes?: (Samples & { address: string })[] };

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
  errors_per_s: { name: "Errors", show: text.rate, least: 4 },
  unserved_percent: { name: "In an outage", show: text.percent, least: 100, most: 100 },
};
// Those that each node has.
export const ALL_MEASURES = (Object.keys(MEASURES) as Measure[]).filter(
  (measure) => measure !== "unserved_percent",
);

const TOOLS = "Monitoring, replication, Sentinels, backups and relays";
const REFRESH_MS_MIN = 2000;
const PAST_MS = 600_000; // so often a range that has ended is read again
const NEARLY_FULL = 0.9;

export const fullness = (used: number | null, limit: number | null) =>
  limit && used !== null && used >= limit * NEARLY_FULL ? "warn" : "";

export interface History {
  polled: Polled<Reply>;
  store: Store;
  node: string; // empty for the whole deployment
  hasNodes: boolean; // it stands for several servers
  lines: string[]; // the servers that have lines of their own; empty if one line stands for all
  omitted: number; // the servers for which no line is left
}

export function useHistory(store: Store, node = ""): History {
  const servers = [...store.nodes.values()].filter((each) => each.role !== "sentinel");
  const hasNodes = !node && servers.length > 1;
  const wanted = hasNodes && isByNode() ? servers : [];
  const lines = wanted
    .sort((a, b) => byName(a.role, b.role) || byName(a.address, b.address)) // primaries first
    .slice(0, LINES_MAX)
    .map((each) => each.address)
    .sort(byName);
  const fixed = fixedRange();
  const fields = {
    range_s: fixed ? Math.ceil((fixed.to - fixed.from) / 1000) : currentRange().seconds,
    end: fixed?.to,
    node: node || undefined,
    nodes: lines.length > 0 ? lines : undefined,
  };
  const pause = (reply: Reply | null) =>
    fixed && reply && reply.end >= fixed.to ? PAST_MS
    : Math.max(REFRESH_MS_MIN, reply?.step_ms ?? 0);
  const polled = usePoll(JSON.stringify(fields), () => post<Reply>("/api/history", fields), pause);
  return { polled, store, node, hasNodes, lines, omitted: wanted.length - lines.length };
}

// While the present figure is current, it is the last point, so that a tile and its chart agree.
function curveOf(history: History, measure: Measure, limit: number): Curve {
  const { polled, store, node } = history;
  const { reply } = polled;
  const fixed = fixedRange();
  const { end, step_ms } = reply ?? { end: Date.now(), step_ms: 0 };
  const times = (reply?.[measure] ?? []).map((_, at, all) => end - (all.length - 1 - at) * step_ms);
  const to = fixed?.to ?? end + Math.min(step_ms, 1000);
  const from = fixed?.from ?? to - currentRange().seconds * 1000;
  const isUp = !node || store.nodes.get(node)?.state === "up";
  const isCurrent = reply && !fixed && isUp && !polled.error && !store.lostSince;
  const lineOf = (address: string, samples?: Samples | null): Line => {
    const values = times.map((_, at) => samples?.[measure][at] ?? null);
    const own = store.nodes.get(address);
    const figures = address ? (own?.state === "up" ? own : null) : store.summary!.totals;
    if (isCurrent) values.push(figures?.[measure] ?? null);
    return { name: address === node ? "" : address, values };
  };
  const samplesOf = (address: string) => reply?.nodes?.find((each) => each.address === address);
  const named = measure === "unserved_percent" ? [] : history.lines;
  const lines = named.map((address) => lineOf(address, samplesOf(address)));
  if (lines.length === 0) lines.push(lineOf(node, reply));
  if (isCurrent) times.push(to);
  // A long range ends with its last complete step, and newer events are drawn at that end.
  const events = store.activity
    .filter((event) => event.time >= from && (!fixed || event.time <= to))
    .filter((event) => !node || mentions(event.text, node))
    .map((event) => ({ ...event, at: Math.min(event.time, to) }));
  return { from, to, times, lines, limit: history.lines.length > 0 ? 0 : limit, events };
}

const knownValues = (curve: Curve) =>
  curve.lines.flatMap((line) => line.values).filter((value) => value !== null);

function describe(measure: Measure, curve: Curve): string {
  const { name, show } = MEASURES[measure];
  const known = knownValues(curve);
  const subject = curve.lines.length > 1 ? `${name} of ${curve.lines.length} nodes` : name;
  const start = `${subject} ${rangeWords()}`;
  if (known.length === 0) return `${start}: no samples`;
  const span = `between ${show(Math.min(...known))} and ${show(Math.max(...known))}`;
  return `${start}: ${span}, with ${text.plural(curve.events.length, "event")}`;
}

function Chart({ measure, curve }: { measure: Measure; curve: Curve }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot | null>(null);
  useEffect(() => {
    const made = new Plot(box.current!, MEASURES[measure], curve, zoomTo);
    plot.current = made;
    return () => made.destroy();
  }, [curve.lines.length]);
  useEffect(() => plot.current!.update(curve), [curve]);
  return <div ref={box} class="chart" role="img" aria-label={describe(measure, curve)} />;
}

function Legend({ history: { lines, omitted } }: { history: History }) {
  return (
    <ul class="legend lines" aria-label="Lines">
      {lines.map((address, number) => {
        const { colour, dash } = strokeOf(number);
        return (
          <li key={address}>
            <svg viewBox="0 0 24 4" aria-hidden="true">
              <path d="M0 2h24" stroke={`var(${colour})`} stroke-dasharray={dash.join(" ")} />
            </svg>
            <a href={nodeLink(address)}>{address}</a>
          </li>
        );
      })}
      {omitted > 0 && <li>{`Not shown: ${text.plural(omitted, "more node")}`}</li>}
    </ul>
  );
}

function Tile({ history, measure }: { history: History; measure: Measure }) {
  const { name, show, ofAll } = MEASURES[measure];
  const node = history.store.nodes.get(history.node);
  const figures = node ?? history.store.summary!.totals;
  const present = figures[measure];
  const limit = measure === "memory_bytes" ? (figures.memory_max_bytes ?? 0) : 0;
  const hasDisk = node ? spills(node) : [...history.store.nodes.values()].some(spills);
  const level = hasDisk ? "" : fullness(present, limit);
  const curve = curveOf(history, measure, limit);
  const tools = measure === "requests_per_s" ? (figures.tool_requests_per_s ?? null) : null;
  const isBlank = history.polled.reply && knownValues(curve).length === 0;
  return (
    <figure class="tile">
      <figcaption>
        <span>{name}</span>
        {tools !== null && <small class="tools" title={TOOLS}>tools {text.rate(tools)}</small>}
        {!node && ofAll && <small>{ofAll}</small>}
        {limit > 0 && (
          <meter class={level} value={present ?? 0} max={limit} aria-hidden />
        )}
        <div class={node && node.state !== "up" ? "stale" : ""}>
          <strong>{show(present)}</strong> {limit > 0 && <small>of {text.bytes(limit)}</small>}
          {fixedRange() && <small> now</small>}
        </div>
      </figcaption>
      <Chart measure={measure} curve={curve} />
      {isBlank && <small class="blank">No samples in this range</small>}
    </figure>
  );
}

export function Tiles({ history, measures }: { history: History; measures: Measure[] }) {
  return (
    <>
      <div class={`tiles of-${measures.length}`}>
        {measures.map((measure) => <Tile key={measure} history={history} measure={measure} />)}
      </div>
      {history.lines.length > 0 && <Legend history={history} />}
    </>
  );
}

export const HistoryFailure = ({ history }: { history: History }) => (
  <Failure what="The history of the charts" polled={history.polled} />
);
