// Invented deployments, in the form in which the dashboard reports them, for open() of open.mjs.

export const now = Date.now();

// A repeatable number from 0 to 1.
const noise = (seed) => Math.abs(Math.sin(seed * 12.9898) * 43758.5453) % 1;

export function makeNode(address, primary, more = {}) {
  const load = 0.5 + noise([...address].reduce((sum, each) => sum * 1.1 + each.charCodeAt(0), 0));
  return {
    address, role: primary ? "replica" : "primary", state: "up", since: now - 200_000, error: "",
    primary, linked: true, loading: false, behind_bytes: primary ? 0 : null,
    memory_bytes: Math.round(3e9 + 1e9 * load), memory_max_bytes: 2 ** 33,
    requests_per_s: Math.round((primary ? 4000 : 30_000) * load), clients: Math.round(90 * load),
    keys: 4.1e6, version: "Banyan 1.0.0", started: now - 1e9, zone: "",
    lag_ms: primary ? Math.round(4 * load) : null, cpu_percent: Math.round(25 * load),
    p99_us: Math.round(200 * load), hit_percent: 95 + load, evictions_per_s: 0, voter: false,
    errors_per_s: 0, unserved_percent: null,
    promotable: true, site: "", sites: [], relays: [], ...more,
  };
}

export function makeGroup(name, nodes, more = {}) {
  const primary = nodes.find((node) => node.role === "primary").address;
  const addresses = nodes.map((node) => node.address);
  return {
    name, primary, changed: 0, former: "", silent_ms: 0, nodes: addresses, slots: [], ...more,
  };
}

function totalsOf(nodes) {
  const primaries = nodes.filter((node) => node.role === "primary");
  const sum = (some, name) => some.reduce((total, node) => total + node[name], 0);
  const most = (name) => Math.max(...nodes.map((node) => node[name]));
  return {
    requests_per_s: sum(nodes, "requests_per_s"), clients: sum(nodes, "clients"),
    memory_bytes: sum(primaries, "memory_bytes"), keys: sum(primaries, "keys"),
    memory_max_bytes: sum(primaries, "memory_max_bytes"), p99_us: most("p99_us"),
    tool_requests_per_s: 105, hit_percent: 96.2, evictions_per_s: 0, lag_ms: most("lag_ms") || null,
    cpu_percent: most("cpu_percent"), errors_per_s: 0, unserved_percent: 0,
  };
}

// 300 samples that lead to the present figures. Samples 100 to 109 are unknown.
function makeHistory(figures, range_s) {
  const history = { end: now, step_ms: (range_s * 1000) / 300 };
  const swings = {
    requests_per_s: 0.3, p99_us: 0.6, hit_percent: 0.02, evictions_per_s: 0, memory_bytes: 0.02,
    keys: 0.02, clients: 0.05, cpu_percent: 0.3, lag_ms: 0.8, errors_per_s: 0, unserved_percent: 0,
  };
  for (const [name, swing] of Object.entries(swings))
    history[name] = Array.from({ length: 300 }, (_, i) => {
      if (figures[name] === null || (i >= 100 && i < 110)) return null;
      const wave = Math.sin((i - 299) / 23) / 2 + (noise(i + name.length) - 0.5) / 2;
      return figures[name] * (1 + swing * wave);
    });
  return history;
}

export function makeState(headline, groups, nodes, more = {}) {
  const problems = nodes
    .filter((node) => node.state === "down" || node.state === "unreachable")
    .map(({ address, state }) => `${address} is ${state}: refused.`)
    .map((text) => ({ level: "warn", text, since: now }));
  const level = headline.startsWith("Serving;") ? "fine" : "warn";
  const totals = totalsOf(nodes);
  const whole = {
    kind: "servers", slots: 0, level, headline, problems, totals, groups, nodes, proxies: [],
    alerts: [], ...more,
  };
  const replies = {
    "/api/history": ({ range_s, node, end = now, nodes: lines = [] }) => {
      const of = (address) =>
        makeHistory(nodes.find((each) => each.address === address) ?? totals, range_s);
      return { ...of(node), end, nodes: lines.map((address) => ({ address, ...of(address) })) };
    },
  };
  return { whole, history: [], jobs: [], replies };
}

// A cluster with three nodes in each group; `change` makes some of them different.
export function makeDeployment(count, headline, change) {
  const all = Array.from({ length: count }, (_, i) => {
    const own = [1, 2, 3].map((zone) => `10.0.${zone}.${i}:6379`);
    const nodes = own.map((address, place) =>
      makeNode(address, place === i % 3 ? "" : own[i % 3], change(i, place)),
    );
    const slots = [[Math.ceil((16384 * i) / count), Math.ceil((16384 * (i + 1)) / count) - 1]];
    const silent = i === 4 ? { changed: now - 300_000, former: own[0], silent_ms: 2100 } : {};
    return { nodes, group: makeGroup(`Group ${i + 1}`, nodes, { slots, ...silent }) };
  });
  const [groups, nodes] = [all.map((each) => each.group), all.flatMap((each) => each.nodes)];
  return makeState(headline, groups, nodes, { kind: "cluster", slots: 16384 });
}
