// The topology of a small deployment: a card for each node, and below the cards of a group the
// links along which its writes flow. Each card of a group has a column of its own, and each source
// a lane of its own, so that no link passes through a card.
import { fullness } from "./charts";
import { Mark, levelOf, stateOf } from "./marks";
import { followersOf, isFresh, wasPrimary } from "./places";
import type { Follower, Grid, Row } from "./places";
import { nodeLink } from "./route";
import { spills } from "./store";
import type { Group, Node } from "./store";
import * as text from "./text";

const LANE_PX = 20;
const ARRIVAL_PX = 32; // from the middle of a card to the arrow that ends at it
const CARD_PX_MIN = 184;
const NAMES_PX = 128;

type Card = Node | Follower;
const isNode = (card: Card): card is Node => "address" in card;

// Columns of cards under one heading.
interface Band {
  name: string;
  width: number;
  cells: Card[][]; // for each group
}

export function bandsOf({ columns, rows }: Grid): Band[] {
  const bands: Omit<Band, "width">[] = [
    ...columns.map((name, column) => ({ name, cells: rows.map((row) => row.cells[column]) })),
    { name: "Other sites", cells: rows.map((row) => followersOf(row.nodes, "site")) },
    { name: "Relays", cells: rows.map((row) => followersOf(row.nodes, "relay")) },
  ];
  return bands
    .map((band) => ({ ...band, width: Math.max(0, ...band.cells.map((cell) => cell.length)) }))
    .filter((band) => band.width > 0);
}

export const widthOf = (bands: Band[]) => bands.reduce((sum, band) => sum + band.width, 0);

export function NodeTags({ node }: { node: Node }) {
  return (
    <>
      {node.voter && <span class="tag">voter</span>}
      {node.role === "replica" && !node.promotable && <span class="tag">never promoted</span>}
      {node.site && <span class="tag">site {node.site}</span>}
    </>
  );
}

function NodeCard({ node, group }: { node: Node; group: Group }) {
  const isUp = stateOf(node) === "up";
  const { memory_bytes: used, memory_max_bytes: limit } = node;
  const level = spills(node) ? "" : fullness(used, limit);
  const former = wasPrimary(node, group) ? "former" : "";
  return (
    <a class={`card ${levelOf(node)} ${former}`} href={nodeLink(node.address)} title={node.address}>
      <div>
        <Mark node={node} />
        <strong>{node.address}</strong>
      </div>
      {isUp ? (
        <small>
          <span>{node.role}</span>
          <span class="push">{text.rate(node.requests_per_s)}</span>
          <span>{text.bytes(used)}</span>
        </small>
      ) : (
        <small>
          <span>{stateOf(node)}</span>
          {node.state !== "up" && <span class="push">{text.length(node.since)}</span>}
        </small>
      )}
      <div class="tags"><NodeTags node={node} /></div>
      {isUp && !!limit && (
        <meter class={level} value={used ?? 0} max={limit} aria-hidden="true" />
      )}
    </a>
  );
}

function FollowerCard({ follower }: { follower: Follower }) {
  const state = follower.state.replace("_", " ");
  return (
    <div class={`card outside ${follower.level}`} title={follower.name}>
      <div><strong>{follower.name}</strong></div>
      <small>{follower.kind === "site" ? `active site, ${state}` : "relay or backup"}</small>
    </div>
  );
}

interface Link {
  from: number; // the columns of the two cards
  to: number;
  label: string;
  level: string;
  meaning: string;
}

function linkTo(card: Card): Omit<Link, "from" | "to"> & { source: string } {
  if (!isNode(card)) {
    const { source, level, name } = card;
    const label = level === "bad" ? "no link" : text.millis(card.lag_ms);
    return { source, level, label, meaning: `${name} follows ${source}` };
  }
  const level = card.state === "down" ? "bad" : levelOf(card);
  const isCut = card.state === "down" || (card.state === "up" && !card.linked);
  const label = isCut ? "no link" : text.millis(card.state === "up" ? card.lag_ms : null);
  const source = card.role === "replica" ? card.primary : "";
  return { source, level, label, meaning: `${card.address} follows ${source}` };
}

function linksOf(cards: (Card | undefined)[]): Link[] {
  const addresses = cards.map((card) => card && isNode(card) && card.address);
  return cards.flatMap((card, to) => {
    if (!card) return [];
    const link = linkTo(card);
    const from = addresses.indexOf(link.source);
    return from < 0 || from === to ? [] : [{ ...link, from, to }];
  });
}

// A link leaves a card at its middle. It arrives beside the middle, on the side of its source.
function Links({ cards }: { cards: (Card | undefined)[] }) {
  // Short links are drawn last, so that they cover the part that they share with longer ones.
  const length = (link: Link) => Math.abs(link.to - link.from);
  const links = linksOf(cards).sort((a, b) => length(b) - length(a));
  const lanes = [...new Set(links.map((link) => link.from))];
  const share = (columns: number, px: number) =>
    `calc(${(columns * 100) / cards.length}% + ${px}px)`;
  return (
    <div class="links" style={{ height: `${lanes.length * LANE_PX + 12}px` }}>
      {links.map((link) => {
        const isRightward = link.to > link.from;
        const style = {
          left: isRightward ? share(link.from + 0.5, 0) : share(link.to + 0.5, ARRIVAL_PX),
          width: share(length(link), -ARRIVAL_PX),
          height: `${(lanes.indexOf(link.from) + 1) * LANE_PX}px`,
        };
        const direction = isRightward ? "rightward" : "leftward";
        return (
          <div key={link.to} class={`flow ${direction} ${link.level}`} style={style}>
            <span role="note" aria-label={link.meaning} title={`${link.meaning}; lag`}>
              {link.label}
            </span>
          </div>
        );
      })}
    </div>
  );
}

function GroupRows({ row: { group }, cards }: { row: Row; cards: (Card | undefined)[] }) {
  return (
    <tbody class={isFresh(group) ? "trace" : ""}>
      <tr>
        <th scope="row" rowSpan={2}>
          <strong>{group.name}</strong>
          {group.slots.length > 0 && <small>slots {text.slots(group.slots)}</small>}
        </th>
        {cards.map((card, column) => (
          <td key={column}>
            {card && isNode(card) && <NodeCard node={card} group={group} />}
            {card && !isNode(card) && <FollowerCard follower={card} />}
          </td>
        ))}
      </tr>
      <tr>
        <td colSpan={cards.length}><Links cards={cards} /></td>
      </tr>
    </tbody>
  );
}

export function Cards({ grid }: { grid: Grid }) {
  const bands = bandsOf(grid);
  const cardsOf = (row: number) =>
    bands.flatMap((band) => Array.from({ length: band.width }, (_, at) => band.cells[row].at(at)));
  return (
    <div class="scroll">
      <table class="cards" style={{ minWidth: `${NAMES_PX + widthOf(bands) * CARD_PX_MIN}px` }}>
        <thead>
          <tr>
            <th scope="col" style={{ width: `${NAMES_PX}px` }}>Group</th>
            {bands.map((band) => (
              <th scope="col" key={band.name} colSpan={band.width}>{band.name}</th>
            ))}
          </tr>
        </thead>
        {grid.rows.map((row, at) => (
          <GroupRows key={row.group.name} row={row} cards={cardsOf(at)} />
        ))}
      </table>
    </div>
  );
}
