// The shapes of nodes: each state has its own, so that it is told without colours.
import type { Node } from "./store";

type Look = Pick<Node, "role" | "state" | "loading" | "linked">;

export function stateOf(node: Look): string {
  if (node.state === "down") return "down";
  if (node.state === "unreachable") return "unreachable from here";
  if (node.state === "waiting") return "not polled yet";
  if (node.loading) return "loading its data";
  if (node.role === "replica" && !node.linked) return "disconnected from its primary";
  return "up";
}

// The class that colours what belongs to a node.
export function levelOf(node: Look): string {
  if (node.state === "down") return "bad";
  return node.state === "waiting" || stateOf(node) === "up" ? "" : "warn";
}

function shapeOf(node: Look) {
  if (node.state === "down") return <path class="bad" d="M3 3 13 13M13 3 3 13" />;
  if (node.state === "waiting") return <circle cx="8" cy="8" r="1" />;
  if (node.state === "unreachable") return <circle class="dashed" cx="8" cy="8" r="5.5" />;
  if (node.role === "sentinel") return <path d="M8 2 14 8 8 14 2 8z" />;
  if (node.role === "primary")
    return node.loading ? (
      <>
        <rect class="warn" x="3" y="3" width="10" height="10" />
        <path class="warn full" d="M8 3h5v10H8z" />
      </>
    ) : (
      <rect class="full" x="2.5" y="2.5" width="11" height="11" rx="1" />
    );
  const isCutOff = node.role === "replica" && !node.linked;
  return (
    <>
      <circle class={node.loading || isCutOff ? "warn" : ""} cx="8" cy="8" r="5.5" />
      {node.loading && <path class="warn full" d="M8 2.5a5.5 5.5 0 0 1 0 11z" />}
      {isCutOff && !node.loading && <path class="warn" d="M4 12 12 4" />}
    </>
  );
}

export function Mark({ node }: { node: Look }) {
  return (
    <svg class="mark" viewBox="0 0 16 16" role="img" aria-label={`${node.role}, ${stateOf(node)}`}>
      {shapeOf(node)}
    </svg>
  );
}

// Explains the shapes that these nodes have.
export function Legend({ nodes }: { nodes: Node[] }) {
  const nameOf = (node: Node) => (stateOf(node) === "up" ? node.role : stateOf(node));
  const examples = new Map(nodes.map((node) => [nameOf(node), node]));
  return (
    <ul class="legend" aria-hidden="true">
      {[...examples.keys()].sort().map((name) => (
        <li key={name}>
          <svg class="mark" viewBox="0 0 16 16">{shapeOf(examples.get(name)!)}</svg>
          {name}
        </li>
      ))}
    </ul>
  );
}
