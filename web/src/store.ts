// What the server has told: the whole once, then its changes.
import { href } from "./route";

// What is measured for each node and for all of them together. An unknown figure is null.
export interface Figures {
  requests_per_s: number | null; // of applications
  tool_requests_per_s: number | null;
  p99_us: number | null;
  hit_percent: number | null;
  evictions_per_s: number | null;
  memory_bytes: number | null;
  keys: number | null;
  clients: number | null;
  cpu_percent: number | null;
  lag_ms: number | null;
  errors_per_s: number | null;
  unserved_percent: number | null; // only for all nodes together
}

export interface Node extends Figures {
  address: string;
  role: "primary" | "replica" | "sentinel" | "unknown";
  state: "waiting" | "up" | "unreachable" | "down";
  since: number;
  error: string;
  primary: string;
  linked: boolean;
  loading: boolean;
  behind_bytes: number | null;
  memory_max_bytes: number | null;
  // Only a server that has data-disk-size has these.
  disk_status?: string;
  disk_values?: number;
  disk_bytes?: number;
  disk_max_bytes?: number;
  disk_misses_per_s?: number | null;
  disk_wait_us?: number | null;
  version: string;
  zone: string;
  started: number | null;
  voter: boolean;
  promotable: boolean;
  site: string;
  sites: { name: string; state: string; lag_ms: number | null }[];
  relays: { address: string; lag_ms: number | null }[];
}

// While values can move to the disk, the memory is meant to be nearly full.
export const spills = (node: Node) => node.disk_status === "ok";

export interface Proxy {
  address: string;
  state: "waiting" | "up" | "draining" | "down";
  clients: number | null;
  requests_per_s: number | null;
}

export interface Group {
  name: string;
  primary: string;
  changed: number; // when it last got another primary
  former: string;
  silent_ms: number; // for so long the former one was silent
  outage?: "none" | "writes" | "new_clients" | "all"; // what its clients cannot do
  nodes: string[];
  slots: [number, number][];
}

export interface Problem {
  level: "fine" | "warn" | "bad";
  unknown?: boolean;
  text: string;
  since: number;
  evidence?: string;
  remedy?: string;
  advice?: string; // the part of the remedy that is not for a shell
  mendable?: boolean; // the dashboard can carry the remedy out
  code?: string;
  subject?: string;
}

// The numbers are places in the list of problems.
export interface Incident {
  level: Problem["level"];
  unknown?: boolean;
  cause: number;
  consequences: number[];
  remedies: number[]; // those whose remedies are worth showing
}

export interface Summary {
  kind: string;
  slots: number; // by which keys are spread; 0: they are not
  level: string;
  headline: string;
  problems: Problem[];
  incidents?: Incident[];
  totals: Figures & { memory_max_bytes: number };
  groups: Group[];
  proxies: Proxy[];
  alerts: { receiver: string; error: string }[];
}

export interface Entry {
  number: number;
  time: number;
  text: string;
  restore_time?: number; // just before a user deleted or overwrote data
  pattern?: string; // of those keys; only /api/activity has it, for users who may read data
}

// The slots that a job moves from one primary to another.
export interface Route {
  from: string;
  to: string;
  slots: [number, number][];
  phase: string;
  percent: number;
  bytes_sent: number;
}

export interface Job {
  number: number;
  title: string;
  user: string;
  started: number;
  ended: number;
  state: "running" | "paused" | "done" | "failed" | "cancelled";
  text: string;
  percent: number | null;
  actions: ("pause" | "continue" | "cancel" | "undo")[];
  kind: "slots" | "promotion" | "chore" | "restore" | "apply" | "restart";
  seconds_left: number | null;
  routes: Route[];
}

export interface Store {
  summary: Summary | null;
  nodes: Map<string, Node>;
  activity: Entry[];
  jobs: Job[];
  lostSince: number; // the connection to the dashboard; 0: it is there
}

export const empty: Store = {
  summary: null,
  nodes: new Map(),
  activity: [],
  jobs: [],
  lostSince: 0,
};

type Told = Summary & { nodes: Node[]; gone?: string[] };

function merge(store: Store, told: Told, isWhole: boolean): Store {
  const { nodes: changed, gone = [], ...summary } = told;
  const nodes = new Map(isWhole ? [] : store.nodes);
  for (const node of changed) nodes.set(node.address, node);
  for (const address of gone) nodes.delete(address);
  return { ...store, summary, nodes, lostSince: 0 };
}

// Calls `update` with what makes the next store of the last one. A hidden page listens to nothing:
// browsers allow few connections to one server. Returns a function that stops listening.
export function listen(update: (change: (store: Store) => Store) => void): () => void {
  let source: EventSource | null = null;
  let isOver = false;
  const on = <T>(name: string, change: (store: Store, data: T) => Store) =>
    source!.addEventListener(name, (event) => {
      const data = JSON.parse((event as MessageEvent<string>).data) as T;
      update((store) => change(store, data));
    });
  const open = () => {
    source?.close();
    source = null;
    if (document.hidden || isOver) return;
    source = new EventSource(href("/api/events"));
    on<Told>("whole", (store, told) => merge(store, told, true));
    on<Told>("change", (store, told) => merge(store, told, false));
    on<Entry[]>("history", (store, activity) => ({ ...store, activity }));
    on<Entry>("activity", (store, entry) => ({ ...store, activity: [...store.activity, entry] }));
    on<Job[]>("jobs", (store, jobs) => ({ ...store, jobs }));
    source.onerror = () => {
      update((store) => ({ ...store, lostSince: store.lostSince || Date.now() }));
      // The browser tries again by itself, unless it has got another answer than events.
      if (source?.readyState === EventSource.CLOSED) setTimeout(open, 3000);
    };
  };
  document.addEventListener("visibilitychange", open);
  open();
  return () => {
    isOver = true;
    source?.close();
  };
}
