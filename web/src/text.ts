// Numbers and times as people read them. What is not known is a dash, never 0.

export const UNKNOWN = "–";

// Of servers: what is no text comes as hex.
export type Bytes = string | { hex: string };
export const shownBytes = (value: Bytes) =>
  typeof value === "string" ? value : value.hex.replace(/../g, "$& ").trim();

function scaled(value: number, base: number, units: string[]): string {
  let unit = 0;
  while (value >= base && unit < units.length - 1) {
    value /= base;
    ++unit;
  }
  const digits = unit === 0 || value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return `${value.toFixed(digits)} ${units[unit]}`.trim();
}

export function bytes(value: number | null): string {
  return value === null ? UNKNOWN : scaled(value, 1024, ["B", "KB", "MB", "GB", "TB"]);
}

export function count(value: number | null): string {
  return value === null ? UNKNOWN : scaled(value, 1000, ["", "k", "M", "G"]);
}

// Three digits at most, without zeros at the end.
const rounded = (value: number) => `${value >= 100 ? Math.round(value) : +value.toPrecision(3)}`;

export function rate(value: number | null): string {
  if (value === null) return UNKNOWN;
  return `${value < 10 ? +value.toFixed(1) : count(value)}/s`;
}

export function percent(value: number | null): string {
  return value === null ? UNKNOWN : `${+value.toFixed(1)} %`;
}

export function millis(ms: number | null): string {
  if (ms === null) return UNKNOWN;
  if (ms >= 1_000_000) return span(ms);
  return ms < 1000 ? `${rounded(ms)} ms` : `${rounded(ms / 1000)} s`;
}

export function micros(us: number | null): string {
  if (us === null) return UNKNOWN;
  return us < 1000 ? `${rounded(us)} µs` : millis(us / 1000);
}

export const plural = (amount: number, one: string, many = `${one}s`) =>
  `${amount} ${amount === 1 ? one : many}`;

export function memory(used: number | null, limit: number | null): string {
  return limit ? `${bytes(used)} of ${bytes(limit)}` : bytes(used);
}

export function clock(time: number): string {
  const date = new Date(time);
  const text = date.toLocaleTimeString("en-GB");
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? text : `${date.toLocaleDateString("en-CA")} ${text}`;
}

// The offset of the browser's time zone at that time, as in "UTC+01:00".
function offset(time: number): string {
  const format = new Intl.DateTimeFormat("en-GB", { timeZoneName: "longOffset" });
  const parts = format.formatToParts(Number.isNaN(time) ? Date.now() : time);
  const name = parts.find((part) => part.type === "timeZoneName")!.value;
  return name.replace("GMT", "UTC").replace("+00:00", "");
}

// The time zone of all times on the page, as in "Europe/Oslo, UTC+01:00".
export const zone = (time: number) =>
  [...new Set([Intl.DateTimeFormat().resolvedOptions().timeZone, offset(time)])].join(", ");

// The dashboard writes the times in its sentences in UTC.
export const withLocalTimes = (words: string) =>
  words.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, (time) => {
    const date = new Date(time);
    const local = `${date.toLocaleDateString("en-CA")} ${date.toLocaleTimeString("en-GB")}`;
    return `${local} ${offset(date.getTime())}`;
  });

export function span(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

export function length(from: number | null): string {
  return from === null ? UNKNOWN : span(Date.now() - from);
}

// TYPE gives this name to a JSON document.
export const DOCUMENT = "ReJSON-RL";
export const SERIES = "TSDB-TYPE";
const TYPE_NAMES = new Map([
  [DOCUMENT, "JSON"], [SERIES, "time series"], ["TDIS-TYPE", "t-digest"],
]);
export const typeName = (type: string) => TYPE_NAMES.get(type) ?? type;

// Of a value, by its type.
export function sizeOf(type: string, size: number): string {
  if (type === "string") return bytes(size);
  return plural(size, type === SERIES ? "sample" : "element");
}

export function slots(ranges: [number, number][]): string {
  const shown = ranges.slice(0, 3).map(([from, to]) => (from === to ? `${from}` : `${from}–${to}`));
  return shown.join(", ") + (ranges.length > 3 ? " …" : "");
}
