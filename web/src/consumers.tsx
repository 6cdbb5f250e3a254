// The consumer groups of a stream, and the oldest entries that each has not acknowledged.
import { useEffect, useState } from "preact/hooks";
import { post } from "./api";
import { Action } from "./operation";
import { Empty } from "./parts";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

interface Pending {
  id: string;
  consumer: Bytes;
  idle_ms: number;
  deliveries: number;
}

interface Group {
  name: Bytes;
  consumers: number;
  pending: number;
  lag: number | null;
  oldest: Pending[];
}

type Settle = (verb: string, more: object) => void;

// "Keep" takes the place of "Settle", so a second click or Enter changes nothing.
function Entry({ entry, settle }: { entry: Pending; settle: Settle }) {
  const [isAsking, setAsking] = useState(false);
  const [to, setTo] = useState("");
  const act = (verb: string, more: object) => {
    setAsking(false);
    settle(verb, { id: entry.id, consumer: entry.consumer, ...more });
  };
  return (
    <tr>
      <th scope="row" class="mono">{entry.id}</th>
      <td class="mono">{shownBytes(entry.consumer)}</td>
      <td class="number">{text.span(entry.idle_ms)}</td>
      <td class="number">{entry.deliveries}</td>
      <td class="actions fill">
        {isAsking && (
          <>
            <button type="button" onClick={() => act("acknowledge", {})}>Acknowledge</button>
            <input
              aria-label="Consumer to receive the entry"
              placeholder="Another consumer"
              value={to}
              onInput={(event) => setTo(event.currentTarget.value)}
            />
            <button type="button" disabled={!to} onClick={() => act("claim", { to })}>Claim</button>
          </>
        )}
        <Action role="edit" label={isAsking ? "Keep" : "Settle"} run={() => setAsking(!isAsking)} />
      </td>
    </tr>
  );
}

function ConsumerGroup({ group, settle }: { group: Group; settle: Settle }) {
  return (
    <section class="consumers" aria-label={`Consumer group ${shownBytes(group.name)}`}>
      <dl class="facts">
        <div><dt>Consumer group</dt><dd class="mono">{shownBytes(group.name)}</dd></div>
        <div><dt>Consumers</dt><dd>{group.consumers}</dd></div>
        <div><dt>Pending</dt><dd>{text.count(group.pending)}</dd></div>
        <div><dt>Not yet delivered</dt><dd>{text.count(group.lag)}</dd></div>
      </dl>
      {group.oldest.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Pending entry</th>
              <th>Consumer</th>
              <th class="number">Idle</th>
              <th class="number">Deliveries</th>
              <td />
            </tr>
          </thead>
          <tbody>
            {group.oldest.map((entry) => <Entry key={entry.id} entry={entry} settle={settle} />)}
          </tbody>
        </table>
      )}
    </section>
  );
}

// The groups are read again whenever `page` changes.
export function Consumers({ home, page }: { home: object; page: object }) {
  const [groups, setGroups] = useState<Group[] | null>(null);
  const [error, setError] = useState("");
  const fail = (why: Error) => setError(why.message);
  const read = () => void post<Group[]>("/api/stream/groups", home).then(setGroups, fail);
  useEffect(read, [page]);
  const settlerOf = (group: Group): Settle => (verb, more) => {
    setError("");
    void post(`/api/stream/${verb}`, { ...home, consumer_group: group.name, ...more })
      .catch(fail)
      .then(read);
  };
  return (
    <>
      {error && <p role="alert">{error}</p>}
      {groups?.length === 0 && (
        <Empty title="This stream has no consumer groups">
          A client creates one with XGROUP CREATE.
        </Empty>
      )}
      {groups?.map((group) => (
        <ConsumerGroup key={shownBytes(group.name)} group={group} settle={settlerOf(group)} />
      ))}
    </>
  );
}
