// The tabs of a node: its charts, and what it reports on request.
import type { ComponentChildren, JSX } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import { may, post } from "./api";
import type { Role } from "./api";
import { ALL_MEASURES, HistoryFailure, Tiles, useHistory } from "./charts";
import { Console } from "./console";
import { SLOW_COLUMNS } from "./latency";
import type { SlowEntry } from "./latency";
import { Locked, Session } from "./operation";
import { Empty, Loading, Share, Table, figure } from "./parts";
import type { Column } from "./parts";
import { RangePicker } from "./range";
import { href } from "./route";
import type { Node, Store } from "./store";
import * as text from "./text";

function useReply<T>(path: string, node: Node): [T | null, string] {
  const [reply, setReply] = useState<T | null>(null);
  const [error, setError] = useState("");
  useEffect(() => {
    post<T>(path, { node: node.address }).then(setReply, (why: Error) => setError(why.message));
  }, []);
  return [reply, error];
}

interface ListProps<Row> {
  error: string;
  columns: Column<Row>[];
  rows: Row[] | null | undefined;
  empty: string;
  note?: ComponentChildren;
}

function List<Row>({ error, columns, rows, empty, note }: ListProps<Row>) {
  if (error) return <p role="alert">{error}</p>;
  if (!rows) return <Loading />;
  return (
    <div class="panel">
      {rows.length > 0 ? <Table columns={columns} rows={rows} tall /> : <Empty title={empty} />}
      {note && <footer><p class="hint">{note}</p></footer>}
    </div>
  );
}

interface TabProps {
  node: Node;
  store: Store;
}

function Charts({ node, store }: TabProps) {
  const history = useHistory(store, node.address);
  return (
    <>
      <HistoryFailure history={history} />
      <Tiles history={history} measures={ALL_MEASURES} />
    </>
  );
}

function Slow({ node }: TabProps) {
  const [entries, error] = useReply<SlowEntry[]>("/api/node/slow", node);
  const columns = [...SLOW_COLUMNS, { name: "Client", cell: (entry: SlowEntry) => entry.client }];
  return <List error={error} columns={columns} rows={entries} empty="No command was slow" />;
}

function Latency({ node }: TabProps) {
  type Command = { name: string; calls: number; us: number; p99_us: number; tool?: boolean };
  const [all, error] = useReply<Command[]>("/api/node/latency", node);
  const commands = all?.filter((command) => !command.tool);
  const total = commands?.reduce((sum, command) => sum + command.us, 0) || 1;
  const share = ({ us }: Command) => (
    <Share part={us} whole={total}>{text.percent((us * 100) / total)}</Share>
  );
  const columns: Column<Command>[] = [
    { name: "Command", class: "mono", cell: (each) => each.name, order: (each) => each.name },
    { name: "Share of time", class: "number", cell: share, order: (each) => each.us },
    figure("Calls", (each) => each.calls, text.count),
    figure("Mean", (each) => each.us / (each.calls || 1), text.micros),
    figure("p99", (each) => each.p99_us || null, text.micros),
  ];
  const present = href(`/latency?node=${encodeURIComponent(node.address)}`);
  return (
    <List
      error={error}
      columns={columns}
      rows={commands?.toSorted((a, b) => b.us - a.us)}
      empty="No command of an application has run"
      note={<>These are totals since the node started. <a href={present}>See what runs now.</a></>}
    />
  );
}

function Clients({ node }: TabProps) {
  type Client = Record<string, string>;
  const [clients, error] = useReply<Client[]>("/api/node/clients", node);
  const words = (name: string, field: string) => {
    const of = (client: Client) => client[field] ?? "";
    return { name, cell: of, order: of };
  };
  const number = (field: string) => (client: Client) => (client[field] ? +client[field] : null);
  const seconds = (value: number | null) => (value === null ? "–" : text.span(value * 1000));
  const columns: Column<Client>[] = [
    words("Address", "addr"),
    words("Name", "name"),
    words("User", "user"),
    words("Last command", "cmd"),
    figure("Age", number("age"), seconds),
    figure("Idle", number("idle"), seconds),
    figure("Memory", number("tot-mem"), text.bytes),
  ];
  return <List error={error} columns={columns} rows={clients} empty="No client is connected" />;
}

function Settings({ node }: TabProps) {
  type Setting = { name: string; values: string[] };
  type Reply = { nodes: string[]; settings: Setting[]; errors: string[] };
  const [reply, error] = useReply<Reply>("/api/node/settings", node);
  const columns: Column<Setting>[] = [
    { name: "Setting", class: "mono", cell: (setting) => setting.name },
    ...(reply?.nodes ?? []).map((name, at) => ({
      name,
      class: "wrap",
      cell: (setting: Setting) => setting.values[at],
    })),
  ];
  return (
    <List
      error={error || (reply?.errors.join("; ") ?? "")}
      columns={columns}
      rows={reply?.settings}
      empty="All nodes of this group have the same settings"
    />
  );
}

const TABS: { name: string; role: Role; Part: (props: TabProps) => JSX.Element }[] = [
  { name: "Charts", role: "look", Part: Charts },
  { name: "Slow log", role: "read", Part: Slow },
  { name: "Latency", role: "look", Part: Latency },
  { name: "Clients", role: "look", Part: Clients },
  { name: "Settings", role: "look", Part: Settings },
  {
    name: "Console",
    role: "edit",
    Part: ({ node }) => <Console node={node.address} keys={node.keys} />,
  },
];

export function Insight({ node, store }: TabProps) {
  const { user } = useContext(Session);
  const [wanted, choose] = useState(TABS[0]);
  // The history of a silent node is still known, but the node cannot be asked for anything else.
  const chosen = node.state === "up" ? wanted : TABS[0];
  const obstacleOf = (tab: (typeof TABS)[number]) => {
    return tab === TABS[0] || node.state === "up" ? undefined : "the node does not answer";
  };
  return (
    <>
      <div class="tabs">
        {TABS.map((tab) => (
          <button
            key={tab.name}
            type="button"
            aria-pressed={tab === chosen}
            disabled={obstacleOf(tab) !== undefined}
            title={obstacleOf(tab)}
            onClick={() => choose(tab)}
          >
            {tab.name}
          </button>
        ))}
        {chosen === TABS[0] && <RangePicker />}
      </div>
      {chosen.role === "look" || may(user, chosen.role) ? (
        <chosen.Part key={`${node.address} ${chosen.name}`} node={node} store={store} />
      ) : (
        <Locked what={`The ${chosen.name.toLowerCase()}`} role={chosen.role} />
      )}
    </>
  );
}
