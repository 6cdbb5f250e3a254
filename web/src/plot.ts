// Draws one measure over time with uPlot. The axis begins at 0, unknown samples stay gaps, events
// are vertical lines, and all plots of the page share one cursor.
import uPlot from "uplot";
import type { Entry } from "./store";
import * as text from "./text";

export interface Scale {
  show: (value: number | null) => string;
  least: number; // the axis reaches at least this far, so that noise near 0 looks small
  most?: number; // the measure cannot exceed this
  isBinary?: boolean; // ticks are powers of two
}

export interface Curve {
  from: number; // Unix time in milliseconds, like `to` and `times`
  to: number;
  times: number[];
  values: (number | null)[];
  limit: number; // is drawn when the values come near it; 0 if there is none
  events: (Entry & { at: number })[]; // `at` is the time at which an event is drawn
}

const FONT = '11px "IBM Plex Sans", sans-serif';
const EVENT_REACH_PX = 6;
const EVENTS_SHOWN_MAX = 3;
const DAY_MS = 86_400_000;
const TIME_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 4320].map(
  (minutes) => minutes * 60_000,
);
const DARK = matchMedia("(prefers-color-scheme: dark)");

const colour = (name: string) => getComputedStyle(document.body).getPropertyValue(name).trim();

// The distance of the ticks, of which two to four reach `top`.
function tickStep(top: number, isBinary = false): number {
  const least = top / 4;
  if (isBinary) return 2 ** Math.ceil(Math.log2(least));
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 2.5, 5, 10].map((each) => each * power).find(
    (step) => step >= least && Number.isInteger(step),
  ) ?? 1;
}

function timeLabel(time: number, step: number): string {
  const date = new Date(time);
  return step >= DAY_MS
    ? date.toLocaleDateString("en-GB", { day: "numeric", month: "short" })
    : date.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
}

// A sample between two gaps has no line, so it is drawn as a point.
function loneSamples(values: Curve["values"]): number[] {
  const isKnown = (at: number) => (values[at] ?? null) !== null;
  return [...values.keys()].filter((at) => isKnown(at) && !isKnown(at - 1) && !isKnown(at + 1));
}

export class Plot {
  private readonly plot: uPlot;
  private readonly tip = document.createElement("div");
  private readonly resizing: ResizeObserver;
  private readonly repaint = () => this.plot.redraw(true, true);
  private step = 1;

  constructor(
    box: HTMLElement,
    private readonly scale: Scale,
    private curve: Curve,
  ) {
    this.tip.className = "tip";
    this.tip.hidden = true;
    const size = () => ({ width: box.clientWidth, height: box.clientHeight });
    this.plot = new uPlot({ ...size(), ...this.options() }, [curve.times, curve.values], box);
    this.plot.over.append(this.tip);
    this.resizing = new ResizeObserver(() => this.plot.setSize(size()));
    this.resizing.observe(box);
    DARK.addEventListener("change", this.repaint);
    document.fonts.addEventListener("loadingdone", this.repaint);
  }

  update(curve: Curve): void {
    this.curve = curve;
    this.plot.setData([curve.times, curve.values]);
  }

  destroy(): void {
    DARK.removeEventListener("change", this.repaint);
    document.fonts.removeEventListener("loadingdone", this.repaint);
    this.resizing.disconnect();
    this.plot.destroy();
  }

  private options(): Omit<uPlot.Options, "width" | "height"> {
    const axis = { font: FONT, stroke: () => colour("--quiet"), ticks: { show: false }, gap: 6 };
    const line = () => colour("--plot");
    return {
      ms: 1,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      cursor: {
        y: false,
        drag: { x: false, y: false },
        sync: { key: "page" },
        points: { size: 7, fill: line },
      },
      scales: {
        x: { range: () => [this.curve.from, this.curve.to] },
        y: { range: (_plot, _least, most) => [0, this.top(most ?? 0)] },
      },
      axes: [
        {
          ...axis, size: 24, space: 52, incrs: TIME_STEPS_MS, grid: { show: false },
          values: (_plot, times, _axis, _space, step) => times.map((at) => timeLabel(at, step)),
        },
        {
          ...axis, size: 58, space: 1, grid: { width: 1, stroke: () => colour("--hairline") },
          splits: (_plot, _axis, _least, most) =>
            Array.from({ length: Math.floor(most / this.step) + 1 }, (_, i) => i * this.step),
          values: (_plot, ticks) => ticks.map((tick) => this.tickLabel(tick)),
        },
      ],
      series: [
        {},
        {
          width: 1.5, stroke: line, fill: () => `${line()}1f`,
          points: {
            show: false, size: 4, fill: line, filter: () => loneSamples(this.curve.values),
          },
        },
      ],
      hooks: { draw: [() => this.drawMarks()], setCursor: [() => this.showTip()] },
    };
  }

  private tickLabel(tick: number): string {
    return tick === 0 ? "0" : this.scale.show(tick).replace(/\d+\.\d+/, (digits) => `${+digits}`);
  }

  // Chooses the ticks for values up to `most`, and returns the highest one.
  private top(most: number): number {
    const { limit } = this.curve;
    const wanted = Math.max(most * 1.05, most > limit / 2 ? limit : 0, this.scale.least);
    const top = Math.min(wanted, this.scale.most ?? Infinity);
    this.step = tickStep(top, this.scale.isBinary);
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
  private showTip(): void {
    const { over, cursor } = this.plot;
    const left = cursor.left ?? -1;
    this.tip.hidden = left < 0;
    if (left < 0) return;
    const { times, values, events } = this.curve;
    const at = cursor.idx ?? 0;
    const pointed = this.plot.posToVal(left, "x");
    const isSampled = times.length > 1 && pointed >= 2 * times[0] - times[1];
    const lines = [this.scale.show(isSampled ? values[at] : null)];
    if (over.matches(":hover")) {
      const near = events.filter(
        (event) => Math.abs(this.plot.valToPos(event.at, "x") - left) <= EVENT_REACH_PX,
      );
      const shown = near.slice(-EVENTS_SHOWN_MAX);
      lines.push(text.clock(isSampled ? times[at] : pointed));
      lines.push(...shown.map((event) => `${text.clock(event.time)} ${event.text}`));
      if (near.length > shown.length)
        lines.push(`and ${text.plural(near.length - shown.length, "earlier event")}`);
    }
    this.tip.replaceChildren(
      ...lines.map((line) => Object.assign(document.createElement("div"), { textContent: line })),
    );
    // It stands to the right of the cursor if there is room, and never leaves the window.
    const width = this.tip.offsetWidth;
    const x = left + 8 + width <= over.clientWidth ? left + 8 : left - 8 - width;
    this.tip.style.left = `${Math.max(x, 4 - over.getBoundingClientRect().left)}px`;
  }
}
