// The counted keys as a tree of prefixes. A prefix is loaded when it is opened.
import { useContext, useEffect, useState } from "preact/hooks";
import { post } from "./api";
import { Browser, KeyRows, KeyTable, MemoryCells, NoteRow } from "./key_list";
import { exactly, idOf, indented, keysText, shortName } from "./key_list";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

interface Prefix {
  prefix: Bytes;
  keys: number;
  bytes: number | null;
}

export interface Tree {
  started: number;
  is_running: boolean;
  percent: number;
  error: string;
  keys: number;
  bytes: number | null;
  prefixes: Prefix[];
  names: Bytes[];
  biggest: { name: Bytes; bytes: number }[];
  db: number;
  databases: { db: number; keys: number }[];
}

export type Order = "name" | "size";

// What all levels of the tree share.
interface View {
  root: Tree;
  order: Order;
  opened: Set<string>;
  toggle: (prefix: Bytes) => void;
}

function Level(props: { view: View; tree: Tree; prefix: Bytes; depth: number }) {
  const { view, tree, prefix, depth } = props;
  const listed = tree.prefixes.reduce((sum, each) => sum + each.keys, 0) + tree.names.length;
  return (
    <>
      {tree.prefixes.map((child) => (
        <Folder key={idOf(child.prefix)} view={view} folder={child} parent={prefix} depth={depth} />
      ))}
      <KeyRows names={tree.names} prefix={prefix} depth={depth} bySize={view.order === "size"} />
      {listed < tree.keys && (
        <NoteRow depth={depth}>
          {`${keysText(tree.keys - listed)} more. Use Search to find them.`}
        </NoteRow>
      )}
    </>
  );
}

function Children({ view, prefix, depth }: { view: View; prefix: Bytes; depth: number }) {
  const { db } = useContext(Browser);
  const [tree, setTree] = useState<Tree | Error | null>(null);
  const { root, order } = view;
  useEffect(
    () => void post<Tree>("/api/data/tree", { db, prefix, order }).then(setTree, setTree),
    [root.started, root.keys, order],
  );
  if (tree instanceof Error) return <NoteRow depth={depth}>{tree.message}</NoteRow>;
  return tree && <Level view={view} tree={tree} prefix={prefix} depth={depth} />;
}

function Folder(props: { view: View; folder: Prefix; parent: Bytes; depth: number }) {
  const { view, folder, depth } = props;
  const isOpen = view.opened.has(idOf(folder.prefix));
  return (
    <>
      <tr>
        <th scope="row" style={indented(depth)}>
          <button
            type="button"
            class="key"
            aria-label={shownBytes(folder.prefix)}
            aria-expanded={isOpen}
            onClick={() => view.toggle(folder.prefix)}
          >
            {shortName(folder.prefix, props.parent)}
          </button>
        </th>
        <td class="stale">{exactly(folder.keys)}</td>
        <MemoryCells bytes={folder.bytes} />
      </tr>
      {isOpen && <Children view={view} prefix={folder.prefix} depth={depth + 1} />}
    </>
  );
}

export function KeyTree(view: View) {
  return (
    <KeyTable kind="Keys, type">
      <Level view={view} tree={view.root} prefix="" depth={0} />
    </KeyTable>
  );
}
