// The picture of a deployment, from the top: clients, proxies, groups, and what watches or follows
// the groups. The number of nodes decides how much is shown of each.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Cards } from "./cards";
import { Marks, Rows } from "./dense";
import { Legend, Mark, levelOf, stateOf } from "./marks";
import { Empty, Panel, byName } from "./parts";
import { followersOf, isFresh } from "./places";
import type { Follower, Grid } from "./places";
import { Proxies, ProxyList } from "./proxies";
import { nodeLink } from "./route";
import type { Group, Node, Store } from "./store";
import * as text from "./text";

const CARDS_MAX = 12; // nodes
const ROWS_MAX = { nodes: 120, groups: 40 };
const TRACES_MAX = 3;
const NARROW = matchMedia("(max-width: 700px)");

const PICTURES = { cards: Cards, rows: Rows, marks: Marks };
export type Density = keyof typeof PICTURES;

export function useDensity({ rows }: Grid): Density {
  const [isNarrow, setNarrow] = useState(NARROW.matches);
  useEffect(() => {
    const onChange = () => setNarrow(NARROW.matches);
    NARROW.addEventListener("change", onChange);
    return () => NARROW.removeEventListener("change", onChange);
  }, []);
  const nodes = rows.flatMap((row) => row.nodes).length;
  if (nodes > ROWS_MAX.nodes || rows.length > ROWS_MAX.groups) return "marks";
  return nodes > CARDS_MAX || isNarrow ? "rows" : "cards";
}

// A failover is over before anybody sees it, so it is described for some minutes afterwards.
function Traces({ groups }: { groups: Group[] }) {
  const all = groups.filter(isFresh).sort((a, b) => b.changed - a.changed);
  if (all.length === 0) return null;
  const silence = (ms: number) => (ms ? `, which was silent for ${(ms / 1000).toFixed(1)} s` : "");
  return (
    <ul class="traces" aria-label="New primaries">
      {all.slice(0, TRACES_MAX).map(({ name, changed, primary, former, silent_ms }) => (
        <li key={name}>
          <time>{text.clock(changed)}</time>
          {`${name}: ${primary} took over from ${former}${silence(silent_ms)}.`}
        </li>
      ))}
      {all.length > TRACES_MAX && (
        <li>The primary also changed in {text.plural(all.length - TRACES_MAX, "other group")}.</li>
      )}
    </ul>
  );
}

function Tier({ name, children }: { name: string; children: ComponentChildren[] }) {
  if (children.length === 0) return null;
  return (
    <div class="tier aside">
      <h3>{name}</h3>
      <ul aria-label={name}>{children}</ul>
    </div>
  );
}

const sentinelChip = (node: Node) => (
  <li key={node.address}>
    <a class={`chip ${levelOf(node)}`} href={nodeLink(node.address)}>
      <Mark node={node} /> {node.address}
      {stateOf(node) !== "up" && <small>{stateOf(node)}</small>}
    </a>
  </li>
);

const followerChip = ({ name, level, state, lag_ms }: Follower) => (
  <li key={name} class={`chip ${level}`}>
    {name} <small>{level ? state.replace("_", " ") : `${text.millis(lag_ms)} behind`}</small>
  </li>
);

export function Topology(props: { store: Store; grid: Grid; density: Density }) {
  const { store, grid, density } = props;
  const { groups, proxies, totals } = store.summary!;
  const nodes = [...store.nodes.values()].sort((a, b) => byName(a.address, b.address));
  const Picture = PICTURES[density];
  // The connections of the servers are not those of the clients if proxies stand between them.
  const running = proxies.filter((proxy) => proxy.state !== "down" && proxy.clients !== null);
  const viaProxies = running.length ? running.reduce((sum, each) => sum + each.clients!, 0) : null;
  return (
    <Panel title="Topology" tools={<Legend nodes={nodes} />}>
      {groups.length === 0 ? (
        <Empty title="No group is known yet">
          The groups appear here as soon as one of the servers in the dashboard's URLs answers.
        </Empty>
      ) : (
        <div class="topology">
          <Traces groups={groups} />
          <div class="clients">
            <strong>Clients</strong>
            <small>
              {proxies.length > 0
                ? `Connections to the proxies: ${text.count(viaProxies)}`
                : `Connections: ${text.count(totals.clients)}`}
            </small>
          </div>
          {proxies.length > 0 && <Proxies proxies={proxies} />}
          <div class="groups"><Picture grid={grid} /></div>
          <Tier name="Sentinels">
            {nodes.filter((node) => node.role === "sentinel").map(sentinelChip)}
          </Tier>
          {density !== "cards" && (
            <>
              <Tier name="Other sites">{followersOf(nodes, "site").map(followerChip)}</Tier>
              <Tier name="Relays">{followersOf(nodes, "relay").map(followerChip)}</Tier>
            </>
          )}
        </div>
      )}
      <footer><ProxyList /></footer>
    </Panel>
  );
}
