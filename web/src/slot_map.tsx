// The owners of the slots. The position is the slot and the row its group, so a tidy cluster looks
// like a staircase. A move is a piece in the source's row, and a frame that fills in the target's.
import { useRef } from "preact/hooks";
import { Action, timeLeft } from "./operation";
import type { Group, Job, Route, Store } from "./store";
import * as text from "./text";

type Range = [number, number];
type Move = Route & { job: Job };

const WIDTH_MIN = 0.5; // percent of a strip, so that a single slot stays visible
const PHASES: Record<string, string> = {
  "": "waiting",
  waiting: "waiting",
  clearing: "preparing",
  snapshotting: "copying",
  copying: "copying",
  replicating: "catching up",
  following: "catching up",
  comparing: "comparing",
  "handing-over": "handing over",
  success: "copying", // between two steps
  failed: "failed",
  cancelled: "cancelled",
};

const OUTAGES: Record<string, string | undefined> = {
  all: "Not served",
  writes: "Takes no writes",
  new_clients: "Takes no new clients",
};
const outageOf = (group: Group) => (isBare(group) ? undefined : OUTAGES[group.outage ?? ""]);

export const countSlots = (ranges: Range[]) =>
  ranges.reduce((sum, [from, to]) => sum + to - from + 1, 0);

// Joins the ranges that are at most `gap` slots apart.
function joined(ranges: Range[], gap: number): Range[] {
  const all: Range[] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = all.at(-1);
    if (last && from <= last[1] + 1 + gap) last[1] = Math.max(last[1], to);
    else all.push([from, to]);
  }
  return all;
}

function common(a: Range[], b: Range[]): Range[] {
  return a.flatMap(([from, to]) =>
    b
      .filter((other) => other[0] <= to && other[1] >= from)
      .map((other): Range => [Math.max(from, other[0]), Math.min(to, other[1])]),
  );
}

function holesBetween(owned: Range[], all: number): Range[] {
  const edges: Range[] = [[-1, -1], ...joined(owned, 0), [all, all]];
  return edges
    .slice(1)
    .map(([from], i): Range => [edges[i]![1] + 1, from - 1])
    .filter(([from, to]) => from <= to);
}

// What the user has typed so far, as in "0-99, 200".
function typedRanges(typed: string, all: number): Range[] {
  return [...typed.matchAll(/(\d+)(?:-(\d+))?/g)]
    .map((match): Range => [Number(match[1]), Number(match[2] ?? match[1])])
    .filter(([from, to]) => from <= to && to < all);
}

function Pieces(props: { ranges: Range[]; all: number; kind: string; percent?: number }) {
  const { all, kind, percent = 100 } = props;
  const ranges = joined(props.ranges, all / 1000);
  let left = (countSlots(ranges) * percent) / 100;
  return (
    <g class={kind}>
      {ranges.map(([from, to]) => {
        const size = to - from + 1;
        const share = Math.min(Math.max(left / size, 0), 1);
        left -= size;
        const width = Math.max((size * 100) / all, WIDTH_MIN);
        const x = Math.min((from * 100) / all, 100 - width);
        return <rect key={from} x={`${x}%`} width={`${width * share}%`} y="1" height="16" />;
      })}
    </g>
  );
}

function describe(move: Move, nameOf: (address: string) => string): string {
  const { job } = move;
  const isDone = move.phase === "success" && move.percent === 100;
  const phase = isDone ? "done" : job.state === "paused" ? "paused" : PHASES[move.phase];
  return [
    `from ${nameOf(move.from)}: ${phase ?? "no answer"}`,
    `${move.percent} %`,
    `${text.bytes(move.bytes_sent)} sent`,
    isDone ? "" : timeLeft(job.seconds_left),
  ]
    .filter(Boolean)
    .join(", ");
}

interface Props {
  store: Store;
  chosen: string;
  choose: (slots: string) => void;
  remove: ((group: string) => void) | null;
}

export function SlotMap({ store, chosen, choose, remove }: Props) {
  const { slots: all, groups } = store.summary!;
  const moves = store.jobs.flatMap((job) => job.routes.map((route) => ({ ...route, job })));
  const nameOf = (address: string) =>
    groups.find((group) => group.nodes.includes(address))?.name ?? address;
  const owned = groups.flatMap((group) => group.slots);
  const holes = holesBetween(owned, all);
  const selection = typedRanges(chosen, all);
  const anchor = useRef<number | null>(null);
  const slotAt = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    const slot = Math.floor(((event.clientX - box.left) / box.width) * all);
    return Math.min(Math.max(slot, 0), all - 1);
  };
  const drag = {
    onPointerDown: (event: PointerEvent) => {
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      anchor.current = slotAt(event);
    },
    onPointerMove: (event: PointerEvent) => {
      if (anchor.current === null) return;
      choose([anchor.current, slotAt(event)].sort((a, b) => a - b).join("-"));
    },
    onLostPointerCapture: () => (anchor.current = null),
  };
  const hasNotes =
    moves.length > 0 || holes.length > 0 || groups.some(outageOf) ||
    (remove && groups.some(isBare));
  const row = (group: Group) => {
    const leaving = moves.filter((move) => group.nodes.includes(move.from));
    const arriving = moves.filter((move) => group.nodes.includes(move.to));
    const going = common(leaving.flatMap((move) => move.slots), group.slots);
    return (
      <tr key={group.name}>
        <th scope="row" title={group.primary}>{group.name}</th>
        <td class="number">{countSlots(group.slots)}</td>
        <td class="fill" title={text.slots(group.slots)}>
          <svg class="strip" role="img" aria-label={text.slots(group.slots) || "none"} {...drag}>
            <Pieces ranges={group.slots} all={all} kind={outageOf(group) ? "hole" : "owned"} />
            <Pieces ranges={going} all={all} kind="leaving" />
            {arriving.map((move) => (
              <g key={`${move.job.number} ${move.from}`}>
                <Pieces ranges={move.slots} all={all} kind="frame" />
                <Pieces ranges={move.slots} all={all} kind="arrived" percent={move.percent} />
              </g>
            ))}
            <Pieces ranges={common(selection, group.slots)} all={all} kind="selected" />
          </svg>
        </td>
        {hasNotes && (
          <td class="moving">
            {outageOf(group) && <span class="tag bad">{outageOf(group)}</span>}
            {going.length > 0 && <div>{countSlots(going)} slots are leaving</div>}
            {arriving.map((move) => (
              <div key={`${move.job.number} ${move.from}`}>{describe(move, nameOf)}</div>
            ))}
            {remove && isBare(group) && arriving.length === 0 && (
              <Action
                role="operate"
                class="small"
                label="Remove the group"
                run={() => remove(group.name)}
              />
            )}
          </td>
        )}
      </tr>
    );
  };
  return (
    <div class="scroll flush" tabIndex={0}>
      <table class="slots" aria-label="Owners of the slots">
        <thead>
          <tr>
            <th scope="col">Group</th>
            <th scope="col" class="number">Slots</th>
            <th scope="col">
              <div class="ruler">
                {[0, all / 4, all / 2, (all * 3) / 4, all - 1].map((n) => <span key={n}>{n}</span>)}
              </div>
            </th>
            {hasNotes && <th scope="col">State</th>}
          </tr>
        </thead>
        <tbody>
          {holes.length > 0 && (
            <tr>
              <th scope="row">No owner</th>
              <td class="number">{countSlots(holes)}</td>
              <td>
                <svg class="strip" aria-hidden="true">
                  <Pieces ranges={holes} all={all} kind="hole" />
                </svg>
              </td>
              <td class="moving">{text.slots(holes)}</td>
            </tr>
          )}
          {groups.map(row)}
        </tbody>
      </table>
    </div>
  );
}

const isBare = (group: Group) => group.slots.length === 0;
