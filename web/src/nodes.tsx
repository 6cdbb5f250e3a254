// The view Nodes: a sortable table of all nodes, below the details of the chosen one.
import { useContext } from "preact/hooks";
import { NodeTags } from "./cards";
import { fullness } from "./charts";
import type { Measure } from "./charts";
import { Insight } from "./insight";
import { Mark, levelOf, stateOf } from "./marks";
import { Action, Session } from "./operation";
import { Empty, Facts, Linked, Panel, Share, Table, byName, figure } from "./parts";
import type { Column } from "./parts";
import { followersOf } from "./places";
import { nodeLink, query, setQuery } from "./route";
import { NewReplica, Servers } from "./servers";
import { spills } from "./store";
import type { Node, Store } from "./store";
import * as text from "./text";

function NodeFacts({ node, store, group }: { node: Node; store: Store; group: string }) {
  const list = (lines: string[]) =>
    lines.length > 0 ? lines.map((line) => <div><Linked words={line} store={store} /></div>) : "";
  const isReplica = node.role === "replica";
  const behind = `${text.millis(node.lag_ms)}, ${text.bytes(node.behind_bytes)}`;
  const disk = `${text.count(node.disk_values ?? null)} values`;
  const replicas = [...store.nodes.values()].filter(
    (each) => each.role === "replica" && each.primary === node.address,
  );
  const followers = (kind: "site" | "relay") =>
    followersOf([node], kind).map(
      ({ name, level, state, lag_ms }) => `${name}, ${level ? state : text.millis(lag_ms)}`,
    );
  return (
    <Facts
      facts={[
        ["State", `${stateOf(node)}, since ${text.clock(node.since)}`],
        ["Group", group],
        ["Follows", list(isReplica ? [node.primary] : [])],
        ["Behind", isReplica ? behind : ""],
        ["Replicas", list(replicas.map((each) => each.address).sort(byName))],
        ["Other sites", list(followers("site"))],
        ["Relays", list(followers("relay"))],
        ["On disk", node.disk_status ? `${disk} (${node.disk_status})` : ""],
        ["Zone", node.zone],
        ["Version", node.version],
        ["Started", node.started === null ? "" : text.clock(node.started)],
      ]}
    />
  );
}

function Details({ node, store }: { node: Node; store: Store }) {
  const { plan } = useContext(Session);
  const promote = () => plan({ path: "/api/promote", fields: { node: node.address } });
  const remove = () => plan({ path: "/api/nodes/remove", fields: { node: node.address } });
  const group = store.summary!.groups.find((each) => each.nodes.includes(node.address));
  const isIdle = store.summary!.kind === "cluster" && group?.slots.length === 0;
  return (
    <section class="stack" aria-label={node.address}>
      <div class="panel node">
        <header>
          <h2><Mark node={node} /> {node.address}</h2>
          <span class="tag">{node.role}</span>
          <NodeTags node={node} />
          <div class="toolbar push">
            {node.role === "replica" && (
              <Action role="operate" label="Promote" run={promote} disabled={node.state !== "up"} />
            )}
            {group && (isIdle || group.primary !== node.address) && (
              <Action role="operate" label="Remove" run={remove} />
            )}
            {node.role === "primary" && node.state === "up" && (
              <NewReplica primary={node.address} />
            )}
          </div>
        </header>
        {node.error && <p class={`notice ${levelOf(node)}`}>{node.error}</p>}
        <NodeFacts node={node} store={store} group={group?.name ?? ""} />
      </div>
      {node.role !== "sentinel" && <Insight node={node} store={store} />}
    </section>
  );
}

function Room(props: { used: number | null; limit: number | null; warns: boolean }) {
  const { used, limit, warns } = props;
  if (used === null || !limit) return <>{text.bytes(used)}</>;
  const level = warns ? fullness(used, limit) : "";
  return (
    <div title={text.memory(used, limit)}>
      <Share part={used} whole={limit} level={level}>{text.bytes(used)}</Share>
    </div>
  );
}

const DISK_COLUMNS: Column<Node>[] = [
  {
    ...figure<Node>("On disk", (node) => node.disk_bytes ?? null, text.bytes),
    cell: (node) => <Room used={node.disk_bytes ?? null} limit={node.disk_max_bytes ?? 0} warns />,
  },
  figure("Disk reads/s", (node) => node.disk_misses_per_s ?? null, text.count),
  figure("Disk wait", (node) => node.disk_wait_us ?? null, text.micros),
];

function columnsOf(store: Store, groupOf: (node: Node) => string): Column<Node>[] {
  const words = (name: string, of: (node: Node) => string) => ({ name, cell: of, order: of });
  const hasZones = [...store.nodes.values()].some((node) => node.zone);
  const hasDisks = [...store.nodes.values()].some((node) => node.disk_status);
  // The figures of a silent node are as old as its state.
  const age = (node: Node) => (node.state === "up" ? "" : `, ${text.length(node.since)}`);
  const state = (node: Node) =>
    levelOf(node) ? (
      <span class={`tag ${levelOf(node)}`}>{stateOf(node) + age(node)}</span>
    ) : (
      stateOf(node)
    );
  const link = (node: Node) => (
    <a class="named" href={nodeLink(node.address)}><Mark node={node} /> {node.address}</a>
  );
  return [
    { name: "Node", cell: link, order: (node) => node.address },
    words("Role", (node) => node.role),
    ...(store.summary!.groups.length > 1 ? [words("Group", groupOf)] : []),
    ...(hasZones ? [words("Zone", (node) => node.zone)] : []),
    { name: "State", cell: state, order: stateOf },
    figure("Requests/s", (node) => node.requests_per_s, text.count),
    figure("p99", (node) => node.p99_us, text.micros),
    figure("CPU", (node) => node.cpu_percent, text.percent),
    figure("Hit rate", (node) => node.hit_percent, text.percent),
    figure("Lag", (node) => node.lag_ms, text.millis),
    {
      ...figure<Node>("Memory", (node) => node.memory_bytes, text.bytes),
      cell: (node) => (
        <Room used={node.memory_bytes} limit={node.memory_max_bytes} warns={!spills(node)} />
      ),
    },
    ...(hasDisks ? DISK_COLUMNS : []),
    figure("Keys", (node) => node.keys, text.count),
    figure("Clients", (node) => node.clients, text.count),
    figure(
      "Up",
      (node) => (node.started === null || node.state !== "up" ? null : Date.now() - node.started),
      (ms) => (ms === null ? "–" : text.span(ms)),
    ),
  ];
}

function Counts({ nodes }: { nodes: Node[] }) {
  const count = (is: (node: Node) => boolean) => nodes.filter(is).length;
  const highest = (measure: Measure, show: (value: number | null) => string) => {
    const known = nodes.filter((node) => node.state === "up" && node[measure] !== null);
    const node = known.sort((a, b) => b[measure]! - a[measure]!).at(0);
    if (!node) return show(null);
    return <>{show(node[measure])} <a href={nodeLink(node.address)}>{node.address}</a></>;
  };
  return (
    <div class="panel counts">
      <Facts
        large
        facts={[
          ["Healthy", `${count((node) => stateOf(node) === "up")} of ${nodes.length}`],
          ["Primaries", count((node) => node.role === "primary")],
          ["Replicas", count((node) => node.role === "replica")],
          ["Sentinels", count((node) => node.role === "sentinel") || ""],
          ["Voters", count((node) => node.voter) || ""],
          ["Most CPU", highest("cpu_percent", text.percent)],
          ["Highest p99", highest("p99_us", text.micros)],
          ["Most memory", highest("memory_bytes", text.bytes)],
          ["Most lag", highest("lag_ms", text.millis)],
        ]}
      />
    </div>
  );
}

const rankOf = (node: Node) => (stateOf(node) === "up" ? 1 : 0); // problems first

export function Nodes({ store, chosen, filter }: { store: Store; chosen: string; filter: string }) {
  const groups = new Map(
    store.summary!.groups.flatMap((group) => group.nodes.map((address) => [address, group.name])),
  );
  const groupOf = (node: Node) => groups.get(node.address) ?? "";
  const all = [...store.nodes.values()];
  const wordsOf = (node: Node) =>
    [node.address, node.role, stateOf(node), groupOf(node), node.zone].join(" ").toLowerCase();
  const nodes = all
    .filter((node) => wordsOf(node).includes(filter.toLowerCase()))
    .sort((a, b) => rankOf(a) - rankOf(b) || byName(a.address, b.address));
  const shown = !chosen && all.length === 1 ? all[0] : store.nodes.get(chosen);
  const classOf = (node: Node) =>
    `${node.state === "up" ? "" : "stale"} ${node.address === chosen ? "chosen" : ""}`;
  return (
    <>
      {chosen && !shown && <p class="notice">There is no node {chosen}.</p>}
      {!filter && (shown ? <Details node={shown} store={store} /> : <Counts nodes={all} />)}
      <Panel
        title="All nodes"
        hint={filter ? `${nodes.length} of ${all.length} match the search` : undefined}
        tools={<Servers store={store} />}
      >
        {nodes.length > 0 ? (
          <Table
            columns={columnsOf(store, groupOf)}
            rows={nodes}
            keyOf={(node) => node.address}
            classOf={classOf}
            sorting={[query("sort"), (sort) => setQuery("sort", sort)]}
          />
        ) : (
          <Empty title="No node matches">
            The search looks at the address, role, state, group and zone of each node.
          </Empty>
        )}
      </Panel>
    </>
  );
}
