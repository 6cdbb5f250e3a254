// The time range of all charts: one that ends now, or a fixed one. It is kept in the address, so
// that a link shows the same range.
import { useEffect, useRef, useState } from "preact/hooks";
import { query, setQueries, setQuery } from "./route";
import * as text from "./text";
import { TimeField } from "./time_field";

const RANGES = [
  { id: "5m", name: "5 min", words: "5 minutes", seconds: 300 },
  { id: "1h", name: "1 h", words: "hour", seconds: 3600 },
  { id: "6h", name: "6 h", words: "6 hours", seconds: 6 * 3600 },
  { id: "24h", name: "24 h", words: "24 hours", seconds: 86_400 },
  { id: "7d", name: "7 d", words: "7 days", seconds: 7 * 86_400 },
];
const LENGTH_MS_MIN = 10_000;
const LENGTH_MS_MAX = 7 * 86_400_000;

export interface Span {
  from: number; // Unix time in milliseconds
  to: number;
}

// The range that ends now. A fixed range takes precedence.
export const currentRange = () => RANGES.find((each) => each.id === query("range")) ?? RANGES[0];

function flawOf({ from, to }: Span): string {
  if (!(from > 0 && to > 0)) return "Both ends need a date and a time.";
  if (to - from < LENGTH_MS_MIN) return "The end must be at least 10 seconds after the start.";
  return to - from > LENGTH_MS_MAX ? "The range can have at most 7 days." : "";
}

const spanInUrl = (): Span => ({ from: Date.parse(query("from")), to: Date.parse(query("to")) });
export const fixedRange = () => (flawOf(spanInUrl()) ? null : spanInUrl());

export function rangeWords(): string {
  const fixed = fixedRange();
  if (!fixed) return `in the last ${currentRange().words}`;
  return `from ${text.clock(fixed.from)} to ${text.clock(fixed.to)}`;
}

const shownSpan = (): Span =>
  fixedRange() ?? { from: Date.now() - currentRange().seconds * 1000, to: Date.now() };

function setFixed({ from, to }: Span): void {
  const inUrl = (time: number) => new Date(time).toISOString().replace(/\.\d+/, "");
  setQueries({ from: inUrl(from), to: inUrl(to) }, "pushState");
}

// Shows the nearest range that has an allowed length and does not reach into the future.
export function zoomTo({ from, to }: Span): void {
  const seconds = Math.round(Math.min(Math.max(to - from, LENGTH_MS_MIN), LENGTH_MS_MAX) / 1000);
  const end = Math.floor(Math.min((from + to) / 2 + seconds * 500, Date.now()) / 1000);
  setFixed({ from: (end - seconds) * 1000, to: end * 1000 });
}

// Multiplies the length of the range by `factor`, and moves it by `shift` times its length.
function adjust(factor: number, shift: number): void {
  const { from, to } = shownSpan();
  const middle = (from + to) / 2 + shift * (to - from);
  const half = (factor * (to - from)) / 2;
  zoomTo({ from: middle - half, to: middle + half });
}

export const ZOOMS = [
  { key: "<", sign: "‹", name: "Earlier", run: () => adjust(1, -0.5) },
  { key: "-", sign: "−", name: "Zoom out", run: () => adjust(2, 0) },
  { key: "+", sign: "+", name: "Zoom in", run: () => adjust(0.5, 0) },
  { key: ">", sign: "›", name: "Later", run: () => adjust(1, 0.5) },
];

export const chooseRange = (range = query("range")) => setQueries({ range, from: "", to: "" });

// Chooses the next shorter (-1) or longer (1) range, if there is one.
export function stepRange(step: number): void {
  const next = RANGES[RANGES.indexOf(currentRange()) + step];
  if (next) chooseRange(next.id);
}

function RangeDialog({ close }: { close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [span, setSpan] = useState(shownSpan);
  useEffect(() => dialog.current!.showModal(), []);
  const flaw = flawOf(span);
  const submit = (event: Event) => {
    event.preventDefault();
    setFixed(span);
    dialog.current!.close();
  };
  const field = (label: string, end: keyof Span) => (
    <label class="field">
      {label}
      <TimeField label={label} time={span[end]} set={(at) => setSpan({ ...span, [end]: at })} />
    </label>
  );
  return (
    <dialog ref={dialog} class="range" aria-label="Fixed range" onClose={close}>
      <h2>Fixed range</h2>
      <form id="fixed-range" class="toolbar" onSubmit={submit}>
        {field("From", "from")}
        {field("To", "to")}
      </form>
      <p class="hint">Time zone: {text.zone(span.from)}</p>
      {flaw && <p role="alert">{flaw}</p>}
      <footer>
        <button type="button" onClick={() => dialog.current!.close()}>Close</button>
        <button form="fixed-range" class="start" disabled={flaw !== ""}>Show</button>
      </footer>
    </dialog>
  );
}

export const isByNode = () => query("lines") === "nodes";

// `history` says whether the charts stand for several nodes.
export function RangePicker({ history }: { history?: { hasNodes: boolean } }) {
  const [isAsking, setAsking] = useState(false);
  const fixed = fixedRange();
  const flaw = query("from") || query("to") ? flawOf(spanInUrl()) : "";
  return (
    <div class="toolbar push ranges">
      {flaw && <span class="tag warn" role="alert">The range in the address is wrong. {flaw}</span>}
      {fixed && (
        <span class="hint" role="status">
          {text.clock(fixed.from)} to {text.clock(fixed.to)}{" "}
          <button type="button" class="link" onClick={() => chooseRange()}>Back to now</button>
        </span>
      )}
      <div class="segments" role="group" aria-label="Time range">
        {RANGES.map((range) => (
          <button
            key={range.id}
            type="button"
            aria-pressed={!fixed && range === currentRange()}
            onClick={() => chooseRange(range.id)}
          >
            {range.name}
          </button>
        ))}
        <button type="button" aria-pressed={fixed !== null} onClick={() => setAsking(true)}>
          Fixed
        </button>
      </div>
      <div class="segments" role="group" aria-label="Zoom">
        {ZOOMS.map(({ sign, name, run }) => (
          <button key={name} type="button" aria-label={name} title={name} onClick={run}>
            {sign}
          </button>
        ))}
      </div>
      {history?.hasNodes && (
        <label>
          <input
            type="checkbox"
            checked={isByNode()}
            onChange={() => setQuery("lines", isByNode() ? "" : "nodes")}
          />
          By node
        </label>
      )}
      {isAsking && <RangeDialog close={() => setAsking(false)} />}
    </div>
  );
}
