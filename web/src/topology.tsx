// The nodes by group. Places never move: a node keeps its own when its role changes.
import { Mark, stateOf } from "./marks";
import type { Group, Node, Store } from "./store";
import * as text from "./text";

const MACHINES_MAX = 8; // with a column each
const GROUPS_MAX = 40; // with a row each; more of them are marks alone
const TRACE_MS = 600_000; // for so long a change stays marked

export const nodeLink = (address: string) => `/nodes/${encodeURIComponent(address)}`;
const machineOf = (address: string) => address.slice(0, address.lastIndexOf(":"));
const isFresh = (group: Group) => Date.now() - group.changed < TRACE_MS;

function traceOf(group: Group): string {
  if (!isFresh(group)) return "";
  const silent = group.silent_ms ? `, silent for ${(group.silent_ms / 1000).toFixed(1)} s` : "";
  return `${text.clock(group.changed)} in the place of ${group.former}${silent}`;
}

function Place({ node, label }: { node: Node; label: string }) {
  return (
    <a class="place" href={nodeLink(node.address)} title={node.address}>
      <Mark node={node} /> {label}
    </a>
  );
}

// So many groups that only their marks have a place: what is wrong stands out.
function Marks({ store }: { store: Store }) {
  return (
    <ul class="marks" aria-label="Groups">
      {store.summary!.groups.map((group) => (
        <li key={group.name} class={isFresh(group) ? "trace" : ""} title={traceOf(group)}>
          <span>{group.name.replace("Group ", "")}</span>
          {group.nodes.map((address) => {
            const node = store.nodes.get(address);
            const label = node && `${address}, ${node.role}, ${stateOf(node)}`;
            return (
              node && (
                <a key={address} href={nodeLink(address)} title={label} aria-label={label}>
                  <Mark node={node} />
                </a>
              )
            );
          })}
        </li>
      ))}
    </ul>
  );
}

// A row for each group, a column for each zone or machine: one sees what its loss would take.
export function Topology({ store }: { store: Store }) {
  const groups = store.summary!.groups;
  if (groups.length > GROUPS_MAX) return <Marks store={store} />;
  const all = groups.flatMap((group) => group.nodes);
  const zoneOf = (address: string) => store.nodes.get(address)?.zone ?? "";
  const hasZones = new Set(all.map(zoneOf).filter(Boolean)).size > 1;
  const columnOf = (address: string) =>
    hasZones ? `zone ${zoneOf(address) || "unknown"}` : machineOf(address);
  const machines = [...new Set(all.map(columnOf))].sort();
  const isByMachine = machines.length > 1 && machines.length <= MACHINES_MAX;
  const width = Math.max(1, ...groups.map((group) => group.nodes.length));
  const columns = isByMachine ? machines : Array.from({ length: width }, (_, i) => `${i + 1}`);
  const placesOf = (group: Group, column: number) =>
    isByMachine
      ? group.nodes.filter((address) => columnOf(address) === columns[column])
      : group.nodes.slice(column, column + 1);
  const hasSlots = groups.some((group) => group.slots.length > 0);
  const hasTrace = groups.some(isFresh);
  return (
    <div class="scroll">
      <table class="topology">
        <thead>
          <tr>
            <th scope="col">Group</th>
            {columns.map((name) => (
              <th scope="col" key={name}>{isByMachine ? name : `Node ${name}`}</th>
            ))}
            {hasSlots && <th scope="col">Slots</th>}
            {hasTrace && <th scope="col">New primary</th>}
          </tr>
        </thead>
        <tbody>
          {groups.map((group) => (
            <tr key={group.name}>
              <th scope="row">{group.name}</th>
              {columns.map((name, column) => (
                <td key={name}>
                  {placesOf(group, column).map((address) => {
                    const node = store.nodes.get(address);
                    const port = address.slice(address.lastIndexOf(":"));
                    const label = isByMachine && !hasZones ? port : address;
                    return node && <Place key={address} node={node} label={label} />;
                  })}
                </td>
              ))}
              {hasSlots && <td>{text.slots(group.slots)}</td>}
              {hasTrace && <td class="trace">{traceOf(group)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Sentinels({ store }: { store: Store }) {
  const all = [...store.nodes.values()].filter((node) => node.role === "sentinel");
  if (all.length === 0) return null;
  return (
    <p class="sentinels">
      Sentinels: {all.map((node) => <Place key={node.address} node={node} label={node.address} />)}
    </p>
  );
}
