// A table of key names with their types and memory, which the tree, the search and the list of the
// largest keys share. The types and sizes are read from the servers when the names are shown.
import { createContext } from "preact";
import type { ComponentChildren } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { post } from "./api";
import { Share } from "./parts";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

export interface Browsing {
  db: number;
  chosen: Bytes | null;
  changes: number; // rises when the listed keys may have changed
  total: number | null; // the memory of all counted keys
  open: (key: Bytes, group?: string) => void;
}

export const Browser = createContext<Browsing>(null!);

interface Description {
  type: string | null;
  ttl_ms: number | null;
  bytes: number | null;
  group: string;
}

const NAMES_PER_REQUEST = 100;

export const idOf = (name: Bytes | null) => JSON.stringify(name);
export const exactly = (count: number) => count.toLocaleString("en-US");
export const keysText = (count: number) => `${exactly(count)} ${count === 1 ? "key" : "keys"}`;

function useDescriptions(names: Bytes[]): [Map<string, Description>, string] {
  const { db, changes } = useContext(Browser);
  const known = useRef(new Map<string, Description>()).current;
  const knownAt = useRef(changes);
  const [outcome, setOutcome] = useState({ error: "" });
  useEffect(() => {
    let isWanted = true;
    const asked = names.filter((name) => knownAt.current !== changes || !known.has(idOf(name)));
    knownAt.current = changes;
    const describe = async () => {
      while (isWanted && asked.length > 0) {
        const keys = asked.splice(0, NAMES_PER_REQUEST);
        const reply = await post<{ keys: Description[]; error: string }>("/api/data/describe", {
          db,
          keys,
        });
        keys.forEach((name, i) => known.set(idOf(name), reply.keys[i]));
        setOutcome({ error: reply.error });
      }
    };
    describe().catch((why: Error) => setOutcome({ error: why.message }));
    return () => void (isWanted = false);
  }, [JSON.stringify(names), changes]);
  return [known, outcome.error];
}

export function MemoryCells({ bytes }: { bytes: number | null }) {
  const { total } = useContext(Browser);
  const percent = bytes === null || !total ? null : Math.min(100, (100 * bytes) / total);
  return (
    <>
      <td class="number" title={bytes === null ? undefined : `${exactly(bytes)} bytes`}>
        {text.bytes(bytes)}
      </td>
      <td class="of-total">
        {percent !== null && (
          <Share part={percent} whole={100}>{`${percent < 1 ? "<1" : percent.toFixed(0)} %`}</Share>
        )}
      </td>
    </>
  );
}

export const indented = (depth: number) => ({ paddingLeft: `${12 + 16 * depth}px` });

export function NoteRow({ depth, children }: { depth: number; children: ComponentChildren }) {
  return (
    <tr>
      <td colSpan={4} class="wrap stale" style={indented(depth + 1)}>{children}</td>
    </tr>
  );
}

interface KeyRowsProps {
  names: Bytes[];
  depth?: number;
  prefix?: Bytes; // is left out of the names, because a row above shows it
  bySize?: boolean;
}

export function KeyRows(props: KeyRowsProps) {
  const { chosen, open } = useContext(Browser);
  const [known, error] = useDescriptions(props.names);
  const { depth = 0, prefix = "" } = props;
  const sizeOf = (name: Bytes) => known.get(idOf(name))?.bytes ?? 0;
  const names = props.bySize ? props.names.toSorted((a, b) => sizeOf(b) - sizeOf(a)) : props.names;
  const rows = names.map((name) => {
    const key = known.get(idOf(name));
    const isChosen = idOf(name) === idOf(chosen);
    const whole = shownBytes(name) || "(empty name)";
    return (
      <tr key={idOf(name)} class={isChosen ? "chosen" : undefined}>
        <th scope="row" style={indented(depth)}>
          <button
            type="button"
            class="key"
            title={whole}
            aria-label={whole}
            aria-current={isChosen}
            onClick={() => open(name, key?.group)}
          >
            {shortName(name, prefix) || whole}
          </button>
        </th>
        <td>
          {key?.type === "none" ? <span class="stale">deleted</span>
          : key?.type && <span class="tag">{text.typeName(key.type)}</span>}
        </td>
        <MemoryCells bytes={key?.bytes ?? null} />
      </tr>
    );
  });
  return (
    <>
      {rows}
      {error && <NoteRow depth={depth}>Some types are unknown: {error}</NoteRow>}
    </>
  );
}

export const shortName = (name: Bytes, prefix: Bytes) =>
  typeof name === "string" && typeof prefix === "string" ?
    name.slice(prefix.length)
  : shownBytes(name);

export function KeyTable({ kind, children }: { kind: string; children: ComponentChildren }) {
  return (
    <div class="scroll flush key-table">
      <table>
        <thead>
          <tr>
            <th>Name</th>
            <th class="kind">{kind}</th>
            <th class="number">Memory</th>
            <th class="of-total number">Share</th>
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}
