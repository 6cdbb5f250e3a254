// The topology of a large deployment: a row for each group, or only the marks of its nodes.
import { Mark, levelOf, stateOf } from "./marks";
import { Share } from "./parts";
import { isFresh, machineOf, wasPrimary, worst } from "./places";
import type { Grid, Row } from "./places";
import { nodeLink } from "./route";
import type { Group, Node } from "./store";
import * as text from "./text";

const BLOCK_ROWS_MAX = 12; // more rows are divided into two blocks
const NAME_LENGTH_MAX = 21;

const shortName = (group: Group) => group.name.replace(/^Group /, "");
const isChained = (node: Node, group: Group) =>
  node.role === "replica" && node.primary !== group.primary && group.nodes.includes(node.primary);

function describe(node: Node): string {
  const parts = [node.address, node.role, stateOf(node)];
  if (node.role === "replica") parts.push(`${text.millis(node.lag_ms)} behind ${node.primary}`);
  if (node.role === "replica" && !node.promotable) parts.push("never promoted");
  if (node.voter) parts.push("voter");
  return parts.join(", ");
}

function Place({ node, group, label }: { node: Node; group: Group; label?: string }) {
  const former = wasPrimary(node, group) ? "former" : "";
  return (
    <a
      class={`place ${levelOf(node)} ${former}`}
      href={nodeLink(node.address)}
      title={describe(node)}
      aria-label={label ? undefined : describe(node)}
    >
      <Mark node={node} />
      {label && <span>{label}</span>}
    </a>
  );
}

const requestsOf = (row: Row) => {
  const known = row.nodes.filter((node) => node.state === "up");
  return known.length ? known.reduce((sum, node) => sum + (node.requests_per_s ?? 0), 0) : null;
};
const lagOf = (row: Row) =>
  worst(row.nodes.map((node) => (stateOf(node) === "up" ? node.lag_ms : null)));

// Labels leave out the part of an address that the column or all other nodes have too.
function labeller({ by, rows }: Grid): (address: string) => string {
  const portOf = (address: string) => address.slice(address.lastIndexOf(":"));
  const all = rows.flatMap((row) => row.group.nodes);
  if (by === "machine" || new Set(all.map(machineOf)).size === 1) return portOf;
  return new Set(all.map(portOf)).size === 1 ? machineOf : (address) => address;
}

function Block({ grid, rows }: { grid: Grid; rows: Row[] }) {
  const label = labeller(grid);
  const sourceOf = (node: Node) => (grid.by === "machine" ? node.primary : label(node.primary));
  const labelOf = (node: Node, group: Group) =>
    label(node.address) + (isChained(node, group) ? ` via ${sourceOf(node)}` : "");
  const busiest = worst(grid.rows.map(requestsOf)) ?? 0;
  return (
    <div class="scroll">
      <table>
        <thead>
          <tr>
            <th scope="col">Group</th>
            {grid.columns.map((name) => <th scope="col" key={name}>{name}</th>)}
            <th scope="col" class="number">Lag</th>
            <th scope="col" class="number load">Requests</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.group.name} class={isFresh(row.group) ? "trace" : ""}>
              <th scope="row" title={row.group.name}>{shortName(row.group)}</th>
              {row.cells.map((cell, column) => (
                <td key={column}>
                  {cell.map((node) => (
                    <Place
                      key={node.address}
                      node={node}
                      group={row.group}
                      label={labelOf(node, row.group)}
                    />
                  ))}
                </td>
              ))}
              <td class="number">{text.millis(lagOf(row))}</td>
              <td class="load">
                <Share part={requestsOf(row) ?? 0} whole={busiest}>
                  {text.rate(requestsOf(row))}
                </Share>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Rows({ grid }: { grid: Grid }) {
  const { rows } = grid;
  const half = rows.length > BLOCK_ROWS_MAX ? Math.ceil(rows.length / 2) : rows.length;
  return (
    <div class="rows">
      <Block grid={grid} rows={rows.slice(0, half)} />
      {half < rows.length && <Block grid={grid} rows={rows.slice(half)} />}
    </div>
  );
}

// Every group gets room for the longest name and for the largest number of nodes.
export function Marks({ grid: { rows } }: { grid: Grid }) {
  const longest = Math.max(...rows.map((row) => shortName(row.group).length));
  const style = {
    "--name": `${Math.min(longest, NAME_LENGTH_MAX)}ch`,
    "--nodes": `${Math.max(...rows.map((row) => row.nodes.length))}`,
  };
  return (
    <ul class="marks" aria-label="Groups" style={style}>
      {rows.map(({ group, cells }) => (
        <li key={group.name} class={isFresh(group) ? "trace" : ""}>
          <span title={group.name}>{shortName(group)}</span>
          {cells.flat().map((node) => <Place key={node.address} node={node} group={group} />)}
        </li>
      ))}
    </ul>
  );
}
