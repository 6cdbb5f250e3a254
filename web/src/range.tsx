// The time range of all charts. It is kept in the address, so that a link shows the same range.
import { query, setQuery } from "./route";

const RANGES = [
  { id: "5m", name: "5 min", words: "5 minutes", seconds: 300 },
  { id: "1h", name: "1 h", words: "hour", seconds: 3600 },
  { id: "6h", name: "6 h", words: "6 hours", seconds: 6 * 3600 },
  { id: "24h", name: "24 h", words: "24 hours", seconds: 86_400 },
  { id: "7d", name: "7 d", words: "7 days", seconds: 7 * 86_400 },
];

export const currentRange = () => RANGES.find((each) => each.id === query("range")) ?? RANGES[0];

// Chooses the next shorter (-1) or longer (1) range, if there is one.
export function stepRange(step: number): void {
  const next = RANGES[RANGES.indexOf(currentRange()) + step];
  if (next) setQuery("range", next.id);
}

export function RangePicker() {
  return (
    <div class="segments push" role="group" aria-label="Time range">
      {RANGES.map((range) => (
        <button
          key={range.id}
          type="button"
          aria-pressed={range === currentRange()}
          onClick={() => setQuery("range", range.id)}
        >
          {range.name}
        </button>
      ))}
    </div>
  );
}
