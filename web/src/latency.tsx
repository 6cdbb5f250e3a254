// The view Latency: which commands, nodes and keys take the servers' time at present.
import { useContext, useState } from "preact/hooks";
import { get, may, post } from "./api";
import { HistoryFailure, Tiles, useHistory } from "./charts";
import { keyLink } from "./data";
import { Action, Locked, Session } from "./operation";
import { Empty, Failure, Loading, Panel, Share, Table, byName, figure } from "./parts";
import type { Column } from "./parts";
import { worst } from "./places";
import { usePoll } from "./poll";
import type { Polled } from "./poll";
import { RangePicker } from "./range";
import { nodeLink, query, setQuery } from "./route";
import type { Store } from "./store";
import * as text from "./text";
import type { Bytes } from "./text";
import { joinWords } from "./words";

const COMMANDS_MS = 5000;
const SLOW_LOG_MS = 10_000;
const ERRORS_MAX = 3;

interface Command {
  name: string;
  calls_per_s: number | null;
  time_percent: number | null;
  mean_us: number | null;
  p99_us: number | null;
  slowest_node: string;
}

interface NodeLatency {
  address: string;
  calls_per_s: number | null;
  p99_us: number | null;
}

interface Report {
  window_ms: number;
  commands: Command[];
  nodes: NodeLatency[];
  errors: string[];
}

export interface SlowEntry {
  time: number;
  us: number;
  words: Bytes[];
  client: string;
}

interface HotKey {
  key: Bytes;
  node: string;
  share_percent: number;
}

const link = (address: string) => address && <a href={nodeLink(address)}>{address}</a>;

export const SLOW_COLUMNS: Column<SlowEntry>[] = [
  { name: "Time", cell: ({ time }) => <time>{text.clock(time)}</time>, order: ({ time }) => time },
  figure("Took", (each) => each.us, text.micros),
  { name: "Command", class: "mono wrap fill command", cell: (each) => joinWords(each.words) },
];

// The nodes that could not be asked are missing from the figures.
function Errors({ errors = [] }: { errors?: string[] }) {
  if (errors.length === 0) return null;
  const rest = errors.length - ERRORS_MAX;
  return (
    <footer class="errors">
      <div role="alert">
        {errors.slice(0, ERRORS_MAX).map((error) => <div key={error}>{error}</div>)}
        {rest > 0 && <div>{`and ${text.plural(rest, "more error")}`}</div>}
      </div>
    </footer>
  );
}

function Commands({ polled, hasNodes }: { polled: Polled<Report>; hasNodes: boolean }) {
  const { reply } = polled;
  const share = ({ time_percent }: Command) => (
    <Share part={time_percent ?? 0} whole={100}>{text.percent(time_percent)}</Share>
  );
  const columns: Column<Command>[] = [
    { name: "Command", class: "mono", cell: (each) => each.name, order: (each) => each.name },
    { name: "Share of time", class: "number fill", cell: share, order: (e) => e.time_percent },
    figure("Calls", (each) => each.calls_per_s, text.rate),
    figure("Mean", (each) => each.mean_us, text.micros),
    figure("p99", (each) => each.p99_us, text.micros),
  ];
  if (hasNodes) columns.push({ name: "Slowest node", cell: (each) => link(each.slowest_node) });
  const rows = reply?.commands.toSorted((a, b) => (b.time_percent ?? 0) - (a.time_percent ?? 0));
  const hint = reply?.window_ms ? `in the last ${text.span(reply.window_ms)}` : undefined;
  return (
    <Panel title="Commands" hint={hint}>
      <Failure what="The statistics of the commands" polled={polled} />
      {!rows && !polled.error && <Loading />}
      {rows?.length === 0 && (
        <Empty title="No command was measured">
          The commands of applications are listed here, with the most expensive one first. Those
          of monitoring and replication are left out.
        </Empty>
      )}
      {!!rows?.length && <Table columns={columns} rows={rows} keyOf={(each) => each.name} tall />}
      <Errors errors={reply?.errors} />
    </Panel>
  );
}

function NodeList({ polled: { reply, error } }: { polled: Polled<Report> }) {
  const rows = reply?.nodes.toSorted((a, b) => (b.p99_us ?? -1) - (a.p99_us ?? -1)) ?? [];
  const slowest = worst(rows.map((each) => each.p99_us)) ?? 0;
  const bar = ({ p99_us }: NodeLatency) => (
    <Share part={p99_us ?? 0} whole={slowest}>{text.micros(p99_us)}</Share>
  );
  const columns: Column<NodeLatency>[] = [
    { name: "Node", cell: (each) => link(each.address), order: (each) => each.address },
    { name: "p99", class: "number fill", cell: bar, order: (each) => each.p99_us },
    figure("Calls", (each) => each.calls_per_s, text.rate),
  ];
  return (
    <Panel title="Latency by node" hint="99 % of the commands were faster">
      {!reply && !error && <Loading />}
      {rows.length > 0 && <Table columns={columns} rows={rows} keyOf={(e) => e.address} tall />}
      {rows.length === 0 && (reply || error) && <Empty title="No node was measured" />}
    </Panel>
  );
}

function SlowLog({ node, hasNodes }: { node: string; hasNodes: boolean }) {
  type Entry = SlowEntry & { node: string };
  const { user } = useContext(Session);
  const polled = usePoll(
    may(user, "read") ? `slow ${node}` : "",
    // The log of all nodes has only the newest entries, so that of one node is read by itself.
    async () =>
      node
        ? { entries: await post<Entry[]>("/api/node/slow", { node }), errors: [] }
        : get<{ entries: Entry[]; errors: string[] }>("/api/slow"),
    () => SLOW_LOG_MS,
  );
  const last: Column<Entry> = hasNodes
    ? { name: "Node", cell: (each) => link(each.node), order: (each) => each.node }
    : { name: "Client", cell: (each) => each.client };
  const rows = polled.reply?.entries;
  if (user && !may(user, "read"))
    return (
      <Panel title="Slow log">
        <Locked what="The slow log contains keys and values, so it" role="read" />
      </Panel>
    );
  return (
    <Panel title="Slow log" hint="newest first">
      <Failure what="The slow log" polled={polled} />
      {!rows && !polled.error && <Loading />}
      {rows?.length === 0 && (
        <Empty title="The slow log is empty">
          A command is logged when it takes longer than the setting slowlog-log-slower-than.
        </Empty>
      )}
      {!!rows?.length && <Table<Entry> columns={[...SLOW_COLUMNS, last]} rows={rows} tall />}
      <Errors errors={polled.reply?.errors} />
    </Panel>
  );
}

const HOT_COLUMNS: Column<HotKey>[] = [
  {
    name: "Key",
    class: "mono wrap command",
    cell: ({ key }) => <a href={keyLink({ key })}>{joinWords([key])}</a>,
  },
  {
    name: "Share of the work",
    class: "number",
    cell: ({ share_percent: part }) => <Share part={part} whole={100}>{text.percent(part)}</Share>,
  },
  { name: "Node", cell: (each) => link(each.node) || "–" },
];

function HotKeys() {
  type Found = { source: string; keys: HotKey[]; errors: string[] };
  const [found, setFound] = useState<(Found & { time: number }) | null>(null);
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  const measure = () => {
    setBusy(true);
    setError("");
    post<Found>("/api/hot-keys", {})
      .then((reply) => setFound({ ...reply, time: Date.now() }))
      .catch((why: Error) => setError(why.message))
      .finally(() => setBusy(false));
  };
  const label = isBusy ? "Measuring…" : "Find the hottest keys";
  return (
    <Panel
      title="Hottest keys"
      hint={found ? `measured on the ${found.source} at ${text.clock(found.time)}` : undefined}
      tools={<Action role="read" label={label} run={measure} disabled={isBusy} />}
    >
      {error && <p role="alert">{error}</p>}
      {!found && (
        <Empty title={isBusy ? "The keys are being measured" : "Not measured yet"}>
          A measurement watches the whole deployment for about three seconds, and lists the keys
          that cause the most work.
        </Empty>
      )}
      {found?.keys.length === 0 && <Empty title="No key was found during the measurement" />}
      {!!found?.keys.length && <Table columns={HOT_COLUMNS} rows={found.keys} tall />}
      <Errors errors={found?.errors} />
    </Panel>
  );
}

export function Latency({ store }: { store: Store }) {
  const servers = [...store.nodes.values()].filter((each) => each.role !== "sentinel");
  const addresses = servers.map((each) => each.address).sort(byName);
  const node = addresses.includes(query("node")) ? query("node") : "";
  const hasNodes = !node && addresses.length > 1;
  const history = useHistory(store, node);
  const polled = usePoll(
    `commands ${node}`,
    () => post<Report>("/api/latency", node ? { node } : {}),
    () => COMMANDS_MS,
  );
  return (
    <>
      <div class="toolbar">
        <select
          aria-label="Node"
          value={node}
          onChange={(event) => setQuery("node", event.currentTarget.value)}
        >
          <option value="">All nodes</option>
          {addresses.map((address) => <option key={address} value={address}>{address}</option>)}
        </select>
        <RangePicker history={history} />
      </div>
      <HistoryFailure history={history} />
      <Tiles history={history} measures={["p99_us", "requests_per_s", "cpu_percent"]} />
      <div class="pairs">
        <Commands polled={polled} hasNodes={hasNodes} />
        <SlowLog node={node} hasNodes={hasNodes} />
        <NodeList polled={polled} />
        <HotKeys />
      </div>
    </>
  );
}
