// Fits the points of a time series into a Plot. Timestamps have 63 bits and values can be any
// double, so both are mapped to the range from 0 to 1 here, and the labels use the exact numbers.
import { CHARACTER_PX, DAY_MS, TIME_STEPS_MS, timeLabel } from "./plot";
import type { Curve, Frame, Tick } from "./plot";

type Real = number | "inf" | "-inf" | "nan";
export type Point = [time: string, low: Real, high: Real];

export interface Range {
  from: bigint; // both ends are included
  to: bigint;
}

export const TIMESTAMP_MAX = 2n ** 63n - 1n;
const VALUE_TICKS_MAX = 5;
const TICK_GAP_PX = 16;
const roundSteps = (powers: number) =>
  Array.from({ length: powers }, (_, power) => [1n, 2n, 5n].map((n) => n * 10n ** BigInt(power)));
const NUMBER_STEPS = roundSteps(20).flat();
const DATE_STEPS = [
  ...roundSteps(3).flat(),
  ...TIME_STEPS_MS.map(BigInt),
  ...roundSteps(7).slice(1).flat().map((days) => days * BigInt(DAY_MS)),
];

// Timestamps before 1973 or after 2286 are more likely counters, or in another unit.
const isDate = (time: bigint) => time >= 10n ** 11n && time < 10n ** 13n;

export function timeText(time: bigint): string {
  if (!isDate(time)) return `${time}`;
  const date = new Date(Number(time));
  const fraction = time % 1000n === 0n ? "" : `.${`${time}`.slice(-3)}`;
  return `${date.toLocaleDateString("en-CA")} ${date.toLocaleTimeString("en-GB")}${fraction}`;
}

// Reads what timeText() writes, and a date with a shorter time or none. Anything else is null.
export function readTime(typed: string): bigint | null {
  if (/^\d+$/.test(typed)) return BigInt(typed) <= TIMESTAMP_MAX ? BigInt(typed) : null;
  const [, day, clock = "00:00"] = /^(\d{4}-\d\d-\d\d)(?:[ T]([\d:.]+))?$/.exec(typed) ?? [];
  const time = day ? new Date(`${day}T${clock}`).getTime() : NaN;
  return time >= 0 ? BigInt(time) : null;
}

const placeOf = ({ from, to }: Range, time: bigint) =>
  from === to ? 0.5 : Number(time - from) / Number(to - from);

export function timeAt({ from, to }: Range, place: number): bigint {
  const time = from + BigInt(Math.round(Math.max(place, 0) * Number(to - from)));
  return time < to ? time : to;
}

function dateLabel(time: bigint, step: bigint): string {
  if (step < 1000n) return timeText(time).slice(11);
  if (step >= 10 * DAY_MS) return timeText(time).slice(0, 10);
  const isMidnight = timeText(time).endsWith(" 00:00:00");
  return timeLabel(Number(time), isMidnight ? DAY_MS : Number(step));
}

function timeTicks(range: Range, widthPx: number): Tick[] {
  const { from, to } = range;
  if (from === to) return [{ at: 0.5, label: timeText(from) }];
  const hasDates = isDate(from) && isDate(to);
  const label = (time: bigint, step: bigint) => (hasDates ? dateLabel(time, step) : `${time}`);
  const roomPx = (step: bigint) => label(to, step).length * CHARACTER_PX + TICK_GAP_PX;
  const step = (hasDates ? DATE_STEPS : NUMBER_STEPS).find(
    (each) => placeOf(range, from + each) * widthPx >= roomPx(each),
  );
  if (!step) return [];
  const shift = hasDates ? BigInt(-new Date(Number(from)).getTimezoneOffset() * 60_000) : 0n;
  const ticks: Tick[] = [];
  for (let time = ((from + shift + step - 1n) / step) * step - shift; time <= to; time += step)
    ticks.push({ at: placeOf(range, time), label: label(time, step) });
  // A label is centred on its tick, and must not be cut off at either end.
  const reach = (tick: Tick) => ((tick.label.length * CHARACTER_PX) / 2 - TICK_GAP_PX) / widthPx;
  return ticks.filter((tick) => tick.at >= reach(tick) && tick.at <= 1 - reach(tick));
}

const NAMES = { "inf": "∞", "-inf": "−∞", "nan": "NaN" };

export function valueText(value: Real): string {
  if (typeof value === "string") return NAMES[value];
  const isShorter = Math.abs(value) >= 1e9 && value.toExponential().length < `${value}`.length;
  return isShorter ? value.toExponential() : `${value}`;
}

// Returns round values between the two, or themselves if they are too close for that.
function tickValues(least: number, most: number): number[] {
  const rough = most / VALUE_TICKS_MAX - least / VALUE_TICKS_MAX;
  if (!(rough > Math.max(-least, most, 1e-280) * 1e-13)) return [...new Set([least, most])];
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((each) => each * power).find((each) => each >= rough)!;
  const first = Math.ceil(least / step);
  const length = Math.floor(most / step) - first + 1;
  if (!(length >= 2)) return [least, most];
  return Array.from({ length }, (_, i) => +((first + i) * step).toPrecision(15));
}

export const finiteValues = (points: Point[]) =>
  points.flatMap(([, low, high]) => [low, high]).filter((value) => typeof value === "number");

// `bucket` is the length of the buckets, or empty if the points are samples. NaN is a gap in the
// line, and an infinity is also marked like an event.
export function fit(points: Point[], range: Range, bucket: string): [Frame, Curve] {
  const finite = finiteValues(points);
  const [least, most] = [Math.min(...finite), Math.max(...finite)];
  const unit = Number.isFinite(most - least) ? 1 : 2; // the difference can overflow
  const height = (value: number) =>
    least === most ? 0.5 : (value / unit - least / unit) / (most / unit - least / unit);
  const lineOf = (edge: 1 | 2) => ({
    name: "",
    values: points.map(({ [edge]: value }) => (typeof value === "number" ? height(value) : null)),
  });
  const times = points.map(([time]) => placeOf(range, BigInt(time)));
  const events = times
    .filter((_, at) => points[at][1] === "-inf" || points[at][2] === "inf")
    .map((at) => ({ at, time: 0, text: "" }));
  const tip = (sample: number) => {
    const [time, low, high] = points[sample];
    const when = timeText(BigInt(time));
    const values = [...new Set([low, high])].map(valueText).join(" to ");
    return [values, bucket ? `${bucket} from ${when}` : when];
  };
  const ticks = finite.length === 0 ? [] : tickValues(least, most);
  const valueTicks = ticks.map((value) => ({ at: height(value), label: valueText(value) }));
  const lines = bucket ? [lineOf(2), lineOf(1)] : [lineOf(1)];
  return [
    { timeTicks: (widthPx) => timeTicks(range, widthPx), valueTicks, tip },
    { from: 0, to: 1, times, lines, limit: 0, events },
  ];
}
