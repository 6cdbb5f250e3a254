// The consumer groups of a stream, and the oldest entries that each has not acknowledged.
import { useEffect, useState } from "preact/hooks";
import { post } from "./api";
import { Action } from "./operation";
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

// As with "Remove": where the button was stands "Keep" then.
function Entry({ entry, settle }: { entry: Pending; settle: Settle }) {
  const [isAsking, setAsking] = useState(false);
  const [to, setTo] = useState("");
  const act = (verb: string, more: object) => {
    setAsking(false);
    settle(verb, { id: entry.id, consumer: entry.consumer, ...more });
  };
  return (
    <li>
      {`${entry.id} with ${shownBytes(entry.consumer)} for ${text.span(entry.idle_ms)}, ` +
        `deliveries: ${entry.deliveries} `}
      <Action role="edit" label={isAsking ? "Keep" : "Settle"} run={() => setAsking(!isAsking)} />
      {isAsking && (
        <div class="line">
          <button type="button" onClick={() => act("acknowledge", {})}>Acknowledge</button>
          <label>
            or give it to <input value={to} onInput={(event) => setTo(event.currentTarget.value)} />
          </label>
          <button type="button" disabled={!to} onClick={() => act("claim", { to })}>Claim</button>
        </div>
      )}
    </li>
  );
}

// `page`: they are read anew with each.
export function Consumers({ home, page }: { home: object; page: object }) {
  const [groups, setGroups] = useState<Group[]>([]);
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
    <div>
      {error && <p role="alert">{error}</p>}
      {groups.map((group) => (
        <div key={shownBytes(group.name)}>
          <h3>{shownBytes(group.name)}</h3>
          <p>
            {`Consumers: ${group.consumers}, pending: ${text.count(group.pending)}, ` +
              `not yet delivered: ${text.count(group.lag)}`}
          </p>
          <ul>
            {group.oldest.map((entry) => (
              <Entry key={entry.id} entry={entry} settle={settlerOf(group)} />
            ))}
          </ul>
        </div>
      ))}
    </div>
  );
}
