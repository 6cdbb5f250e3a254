// Small components from which the views are built. The top of page.css describes their classes.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Polled } from "./poll";
import { nodeLink } from "./route";
import type { Store } from "./store";
import * as text from "./text";

interface PanelProps {
  title: string;
  hint?: string;
  tools?: ComponentChildren;
  children: ComponentChildren;
}

export function Panel({ title, hint, tools, children }: PanelProps) {
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {hint && <span class="hint">{hint}</span>}
        {tools && <div class="toolbar push">{tools}</div>}
      </header>
      {children}
    </section>
  );
}

export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

export const Loading = () => <div class="loading" role="progressbar" aria-label="Loading" />;

// Says since when a repeated request has been failing. `what` is the subject of the sentence.
export function Failure({ what, polled }: { what: string; polled: Polled<unknown> }) {
  if (!polled.error) return null;
  const cause = polled.error.trim().replace(/\.$/, "");
  const since = text.clock(polled.failedSince);
  const sentence = `${what} could not be read since ${since}: ${cause}. The page keeps trying.`;
  return <p role="alert">{sentence}</p>;
}

// A bar with its figure. The figure carries the meaning, so the bar is hidden from screen readers.
export function Share(props: { part: number; whole: number; level?: string; children: string }) {
  return (
    <div class="share">
      <meter class={props.level} value={props.part} max={props.whole || 1} aria-hidden="true" />
      <span>{props.children}</span>
    </div>
  );
}

// Labelled values. Those that are empty are left out.
export function Facts({ facts, large }: { facts: [string, ComponentChildren][]; large?: boolean }) {
  return (
    <dl class={large ? "facts large" : "facts"}>
      {facts.filter(([, value]) => value !== "").map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

const ADDRESS = /([^\s(]+:\d+)/;
export const mentions = (words: string, address: string) => words.split(ADDRESS).includes(address);

// A text in which the addresses of known nodes are links.
export function Linked({ words, store }: { words: string; store: Store }) {
  const link = (part: string) =>
    store.nodes.has(part) ? <a href={nodeLink(part)}>{part}</a> : part;
  return <span class="linked">{words.split(ADDRESS).map(link)}</span>;
}

export interface Column<Row> {
  name: string;
  cell: (row: Row) => ComponentChildren;
  class?: string;
  order?: (row: Row) => number | string | null; // makes the column sortable
}

interface TableProps<Row> {
  columns: Column<Row>[];
  rows: Row[];
  keyOf?: (row: Row) => string | number;
  classOf?: (row: Row) => string;
  tall?: boolean;
  // The name of the sorted column, after "-" if it descends. Without this, the table keeps it.
  sorting?: [string, (sort: string) => void];
}

export const byName = new Intl.Collator("en", { numeric: true }).compare;

// Unknown values come last in both directions.
function sorted<Row>(rows: Row[], order: Column<Row>["order"], isDescending: boolean): Row[] {
  if (!order) return rows;
  return rows.toSorted((first, second) => {
    const [a, b] = [order(first), order(second)];
    if (a === null || b === null) return Number(a === null) - Number(b === null);
    const difference = typeof a === "number" ? a - Number(b) : byName(a, `${b}`);
    return isDescending ? -difference : difference;
  });
}

export function Table<Row>({ columns, rows, keyOf, classOf, tall, sorting }: TableProps<Row>) {
  const own = useState("");
  const [sort, setSort] = sorting ?? own;
  const isDescending = sort.startsWith("-");
  const chosen = columns.find((column) => column.name === sort.replace(/^-/, ""));
  const direction = isDescending ? "descending" : "ascending";
  // The first click on a column of figures puts the largest at the top.
  const choose = (column: Column<Row>) => {
    const descends = column === chosen ? !isDescending : column.class?.includes("number");
    setSort((descends ? "-" : "") + column.name);
  };
  return (
    <div class={tall ? "scroll flush tall" : "scroll flush"} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th
                scope="col"
                key={column.name}
                class={column.class}
                aria-sort={column === chosen ? direction : undefined}
              >
                {column.order ? (
                  <button type="button" onClick={() => choose(column)}>{column.name}</button>
                ) : (
                  column.name
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted(rows, chosen?.order, isDescending).map((row, number) => (
            <tr key={keyOf?.(row) ?? number} class={classOf?.(row)}>
              {columns.map((column) => (
                <td key={column.name} class={column.class}>{column.cell(row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

// A sortable column of figures.
export function figure<Row>(
  name: string,
  value: (row: Row) => number | null,
  show: (value: number | null) => string,
): Column<Row> {
  return { name, class: "number", order: value, cell: (row) => show(value(row)) };
}
