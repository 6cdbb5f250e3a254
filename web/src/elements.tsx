// The elements of a value: a string or a small document as text, and all others as a table.
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { IndentedJson, jsonTokens } from "./json_text";
import { idOf } from "./key_list";
import { Action } from "./operation";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

export interface Element {
  name: Bytes;
  value: Bytes | Bytes[] | null; // an entry of a stream has a list
  length: number;
  is_cut: boolean;
  version: string;
}

export interface Handlers {
  edit: (element: Element) => void;
  remove: (element: Element) => void;
  load: (element: Element) => void;
  enter: (element: Element) => void;
}

const STREAM_COLUMNS_MAX = 12;
const HEADINGS: Record<string, string[]> = {
  hash: ["Field", "Value"],
  list: ["Index", "Value"],
  array: ["Index", "Value"],
  set: ["Member"],
  zset: ["Member", "Score"],
  [text.DOCUMENT]: ["Path", "Value"],
};

function Content({ value, indents }: { value: Bytes; indents: boolean }) {
  const tokens = useMemo(
    () => (indents && typeof value === "string" ? jsonTokens(value) : null),
    [value, indents],
  );
  const isLong = tokens !== null || shownBytes(value).length > 200 || /\n/.test(shownBytes(value));
  return (
    <div class={isLong ? "content long" : "content"} tabIndex={isLong ? 0 : undefined}>
      {tokens ? <IndentedJson tokens={tokens} /> : <pre>{shownBytes(value)}</pre>}
      {typeof value !== "string" && <span class="tag">hex</span>}
    </div>
  );
}

export const hasJson = (elements: Element[]) =>
  elements
    .flatMap((element) => element.value ?? [])
    .some((value) => typeof value === "string" && jsonTokens(value) !== null);

function CutNote({ element }: { element: Element }) {
  if (!element.is_cut) return null;
  const shown = element.value === "" && element.name !== "" ? "not shown in full" : "truncated";
  return <small>{`${text.bytes(element.length)}, ${shown}`}</small>;
}

// "Keep" takes the place of "Remove", so a second click or Enter removes nothing.
function RowActions({ type, element, on }: { type: string; element: Element; on: Handlers }) {
  const [isAsking, setAsking] = useState(false);
  const remove = () => {
    setAsking(false);
    on.remove(element);
  };
  const isComparable = element.version !== "";
  const canEdit = isComparable && !element.is_cut && type !== "stream" && type !== "set";
  return (
    <td class="actions">
      {type === "hash" && element.is_cut && !isAsking && (
        <button type="button" onClick={() => on.load(element)}>Load</button>
      )}
      {type === text.DOCUMENT && element.is_cut && !isAsking && (
        <button type="button" onClick={() => on.enter(element)}>Show</button>
      )}
      {isAsking && <button type="button" class="danger" onClick={remove}>Remove it</button>}
      {canEdit && !isAsking && <Action role="edit" label="Edit" run={() => on.edit(element)} />}
      {isComparable && (
        <Action role="edit" label={isAsking ? "Keep" : "Remove"} run={() => setAsking(!isAsking)} />
      )}
    </td>
  );
}

function Table({ headings, children }: { headings: string[]; children: ComponentChildren }) {
  return (
    <table>
      <thead>
        <tr>
          {headings.map((heading) => <th scope="col">{heading}</th>)}
          <td />
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}

interface Props {
  type: string;
  elements: Element[];
  indents: boolean;
  on: Handlers;
}

function pairsOf(entry: Element): [Bytes, Bytes][] {
  const words = entry.value as Bytes[];
  return words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1]] as [Bytes, Bytes]] : []));
}

// An ID usually begins with the time at which the entry was added.
function timeOf(id: Bytes): string {
  const time = Number(shownBytes(id).split("-")[0]);
  return time > 1e12 && time < 1e13 ? text.clock(time) : "";
}

// Each field has a column. Repeated fields, and those beyond the last column, share one more.
function Entries({ elements, indents, on }: Props) {
  const names = new Map(elements.flatMap(pairsOf).map(([name]) => [idOf(name), name]));
  const columns = [...names.values()].slice(0, STREAM_COLUMNS_MAX);
  const rows = elements.map((entry) => {
    const others = pairsOf(entry);
    const cells = columns.map((column) => {
      const at = others.findIndex(([name]) => idOf(name) === idOf(column));
      return at < 0 ? null : others.splice(at, 1)[0][1];
    });
    return { entry, cells, others };
  });
  const hasOthers = rows.some((row) => row.others.length > 0);
  return (
    <Table headings={["ID", ...columns.map(shownBytes), ...(hasOthers ? ["Other fields"] : [])]}>
      {rows.map(({ entry, cells, others }) => (
        <tr key={idOf(entry.name)}>
          <th scope="row" class="id">
            <span class="mono">{shownBytes(entry.name)}</span> <small>{timeOf(entry.name)}</small>
            {entry.is_cut && <div><CutNote element={entry} /></div>}
          </th>
          {cells.map((cell) => (
            <td>
              {cell === null && <span class="stale">–</span>}
              {cell !== null && <Content value={cell} indents={indents} />}
            </td>
          ))}
          {hasOthers && (
            <td>
              <Content
                value={others.map((pair) => pair.map(shownBytes).join(" = ")).join("\n")}
                indents={false}
              />
            </td>
          )}
          <RowActions type="stream" element={entry} on={on} />
        </tr>
      ))}
    </Table>
  );
}

export function Elements(props: Props & { isWhole: boolean }) {
  const { type, elements, indents, on } = props;
  if (type === "stream") return <Entries {...props} />;
  if (props.isWhole)
    return (
      <div class="whole">
        {elements[0].is_cut && <p><CutNote element={elements[0]} /></p>}
        {elements[0].length === 0 && <span class="stale">The string is empty.</span>}
        <Content value={elements[0].value as Bytes} indents={indents} />
      </div>
    );
  return (
    <Table headings={HEADINGS[type]}>
      {elements.map((element) => (
        <tr key={idOf(element.name)}>
          <th scope="row" class={type === "set" || type === "zset" ? "fill" : undefined}>
            <Content value={element.name} indents={false} />
            {type === "set" && <CutNote element={element} />}
          </th>
          {type !== "set" && (
            <td class={type === "zset" ? "score" : "fill"}>
              <Content value={element.value as Bytes} indents={indents} />
              <CutNote element={element} />
            </td>
          )}
          <RowActions type={type} element={element} on={on} />
        </tr>
      ))}
    </Table>
  );
}
