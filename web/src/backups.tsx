// The backups of banyan-backup, the times that can be restored, and the form for a restore.
import { useContext, useState } from "preact/hooks";
import { get, may } from "./api";
import { Action, Jobs, Missing, Session, untilReady } from "./operation";
import { Facts, Failure, Loading, Panel } from "./parts";
import { usePoll } from "./poll";
import { href, query } from "./route";
import type { Store } from "./store";
import * as text from "./text";
import { TimeField } from "./time_field";

const INTERVAL_MS = 5000;
const CURRENT_MS = 60_000; // a log that ends earlier than this has stopped

interface Backup {
  time: number;
  state: "complete" | "verified" | "damaged";
  source: string;
  keys: number;
  bytes: number;
  shards: number;
}

interface Range {
  from: number;
  to: number;
}

interface Listing {
  destination: string | null; // null: the dashboard has no --backups, and the rest is absent
  backups: Backup[];
  ranges: Range[];
  problems: string[];
  listed: number; // when, by the clock of the dashboard
  lacks_key: boolean; // the latest backup is encrypted, and the dashboard has no key file
}

// A time is in milliseconds. Null stands for the latest one, and NaN for one that is being typed.
interface Chosen {
  listing: Listing;
  time: number | null;
  choose: (time: number | null) => void;
}

const list = () => untilReady<Listing>(() => get("/api/backups"), () => true);

// Returns whether the dashboard knows of backups. It asks only if `isWanted`.
export const useHasBackups = (isWanted: boolean) =>
  Boolean(usePoll(isWanted ? "backups" : "", list, () => 12 * INTERVAL_MS).reply?.backups?.length);

// Opens the form with this time and these keys. Names of keys are not sent to web servers.
export const restoreLink = (time: number, pattern = "") =>
  href(`/backups?time=${new Date(time).toISOString()}`) +
  (pattern && `#${new URLSearchParams({ keys: pattern })}`);
const timeInUrl = () => Date.parse(query("time")) || null;
const patternInUrl = () => new URLSearchParams(location.hash.slice(1)).get("keys") ?? "";

function nearestRestorable(ranges: Range[], time: number): number {
  const candidates = ranges.map((range) => Math.min(Math.max(time, range.from), range.to));
  return candidates.sort((a, b) => Math.abs(a - time) - Math.abs(b - time))[0] ?? time;
}

// The axis ends at the present, so a log that has stopped shows as a gap at the right.
function TimeLine({ listing: { backups, ranges }, time, choose }: Chosen) {
  const latest = ranges.at(-1)?.to ?? 0;
  const end = Math.max(Date.now(), latest);
  const first = Math.min(...backups.map((each) => each.time), ranges[0]?.from ?? end);
  const start = first - Math.max((end - first) * 0.02, 1000);
  const share = (at: number) => Math.min(Math.max((at - start) / (end - start), 0), 1) * 100;
  const x = (at: number) => `${share(at)}%`;
  const pick = (event: MouseEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    const at = start + ((event.clientX - box.left) / box.width) * (end - start);
    choose(nearestRestorable(ranges, Math.round(at / 1000) * 1000));
  };
  return (
    <figure class="timeline">
      <svg role="img" aria-label="Time line; the tables below have its figures" onClick={pick}>
        <rect class="track" width="100%" y="22" height="20" />
        {ranges.map(({ from, to }) => (
          <g key={from} class="range">
            <title>{`${text.clock(from)} to ${text.clock(to)}`}</title>
            <rect x={x(from)} width={`${share(to) - share(from)}%`} y="22" height="20" />
            <line x1={x(from)} x2={x(from)} y1="22" y2="42" />
          </g>
        ))}
        {backups.map((backup) => (
          <svg key={backup.time} x={x(backup.time)} class={`backup ${backup.state}`}>
            <title>{`Full backup of ${text.clock(backup.time)}, ${backup.state}`}</title>
            <path d={backup.state === "damaged" ? "M-5 7l10 10m0-10l-10 10" : "M-6 8h12l-6 10z"} />
          </svg>
        ))}
        {latest > 0 && !Number.isNaN(time) && (
          <svg x={x(time ?? latest)} class="chosen">
            <path d="M0 20v28" />
            <circle cy="50" r="4" />
          </svg>
        )}
      </svg>
      <div class="ruler hint">
        {[0, 0.25, 0.5, 0.75].map((part) => (
          <span key={part}>{text.clock(start + (end - start) * part)}</span>
        ))}
        <span>now</span>
      </div>
    </figure>
  );
}

function Summary({ listing: { backups, ranges } }: { listing: Listing }) {
  const [first, last] = [ranges[0], ranges.at(-1)];
  const verified = backups.findLast((backup) => backup.state === "verified");
  const size = backups.reduce((sum, backup) => sum + backup.bytes, 0);
  const facts: [string, string | number][] = [
    ["Earliest time", first ? text.clock(first.from) : "–"],
    ["Latest time", last ? text.clock(last.to) : "–"],
    ["Gaps between them", Math.max(ranges.length - 1, 0)],
    ["Last verified backup", verified ? `${text.length(verified.time)} ago` : "None"],
    ["Size of the snapshots", text.bytes(size)],
  ];
  return <div class="backup-facts"><Facts large facts={facts} /></div>;
}

// What a restore would bring back if the data were lost at this moment.
function Present({ listing: { ranges, listed, lacks_key } }: { listing: Listing }) {
  const last = ranges.at(-1);
  if (!last) return <p class="notice bad">Nothing can be restored now.</p>;
  const age = Math.max(listed - last.to, 0);
  const loss = `the writes of the last ${text.span(Math.max(age, 1000))}`;
  return (
    <>
      <p class={age > CURRENT_MS ? "notice warn" : "notice"}>
        {`A restore would now bring back the state of ${text.clock(last.to)}, without ${loss}.`}
        {age > CURRENT_MS && " The writes are not being recorded."}
      </p>
      {lacks_key && (
        <p class="notice bad">
          The backups are encrypted. To restore them here, start the dashboard
          with <code>--backups-key-file</code>.
        </p>
      )}
    </>
  );
}

function Radio(props: { name: string; label: string; on: boolean; set: () => void }) {
  return (
    <label>
      <input type="radio" name={props.name} checked={props.on} onChange={props.set} />
      {props.label}
    </label>
  );
}

function TimeStep({ listing: { ranges }, time, choose }: Chosen) {
  const latest = ranges.at(-1)!.to;
  const second = nearestRestorable(ranges, latest - (latest % 1000)); // as the field shows it
  const nearest = time === null || Number.isNaN(time) ? null : nearestRestorable(ranges, time);
  return (
    <fieldset>
      <legend>1. Time</legend>
      <Radio name="time" label="The latest" on={time === null} set={() => choose(null)} />
      <Radio name="time" label="An earlier one" on={time !== null} set={() => choose(second)} />
      <TimeField label="Local time to restore" time={time} set={choose} />
      <span class="hint">Time zone: {text.zone(time ?? latest)}</span>
      {nearest !== null && nearest !== time && (
        <p role="alert">
          This time cannot be restored.{" "}
          <button type="button" class="link" onClick={() => choose(nearest)}>
            Take {text.clock(nearest)}
          </button>
        </p>
      )}
    </fieldset>
  );
}

function Restore({ store, ...chosen }: Chosen & { store: Store }) {
  const { user, plan } = useContext(Session);
  const { slots, groups } = store.summary!;
  const isOneTarget = slots > 0 || groups.length === 1;
  const [typed, setInto] = useState<string | null>(null); // null: this deployment
  // The dashboard may find groups while the form is open, so the target follows from both.
  const into = isOneTarget ? typed : (typed ?? "");
  const [pattern, setPattern] = useState(patternInUrl);
  const [replaces, setReplaces] = useState(false);
  const [shifts, setShifts] = useState(false);
  const [evicts, setEvicts] = useState(false);
  const { time, listing } = chosen;
  const isOwn = into === null;
  const isReady =
    into?.trim() !== "" && (time === null || nearestRestorable(listing.ranges, time) === time);
  const fields = {
    time: time ?? undefined,
    into: into?.trim(),
    pattern,
    replace: Number(replaces),
    shift_expiry: Number(shifts),
    allow_eviction: Number(evicts),
  };
  return (
    <Panel title="Restore">
      <div class="restore-steps">
        <TimeStep {...chosen} />
        <fieldset>
          <legend>2. Target</legend>
          {isOneTarget && (
            <Radio name="into" label="This deployment" on={isOwn} set={() => setInto(null)} />
          )}
          <Radio name="into" label="Another server" on={!isOwn} set={() => setInto("")} />
          <input
            aria-label="Address of the target"
            placeholder="10.0.0.9:6379"
            disabled={isOwn}
            value={into ?? ""}
            onInput={(event) => setInto(event.currentTarget.value)}
          />
        </fieldset>
        <fieldset>
          <legend>3. Keys</legend>
          <label>
            <input type="checkbox" checked={replaces} onChange={() => setReplaces(!replaces)} />
            Overwrite the keys that exist
          </label>
          <label>
            <input type="checkbox" checked={shifts} onChange={() => setShifts(!shifts)} />
            Give keys the time to live that they had then
          </label>
          <label>
            <input type="checkbox" checked={evicts} onChange={() => setEvicts(!evicts)} />
            Let full servers evict keys
          </label>
          <input
            aria-label="Only keys that match"
            placeholder="All keys, or a pattern such as cart:*"
            value={pattern}
            onInput={(event) => setPattern(event.currentTarget.value)}
          />
        </fieldset>
      </div>
      <footer>
        <span class="hint">
          {may(user, "operate")
            ? "The preview reads the backup, and counts the keys that exist."
            : "A restore needs the role operate, which the dashboard's --users-file can give you."}
        </span>
        <Action
          role="operate"
          class="start push"
          label="Preview the restore"
          disabled={!isReady}
          run={() => plan({ path: "/api/backups/restore", fields })}
        />
      </footer>
    </Panel>
  );
}

function Tables({ listing: { backups, ranges }, choose }: Chosen) {
  const link = (time: number) => (
    <button type="button" class="link" onClick={() => choose(nearestRestorable(ranges, time))}>
      {text.clock(time)}
    </button>
  );
  return (
    <div class="columns">
      <Panel title="Full backups">
        <div class="scroll tall flush" tabIndex={0}>
          <table>
            <thead>
              <tr>
                <th scope="col">Time</th>
                <th scope="col">State</th>
                <th scope="col" class="number">Keys</th>
                <th scope="col" class="number">Size</th>
                <th scope="col">Source</th>
              </tr>
            </thead>
            <tbody>
              {backups.toReversed().map(({ time, state, keys, bytes, source, shards }) => (
                <tr key={time}>
                  <th scope="row">{state === "damaged" ? text.clock(time) : link(time)}</th>
                  <td><span class={state === "damaged" ? "tag bad" : "tag"}>{state}</span></td>
                  <td class="number" title={`${keys}`}>{text.count(keys)}</td>
                  <td class="number">{text.bytes(bytes)}</td>
                  <td>{shards > 1 ? `${source}, ${shards} shards` : source}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      </Panel>
      <Panel title="Restorable ranges">
        <div class="scroll tall flush" tabIndex={0}>
          <table>
            <thead>
              <tr>
                <th scope="col">From</th>
                <th scope="col">To</th>
                <th scope="col" class="number">Length</th>
                <th scope="col" class="number">Gap before it</th>
              </tr>
            </thead>
            <tbody>
              {ranges
                .map(({ from, to }, i) => (
                  <tr key={from}>
                    <td>{link(from)}</td>
                    <td>{link(to)}</td>
                    <td class="number">{text.span(to - from)}</td>
                    <td class="number">
                      {i > 0 ? text.span(Math.max(from - ranges[i - 1]!.to, 1000)) : "–"}
                    </td>
                  </tr>
                ))
                .reverse()}
            </tbody>
          </table>
        </div>
      </Panel>
    </div>
  );
}

export function Backups({ store }: { store: Store }) {
  const polled = usePoll("backups", list, () => INTERVAL_MS);
  const listing = polled.reply;
  const [time, choose] = useState(timeInUrl);
  const failure = <Failure what="The list of backups" polled={polled} />;
  if (!listing) return polled.error ? failure : <Loading />;
  if (listing.destination === null)
    return (
      <Missing
        title="The dashboard does not know where the backups are"
        why="Start it with the destination of banyan backup, to list and restore them here."
        line="--backups /mnt/backups/shop"
      />
    );
  const chosen = { listing, time, choose };
  const restores = store.jobs.filter((job) => job.kind === "restore" && job.ended !== 0);
  return (
    <>
      {failure}
      {listing.problems.map((problem) => <p key={problem} class="notice bad">{problem}</p>)}
      <Jobs jobs={restores.slice(-1)} />
      {listing.backups.length === 0 ? (
        <Missing
          title="There are no backups yet"
          why="This command takes a full backup, and then records every write."
          line={`banyan backup run URL --to ${listing.destination}`}
        />
      ) : (
        <>
          <Present listing={listing} />
          <section class="panel" aria-label="Times that can be restored">
            <header>
              <h2>Times that can be restored</h2>
              <span class="hint mono">{listing.destination}</span>
            </header>
            <Summary listing={listing} />
            <TimeLine {...chosen} />
            <footer class="hint">
              A bar is a range that can be restored to any second, and a triangle is a full backup.
              Click the line to choose a time.
            </footer>
          </section>
          {listing.ranges.length > 0 && <Restore store={store} {...chosen} />}
          <Tables {...chosen} />
        </>
      )}
    </>
  );
}
