// The view Overview: incidents, the main figures with their charts, and the topology.
import { bandsOf, widthOf } from "./cards";
import { ALL_MEASURES, HistoryFailure, Tiles, useHistory } from "./charts";
import { Incidents } from "./incidents";
import { Empty, Panel } from "./parts";
import { gridOf } from "./places";
import { RangePicker } from "./range";
import { hasMap } from "./servers";
import type { Store, Summary } from "./store";
import * as text from "./text";
import { Topology, useDensity } from "./topology";

const EVENTS_MAX = 20;
const MAIN_MEASURES = 4; // they stand above the topology, and the others below it
const CARDS_BESIDE_EVENTS_MAX = 4; // a wider topology needs the whole row

function kindOf(store: Store): string {
  if (store.summary!.kind === "cluster") return "Cluster";
  if (hasMap(store)) return "Sharded groups";
  const nodes = [...store.nodes.values()];
  if (nodes.some((node) => node.voter)) return "Quorum";
  if (nodes.some((node) => node.role === "sentinel")) return "Sentinel";
  return nodes.length > 1 ? "Replication" : "Single server";
}

function Alerts({ alerts }: { alerts: Summary["alerts"] }) {
  if (alerts.length === 0) return <li>No alerts are set up</li>;
  const failing = alerts.filter((alert) => alert.error);
  if (failing.length === 0)
    return <li>Alerts go to {alerts.map((alert) => alert.receiver).join(", ")}</li>;
  const causes = failing.map((alert) => `${alert.receiver}: ${alert.error}`);
  return <li><span class="tag warn">Alerts do not reach {causes.join("; ")}</span></li>;
}

function Outline({ store }: { store: Store }) {
  const { groups, alerts } = store.summary!;
  const servers = [...store.nodes.values()].filter((node) => node.role !== "sentinel");
  const versions = [...new Set(servers.map((node) => node.version).filter(Boolean))].sort();
  return (
    <ul class="outline" aria-label="Outline">
      <li><strong>{kindOf(store)}</strong></li>
      {groups.length > 1 && <li>{text.plural(groups.length, "group")}</li>}
      {servers.length > 1 && <li>{text.plural(servers.length, "server")}</li>}
      {versions.length > 0 && <li>{versions.join(", ")}</li>}
      <Alerts alerts={alerts} />
    </ul>
  );
}

function RecentEvents({ store }: { store: Store }) {
  const entries = store.activity.slice(-EVENTS_MAX).reverse();
  return (
    <Panel title="Recent events">
      {entries.length === 0 ? (
        <Empty title="No events so far">Failovers and node failures will be listed here.</Empty>
      ) : (
        <ol class="recent flush" tabIndex={0}>
          {entries.map((entry) => (
            <li key={entry.number}>
              <time>{text.clock(entry.time)}</time>
              {entry.text}
            </li>
          ))}
        </ol>
      )}
    </Panel>
  );
}

export function Overview({ store }: { store: Store }) {
  const history = useHistory(store);
  const grid = gridOf(store);
  const density = useDensity(grid);
  const isOneGroup = density === "cards" && grid.rows.length === 1;
  const hasRoom = isOneGroup && widthOf(bandsOf(grid)) <= CARDS_BESIDE_EVENTS_MAX;
  const topology = (
    <div class={hasRoom ? "with-events" : ""}>
      <Topology store={store} grid={grid} density={density} />
      {hasRoom && <RecentEvents store={store} />}
    </div>
  );
  // Hundreds of nodes come before the charts, so that all of them are on the first screen.
  return (
    <>
      <Incidents store={store} />
      {density === "marks" && topology}
      <div class="toolbar">
        <Outline store={store} />
        <RangePicker history={history} />
      </div>
      <HistoryFailure history={history} />
      <Tiles history={history} measures={ALL_MEASURES.slice(0, MAIN_MEASURES)} />
      {density !== "marks" && topology}
      <Tiles history={history} measures={ALL_MEASURES.slice(MAIN_MEASURES)} />
    </>
  );
}
