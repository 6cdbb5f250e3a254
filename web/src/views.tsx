// The three views: Overview, Nodes, Activity.
import { useContext } from "preact/hooks";
import { Charts } from "./charts";
import { Insight } from "./insight";
import { Mark, stateOf } from "./marks";
import { Action, Session } from "./operation";
import { NewReplica, Proxies, Servers } from "./servers";
import type { Entry, Node, Problem, Store } from "./store";
import * as text from "./text";
import { Sentinels, Topology, nodeLink } from "./topology";

const PROBLEMS_MAX = 5; // shown at once, the worst first

function Numbers({ store }: { store: Store }) {
  const totals = store.summary!.totals;
  const numbers = [
    ["Requests", `${text.count(totals.requests_per_s)}/s`],
    ["Clients", text.count(totals.clients)],
    ["Memory", text.memory(totals.memory_bytes, totals.memory_max_bytes)],
    ["Keys", text.count(totals.keys)],
  ];
  return (
    <dl class="numbers">
      {numbers.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

// Addresses of nodes lead to them.
function Linked({ words, store }: { words: string; store: Store }) {
  const parts = words.split(/(\S+:\d+)/);
  return (
    <span>
      {parts.map((part) =>
        store.nodes.has(part) ? <a key={part} href={nodeLink(part)}>{part}</a> : part,
      )}
    </span>
  );
}

function Problems({ store }: { store: Store }) {
  const list = (problems: Problem[]) =>
    problems.map((problem) => (
      <li key={problem.text} class={problem.level}>
        <Linked words={problem.text} store={store} />
        <time title={text.clock(problem.since)}>{text.length(problem.since)}</time>
      </li>
    ));
  const all = store.summary!.problems;
  const isLong = all.length > PROBLEMS_MAX + 1;
  const first = isLong ? all.slice(0, PROBLEMS_MAX) : all;
  return (
    <>
      <ul class="problems" aria-live="polite" aria-label="Problems">{list(first)}</ul>
      {isLong && (
        <details>
          <summary>{`${all.length - PROBLEMS_MAX} more problems`}</summary>
          <ul class="problems" aria-label="More problems">{list(all.slice(PROBLEMS_MAX))}</ul>
        </details>
      )}
    </>
  );
}

export function Overview({ store }: { store: Store }) {
  return (
    <>
      <Problems store={store} />
      <Numbers store={store} />
      <Charts activity={store.activity} />
      <Topology store={store} />
      <Sentinels store={store} />
      <Proxies />
    </>
  );
}

function Panel({ node, store }: { node: Node; store: Store }) {
  const { plan } = useContext(Session);
  const promote = () => plan({ path: "/api/promote", fields: { node: node.address } });
  const remove = () => plan({ path: "/api/nodes/remove", fields: { node: node.address } });
  const group = store.summary!.groups.find((each) => each.nodes.includes(node.address));
  const isIdle = store.summary!.kind === "cluster" && group?.slots.length === 0;
  const facts = [
    ["Role", node.role === "replica" ? `replica of ${node.primary}` : node.role],
    ["State", `${stateOf(node)}, since ${text.clock(node.since)}`],
    ["Error", node.error],
    ["Behind", node.role === "replica" ? text.bytes(node.behind_bytes) : ""],
    ["Memory", text.memory(node.memory_bytes, node.memory_max_bytes)],
    ["Requests", `${text.count(node.requests_per_s)}/s`],
    ["Clients", text.count(node.clients)],
    ["Keys", text.count(node.keys)],
    ["Zone", node.zone],
    ["Version", node.version],
    ["Started", node.started === null ? "" : text.clock(node.started)],
  ].filter(([, value]) => value !== "");
  return (
    <section class="panel" aria-label={node.address}>
      <h2><Mark node={node} /> {node.address}</h2>
      <dl>
        {facts.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {node.role !== "sentinel" && <Charts node={node.address} activity={store.activity} />}
      {node.role === "replica" && (
        <Action role="operate" label="Promote" run={promote} disabled={node.state !== "up"} />
      )}{" "}
      {group && (isIdle || group.primary !== node.address) && (
        <Action role="operate" label="Remove" run={remove} />
      )}
      {node.role === "primary" && node.state === "up" && <NewReplica primary={node.address} />}
      {node.role !== "sentinel" && node.state === "up" && <Insight node={node} />}
    </section>
  );
}

const rankOf = (node: Node) => (stateOf(node) === "up" ? 1 : 0); // problems first

export function Nodes({ store, chosen, filter }: { store: Store; chosen: string; filter: string }) {
  const groupOf = new Map(
    store.summary!.groups.flatMap((group) => group.nodes.map((address) => [address, group.name])),
  );
  const nodes = [...store.nodes.values()]
    .filter((node) => `${node.address} ${node.role} ${stateOf(node)}`.includes(filter))
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.address < b.address ? -1 : 1));
  const panel = store.nodes.get(chosen);
  return (
    <>
      {panel && <Panel node={panel} store={store} />}
      {chosen && !panel && <p>There is no node {chosen}.</p>}
      <div class="scroll">
        <table class="nodes">
          <thead>
            <tr>
              {["Node", "Role", "Group", "State"].map((name) => (
                <th scope="col" key={name}>{name}</th>
              ))}
              {["Behind", "Memory", "Requests/s", "Keys", "Up"].map((name) => (
                <th scope="col" class="number" key={name}>{name}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {nodes.map((node) => (
              <tr key={node.address} class={node.state === "up" ? "" : "stale"}>
                <th scope="row">
                  <a href={nodeLink(node.address)} aria-current={node.address === chosen}>
                    <Mark node={node} /> {node.address}
                  </a>
                </th>
                <td>{node.role}</td>
                <td>{groupOf.get(node.address) ?? ""}</td>
                <td>{stateOf(node)}</td>
                <td class="number">
                  {node.role === "replica" ? text.bytes(node.behind_bytes) : ""}
                </td>
                <td class="number">{text.memory(node.memory_bytes, node.memory_max_bytes)}</td>
                <td class="number">{text.count(node.requests_per_s)}</td>
                <td class="number">{text.count(node.keys)}</td>
                <td class="number">{text.length(node.started)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {!panel && <Servers store={store} />}
    </>
  );
}

export function Activity({ entries }: { entries: Entry[] }) {
  if (entries.length === 0)
    return (
      <p>
        Nothing has happened to the nodes. New primaries and silent nodes will stand here.
      </p>
    );
  return (
    <ol class="activity">
      {entries.toReversed().map((entry) => (
        <li key={entry.number}>
          <time>{text.clock(entry.time)}</time>
          <span>{entry.text}</span>
        </li>
      ))}
    </ol>
  );
}
