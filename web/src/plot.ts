// Draws one measure over time with uPlot. The axis begins at 0, unknown samples stay gaps, events
// are vertical lines, and all plots of the page share one cursor. Dragging chooses a range. Data of
// any other magnitude come with a Frame in place of a Scale.
import uPlot from "uplot";
import type { Span } from "./range";
import * as text from "./text";

export interface Scale {
  show: (value: number | null) => string;
  least: number; // the axis reaches at least this far, so that noise near 0 looks small
  most?: number; // the measure cannot exceed this
  isBinary?: boolean; // ticks are powers of two
}

export interface Tick {
  at: number;
  label: string;
}

// Labels a curve whose times and values have both been mapped to the range from 0 to 1. If that has
// two lines, they are the upper and the lower edge of a band.
export interface Frame {
  timeTicks: (widthPx: number) => Tick[];
  valueTicks: Tick[];
  tip: (sample: number) => string[];
}

export interface Line {
  name: string; // empty for the only line
  values: (number | null)[]; // one for each time
}

export interface Curve {
  from: number; // Unix time in milliseconds, like `to` and `times`
  to: number;
  times: number[];
  lines: Line[]; // a Plot keeps their number
  limit: number; // is drawn when the values come near it; 0 if there is none
  events: { at: number; time: number; text: string }[]; // `at` is where an event is drawn
}

const FONT = '11px "IBM Plex Sans", sans-serif';
export const CHARACTER_PX = 7; // no digit of that font is wider
const FRAME_MARGIN = 0.04;
const EVENT_REACH_PX = 6;
const EVENTS_SHOWN_MAX = 3;
export const DAY_MS = 86_400_000;
export const TIME_STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1000),
  ...[1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 4320].map((min) => min * 60_000),
];
const SECONDS_SHOWN_MS = 180_000; // a shorter range has seconds on its axis
const DRAG_PX_MIN = 5;
const VALUES_SHOWN_MAX = 8;
const COLOURS = 6;
const DASHES = [[], [6, 3], [2, 2], [8, 2, 2, 2]];
export const LINES_MAX = COLOURS * DASHES.length;
const DARK = matchMedia("(prefers-color-scheme: dark)");

const colour = (name: string) => getComputedStyle(document.body).getPropertyValue(name).trim();

// What tells one of several lines from the others.
export const strokeOf = (number: number) => ({
  colour: `--series-${number % COLOURS}`,
  dash: DASHES[Math.floor(number / COLOURS)],
});

const dataOf = (curve: Curve): uPlot.AlignedData => [
  curve.times,
  ...curve.lines.map((line) => line.values),
];

// The distance of the ticks, of which two to four reach `top`.
function tickStep(top: number, isBinary = false): number {
  const least = top / 4;
  if (isBinary) return 2 ** Math.ceil(Math.log2(least));
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 2.5, 5, 10].map((each) => each * power).find(
    (step) => step >= least && Number.isInteger(step),
  ) ?? 1;
}

export function timeLabel(time: number, step: number): string {
  const date = new Date(time);
  if (step < 60_000) return date.toLocaleTimeString("en-GB");
  return step >= DAY_MS
    ? date.toLocaleDateString("en-GB", { day: "numeric", month: "short" })
    : date.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
}

const tickLabel = (scale: Scale, tick: number) =>
  tick === 0 ? "0" : scale.show(tick).replace(/\d+\.\d+/, (digits) => `${+digits}`);

// A sample between two gaps has no line, so it is drawn as a point.
function loneSamples(values: Line["values"]): number[] {
  const isKnown = (at: number) => (values[at] ?? null) !== null;
  return [...values.keys()].filter((at) => isKnown(at) && !isKnown(at - 1) && !isKnown(at + 1));
}

const AXIS = { font: FONT, stroke: () => colour("--quiet"), ticks: { show: false }, gap: 6 };
const TIME_AXIS = { ...AXIS, size: 24, grid: { show: false } };
const VALUE_AXIS = { ...AXIS, space: 1, grid: { width: 1, stroke: () => colour("--hairline") } };

function framedAxes({ timeTicks, valueTicks }: Frame): Partial<uPlot.Options> {
  const ticked = (ticksOf: (plot: uPlot) => Tick[]): uPlot.Axis => ({
    splits: (plot) => ticksOf(plot).map((tick) => tick.at),
    values: (plot) => ticksOf(plot).map((tick) => tick.label),
  });
  const size = 12 + CHARACTER_PX * Math.max(3, ...valueTicks.map((tick) => tick.label.length));
  return {
    scales: {
      x: { time: false, range: () => [0, 1] },
      y: { range: () => [-FRAME_MARGIN, 1 + FRAME_MARGIN] },
    },
    axes: [
      { ...TIME_AXIS, ...ticked((plot) => timeTicks(plot.width - size)) },
      { ...VALUE_AXIS, ...ticked(() => valueTicks), size },
    ],
  };
}

export class Plot {
  private readonly plot: uPlot;
  private readonly tip = document.createElement("div");
  private readonly resizing: ResizeObserver;
  private readonly repaint = () => this.plot.redraw(true, true);
  private step = 1;

  constructor(
    box: HTMLElement,
    private readonly scale: Scale | Frame,
    private curve: Curve,
    private readonly onZoom: (span: Span) => void,
  ) {
    this.tip.className = "tip";
    this.tip.hidden = true;
    const size = () => ({ width: box.clientWidth, height: box.clientHeight });
    this.plot = new uPlot({ ...size(), ...this.options() }, dataOf(curve), box);
    this.plot.over.append(this.tip);
    this.resizing = new ResizeObserver(() => this.plot.setSize(size()));
    this.resizing.observe(box);
    DARK.addEventListener("change", this.repaint);
    document.fonts.addEventListener("loadingdone", this.repaint);
  }

  update(curve: Curve): void {
    this.curve = curve;
    this.plot.setData(dataOf(curve));
  }

  destroy(): void {
    DARK.removeEventListener("change", this.repaint);
    document.fonts.removeEventListener("loadingdone", this.repaint);
    this.resizing.disconnect();
    this.plot.destroy();
  }

  private options(): Omit<uPlot.Options, "width" | "height"> {
    const isBand = "tip" in this.scale && this.curve.lines.length === 2;
    return {
      ms: 1,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      cursor: {
        y: false,
        drag: { x: true, y: false, setScale: false, dist: DRAG_PX_MIN },
        sync: { key: "page", filters: { pub: (type) => type === "mousemove" } },
        points: { size: 7, fill: (_plot, series) => this.colourOf(series - 1) },
      },
      ...("tip" in this.scale ? framedAxes(this.scale) : this.scaledAxes(this.scale)),
      series: [{}, ...this.curve.lines.map((_, number) => this.seriesOf(number))],
      bands: isBand ? [{ series: [1, 2], fill: () => `${this.colourOf(0)}40` }] : [],
      hooks: {
        draw: [() => this.drawMarks()],
        setCursor: [() => this.showTip()],
        setSelect: [() => this.zoom()],
      },
    };
  }

  private scaledAxes(scale: Scale): Partial<uPlot.Options> {
    const isShort = () => this.curve.to - this.curve.from < SECONDS_SHOWN_MS;
    return {
      scales: {
        x: { range: () => [this.curve.from, this.curve.to] },
        y: { range: (_plot, _least, most) => [0, this.top(scale, most ?? 0)] },
      },
      axes: [
        {
          ...TIME_AXIS, space: () => (isShort() ? 64 : 52),
          incrs: () => TIME_STEPS_MS.filter((step) => isShort() || step >= 60_000),
          values: (_plot, times, _axis, _space, step) => times.map((at) => timeLabel(at, step)),
        },
        {
          ...VALUE_AXIS, size: 58,
          splits: (_plot, _axis, _least, most) =>
            Array.from({ length: Math.floor(most / this.step) + 1 }, (_, i) => i * this.step),
          values: (_plot, ticks) => ticks.map((tick) => tickLabel(scale, tick)),
        },
      ],
    };
  }

  private colourOf(number: number): string {
    const hasSeveral = this.curve.lines.length > 1 && !("tip" in this.scale);
    return colour(hasSeveral ? strokeOf(number).colour : "--plot");
  }

  private seriesOf(number: number): uPlot.Series {
    const stroke = () => this.colourOf(number);
    const filter = () => loneSamples(this.curve.lines[number].values);
    return {
      width: 1.5,
      stroke,
      dash: strokeOf(number).dash.map((length) => length * uPlot.pxRatio),
      fill: this.curve.lines.length > 1 || "tip" in this.scale ? undefined : () => `${stroke()}1f`,
      points: { show: false, size: 4, fill: stroke, filter },
    };
  }

  private zoom(): void {
    const { left, width } = this.plot.select;
    if (width < DRAG_PX_MIN) return;
    this.plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
    this.onZoom({ from: this.plot.posToVal(left, "x"), to: this.plot.posToVal(left + width, "x") });
  }

  // The values of the sample `at`, the largest first. Those of several lines have their names.
  private valuesAt(scale: Scale, at: number, count: number): string {
    const lines = this.curve.lines.toSorted((a, b) => (b.values[at] ?? -1) - (a.values[at] ?? -1));
    const row = ({ name, values }: Line) => `${scale.show(values[at] ?? null)} ${name}`.trim();
    return lines.slice(0, count).map(row).join("\n");
  }

  // Chooses the ticks for values up to `most`, and returns the highest one.
  private top(scale: Scale, most: number): number {
    const { limit } = this.curve;
    const wanted = Math.max(most * 1.05, most > limit / 2 ? limit : 0, scale.least);
    const top = Math.min(wanted, scale.most ?? Infinity);
    this.step = tickStep(top, scale.isBinary);
    return Math.ceil(top / this.step) * this.step;
  }

  private drawMarks(): void {
    const { ctx, bbox } = this.plot;
    const unit = uPlot.pxRatio;
    const stroke = (name: string, x: number, y: number, width: number, height: number) => {
      ctx.strokeStyle = colour(name);
      ctx.beginPath();
      ctx.moveTo(x, y);
      ctx.lineTo(x + width, y + height);
      ctx.stroke();
    };
    ctx.save();
    ctx.lineWidth = unit;
    ctx.setLineDash([3 * unit, 3 * unit]);
    const limitY = Math.round(this.plot.valToPos(this.curve.limit, "y", true)) + 0.5;
    if (this.curve.limit > 0 && limitY >= bbox.top - 1)
      stroke("--quiet", bbox.left, limitY, bbox.width, 0);
    ctx.fillStyle = colour("--active");
    const places = this.curve.events.map((event) => this.plot.valToPos(event.at, "x", true));
    for (const x of new Set(places.map((place) => Math.round(place) + 0.5))) {
      stroke("--active", x, bbox.top, 0, bbox.height);
      ctx.fill(new Path2D(`M${x} ${bbox.top}l${4 * unit} ${-6 * unit}h${-8 * unit}z`));
    }
    ctx.restore();
  }

  // Every plot shows its value at the cursor. The one under the pointer adds the time and events.
  private scaledTip(scale: Scale, left: number): string[] {
    const { over, cursor } = this.plot;
    const { times, events } = this.curve;
    const at = cursor.idx ?? 0;
    const pointed = this.plot.posToVal(left, "x");
    const isSampled = times.length > 1 && pointed >= 2 * times[0] - times[1];
    const isPointed = over.matches(":hover");
    const lines = [this.valuesAt(scale, isSampled ? at : -1, isPointed ? VALUES_SHOWN_MAX : 1)];
    if (isPointed) {
      const near = events.filter(
        (event) => Math.abs(this.plot.valToPos(event.at, "x") - left) <= EVENT_REACH_PX,
      );
      const shown = near.slice(-EVENTS_SHOWN_MAX);
      lines.push(text.clock(isSampled ? times[at] : pointed));
      lines.push(...shown.map((event) => `${text.clock(event.time)} ${event.text}`));
      if (near.length > shown.length)
        lines.push(`and ${text.plural(near.length - shown.length, "earlier event")}`);
    }
    return lines;
  }

  private showTip(): void {
    const { over, cursor } = this.plot;
    const left = cursor.left ?? -1;
    this.tip.hidden = left < 0;
    if (left < 0) return;
    const { scale } = this;
    const lines = "tip" in scale ? scale.tip(cursor.idx ?? 0) : this.scaledTip(scale, left);
    this.tip.replaceChildren(
      ...lines.map((line) => Object.assign(document.createElement("div"), { textContent: line })),
    );
    // It stands to the right of the cursor if there is room, and never leaves the window.
    const width = this.tip.offsetWidth;
    const x = left + 8 + width <= over.clientWidth ? left + 8 : left - 8 - width;
    this.tip.style.left = `${Math.max(x, 4 - over.getBoundingClientRect().left)}px`;
  }
}
