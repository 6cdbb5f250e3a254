// A time series: the chart of a range of its samples, its labels, and its compaction rules.
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { post } from "./api";
import { Browser, exactly } from "./key_list";
import { Empty, Facts, Loading } from "./parts";
import { Plot } from "./plot";
import { TIMESTAMP_MAX, finiteValues, fit, readTime } from "./series_frame";
import { timeAt, timeText, valueText } from "./series_frame";
import type { Point, Range } from "./series_frame";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

// Timestamps and durations are texts, because a number would round them.
interface Reply {
  samples: number;
  first: string | null;
  last: string | null;
  retention_ms: string | null;
  labels: { name: Bytes; value: Bytes }[];
  source: Bytes | null;
  rules: { destination: Bytes; bucket_ms: string; aggregator: string }[];
  from: string | null; // null: the range is outside the series
  to: string | null;
  bucket_ms: string | null; // null: the points are samples
  points: Point[];
  error: string; // why there are no points
}

type Choose = (range: Range | null) => void; // null is the whole series

const UNITS = [["d", 86_400_000n], ["h", 3_600_000n], ["min", 60_000n], ["s", 1000n]] as const;

// Uses the largest unit that needs no rounding.
function durationText(ms: string): string {
  const [unit, length] = UNITS.find(([, each]) => BigInt(ms) % each === 0n) ?? ["ms", 1n];
  return `${(BigInt(ms) / length).toLocaleString("en-US")} ${unit}`;
}

const shownTime = (time: string | null) => (time === null ? "" : timeText(BigInt(time)));

function describe({ points, bucket_ms }: Reply): string {
  const parts = [
    bucket_ms ? `The lowest and the highest value of every ${text.millis(+bucket_ms)}`
    : `${exactly(points.length)} ${points.length === 1 ? "sample" : "samples"}`,
  ];
  const finite = finiteValues(points);
  const ends = [...new Set([Math.min(...finite), Math.max(...finite)])];
  if (finite.length > 0) parts[0] += `: ${ends.map(valueText).join(" to ")}`;
  const has = (...names: string[]) =>
    points.some(([, ...values]) => values.some((value) => names.includes(`${value}`)));
  if (has("nan")) parts.push("Gaps are NaN");
  if (has("inf", "-inf")) parts.push("Vertical lines are infinities");
  return `${parts.join(". ")}.`;
}

function Chart({ reply, choose }: { reply: Reply; choose: Choose }) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const range = { from: BigInt(reply.from!), to: BigInt(reply.to!) };
    const bucket = reply.bucket_ms ? text.millis(+reply.bucket_ms) : "";
    const plot = new Plot(box.current!, ...fit(reply.points, range, bucket), ({ from, to }) =>
      choose({ from: timeAt(range, from), to: timeAt(range, to) }),
    );
    return () => plot.destroy();
  }, [reply]);
  const label = `Samples from ${shownTime(reply.from)} to ${shownTime(reply.to)}`;
  return (
    <>
      <div ref={box} class="chart" role="img" aria-label={label} />
      <p class="hint" role="status">{describe(reply)}</p>
    </>
  );
}

function Samples({ reply, choose }: { reply: Reply; choose: Choose }) {
  if (reply.error) return <p role="alert">{`The samples cannot be read: ${reply.error}`}</p>;
  if (reply.samples === 0) return <Empty title="The series has no samples" />;
  if (reply.points.length === 0) return <Empty title="There is nothing to draw in this range" />;
  return <Chart reply={reply} choose={choose} />;
}

function RangeForm({ range, choose }: { range: Range | null; choose: Choose }) {
  const textsOf = () => ({
    from: range && range.from > 0n ? timeText(range.from) : "",
    to: range && range.to < TIMESTAMP_MAX ? timeText(range.to) : "",
  });
  const [typed, setTyped] = useState(textsOf);
  const [error, setError] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    const from = readTime(typed.from.trim() || "0");
    const to = readTime(typed.to.trim() || `${TIMESTAMP_MAX}`);
    if (from === null || to === null)
      return setError("Write a timestamp in milliseconds, or a time such as 2026-05-01 14:30.");
    if (from > to) return setError("The end must not be before the start.");
    setError("");
    choose({ from, to });
  };
  const field = (label: string, end: keyof Range, placeholder: string) => (
    <label class="field">
      {label}
      <input
        value={typed[end]}
        placeholder={placeholder}
        onInput={(event) => setTyped({ ...typed, [end]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <>
      <form class="toolbar" aria-label="Range" onSubmit={submit}>
        {field("From", "from", "the first sample")}
        {field("To", "to", "the last sample")}
        <button>Show</button>
        <button type="button" disabled={!range} onClick={() => choose(null)}>Show all</button>
      </form>
      {error && <p role="alert">{error}</p>}
    </>
  );
}

function SeriesFacts({ reply }: { reply: Reply }) {
  const { open } = useContext(Browser);
  const link = (key: Bytes) => (
    <button type="button" class="link mono" onClick={() => open(key)}>{shownBytes(key)}</button>
  );
  const labels = reply.labels.map(({ name, value }) => (
    <li class="mono">{`${shownBytes(name)}=${shownBytes(value)}`}</li>
  ));
  const rules = reply.rules.map(({ destination, bucket_ms, aggregator }) => (
    <li>{`${aggregator} of ${durationText(bucket_ms)} into `}{link(destination)}</li>
  ));
  return (
    <Facts
      facts={[
        ["First sample", shownTime(reply.first)],
        ["Last sample", shownTime(reply.last)],
        ["Retention", reply.retention_ms ? durationText(reply.retention_ms) : "unlimited"],
        ["Labels", labels.length > 0 ? <ul>{labels}</ul> : ""],
        ["Source", reply.source === null ? "" : link(reply.source)],
        ["Rules", rules.length > 0 ? <ul>{rules}</ul> : ""],
      ]}
    />
  );
}

// The series is read again whenever `page` is.
export function Series({ home, page }: { home: object; page: object }) {
  const [range, choose] = useState<Range | null>(null);
  const [reply, setReply] = useState<Reply | null>(null);
  const [error, setError] = useState("");
  const ends = range && { from: `${range.from}`, to: `${range.to}` };
  useEffect(() => {
    let isCurrent = true;
    const show = (fresh: Reply | null, why: string) => {
      if (!isCurrent) return;
      setReply(fresh);
      setError(why);
    };
    post<Reply>("/api/data/series", { ...home, ...ends }).then(
      (fresh) => show(fresh, ""),
      (why: Error) => show(null, `The series cannot be read: ${why.message}`),
    );
    return () => void (isCurrent = false);
  }, [page, range]);
  return (
    <div class="series">
      {error && <p role="alert">{error}</p>}
      {reply ? <Samples reply={reply} choose={choose} /> : !error && <Loading />}
      {(range || (reply && reply.samples > 1 && !reply.error)) && (
        <RangeForm key={JSON.stringify(ends)} range={range} choose={choose} />
      )}
      {reply && <SeriesFacts reply={reply} />}
    </div>
  );
}
