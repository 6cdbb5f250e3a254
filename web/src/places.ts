// Where the nodes stand in the topology. A place depends only on the address and the zone of a
// node, so that the node keeps it when its role or its state changes.
import { byName } from "./parts";
import type { Group, Node, Store } from "./store";

const COLUMNS_MAX = 8; // with more zones or machines, the columns only number the nodes of a group
const TRACE_MS = 600_000; // for so long a change of the primary stays marked

export interface Row {
  group: Group;
  nodes: Node[];
  cells: Node[][]; // for each column
}

export interface Grid {
  by: "zone" | "machine" | "number";
  columns: string[];
  rows: Row[];
}

export const machineOf = (address: string) => address.slice(0, address.lastIndexOf(":"));
export const isFresh = (group: Group) => Date.now() - group.changed < TRACE_MS;
export const wasPrimary = (node: Node, group: Group) =>
  isFresh(group) && group.former === node.address;

// The greatest of the figures that are known.
export function worst(figures: (number | null)[]): number | null {
  const known = figures.filter((each) => each !== null);
  return known.length > 0 ? Math.max(...known) : null;
}

// Columns show what the loss of a zone or a machine would take. Machines say nothing if each of
// them has only one node of several groups.
function chooseColumns(all: Node[], groups: number): Grid["by"] {
  const zones = new Set(all.map((node) => node.zone).filter(Boolean)).size;
  if (zones > 1 && zones <= COLUMNS_MAX) return "zone";
  const machines = new Set(all.map((node) => machineOf(node.address))).size;
  const isTelling = groups === 1 || (machines > 1 && machines < all.length);
  return isTelling && machines <= COLUMNS_MAX ? "machine" : "number";
}

export function gridOf(store: Store): Grid {
  const groups = store.summary!.groups.map((group) => ({
    group,
    nodes: group.nodes.toSorted(byName).flatMap((address) => store.nodes.get(address) ?? []),
  }));
  const by = chooseColumns(groups.flatMap((each) => each.nodes), groups.length);
  const columnOf = (node: Node, number: number) => {
    if (by === "zone") return `zone ${node.zone || "unknown"}`;
    return by === "machine" ? machineOf(node.address) : `Node ${number + 1}`;
  };
  const columns = [...new Set(groups.flatMap((each) => each.nodes.map(columnOf)))].sort(byName);
  const rows = groups.map(({ group, nodes }) => ({
    group,
    nodes,
    cells: columns.map((name) => nodes.filter((node, number) => columnOf(node, number) === name)),
  }));
  return { by, columns, rows };
}

// Another site, or a relay or backup recorder, that receives the writes of the node `source`.
export interface Follower {
  kind: "site" | "relay";
  name: string;
  source: string;
  state: string;
  level: string;
  lag_ms: number | null;
}

function siteLevel(state: string): string {
  if (state === "online") return "";
  return state === "down" || state === "refused" ? "bad" : "warn";
}

// A follower of several nodes is listed once, with its worst state and lag. What a silent node
// last reported is left out, because it may no longer be true.
export function followersOf(nodes: Node[], kind: Follower["kind"]): Follower[] {
  const found = new Map<string, Follower>();
  for (const node of nodes.filter((each) => each.state === "up")) {
    const relays = node.relays.map((each) => ({ ...each, name: each.address, state: "online" }));
    for (const { name, state, lag_ms } of kind === "site" ? node.sites : relays) {
      const next = { kind, name, source: node.address, state, level: siteLevel(state), lag_ms };
      const last = found.get(name) ?? next;
      const isWorse = next.level === "bad" || (next.level !== "" && last.level === "");
      found.set(name, { ...(isWorse ? next : last), lag_ms: worst([last.lag_ms, lag_ms]) });
    }
  }
  return [...found.values()].sort((a, b) => byName(a.name, b.name));
}
