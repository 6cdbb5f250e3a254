// The table of the views. The server must serve the page for each of these paths.
import type { JSX } from "preact";
import { Activity } from "./activity";
import { Backups } from "./backups";
import { Data } from "./data";
import { Deployment } from "./deployment";
import { Indexes } from "./indexes";
import { Latency } from "./latency";
import { Nodes } from "./nodes";
import { Overview } from "./overview";
import { Slots } from "./slots";
import type { Store } from "./store";

interface ViewProps {
  store: Store; // has a summary
  rest: string; // what follows the path of the view and a slash
  filter: string; // the text in the search field
}

export interface View {
  name: string;
  path: string;
  key: string; // is pressed after "g"
  Show: (props: ViewProps) => JSX.Element | null;
  isOffered?: (store: Store) => boolean; // without this, the view is always offered
}

// The groups of which one must be named to find a key. With slots, none is needed.
const groupsOf = ({ summary }: Store) =>
  summary!.slots > 0 || summary!.groups.length < 2 ? [] : summary!.groups.map((each) => each.name);

const VIEWS: View[] = [
  { name: "Overview", path: "/", key: "o", Show: Overview },
  {
    name: "Nodes",
    path: "/nodes",
    key: "n",
    Show: ({ store, rest, filter }) => <Nodes store={store} chosen={rest} filter={filter} />,
  },
  {
    name: "Slots",
    path: "/slots",
    key: "s",
    Show: Slots,
    isOffered: (store) => store.summary!.slots > 0,
  },
  { name: "Latency", path: "/latency", key: "l", Show: Latency },
  { name: "Data", path: "/data", key: "d", Show: ({ store }) => <Data groups={groupsOf(store)} /> },
  {
    name: "Indexes",
    path: "/indexes",
    key: "i",
    Show: ({ store }) => <Indexes groups={groupsOf(store)} />,
  },
  { name: "Backups", path: "/backups", key: "b", Show: Backups },
  { name: "Deployment", path: "/deployment", key: "p", Show: Deployment },
  { name: "Activity", path: "/activity", key: "a", Show: Activity },
];

export const offeredViews = (store: Store) =>
  VIEWS.filter((view) => !view.isOffered || (store.summary && view.isOffered(store)));

// A view that is not offered can still be opened by its address.
export function findView(path: string): { view: View | undefined; rest: string } {
  const [, first, ...others] = path.split("/");
  const view = VIEWS.find((each) => each.path === `/${first}`);
  const rest = others.join("/");
  try {
    return { view, rest: decodeURIComponent(rest) };
  } catch {
    return { view, rest }; // a person may have typed it
  }
}
