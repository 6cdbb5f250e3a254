// The incidents: each cause with its remedy, and below it what it has caused.
import { useContext } from "preact/hooks";
import { may } from "./api";
import { Action, Session } from "./operation";
import { Linked } from "./parts";
import type { Incident, Problem, Store } from "./store";
import * as text from "./text";

const INCIDENTS_MAX = 5; // shown at once, the worst first
const CONSEQUENCES_MAX = 5;

// A remedy is a sentence, or lines for a shell after a comment that explains them.
function Remedy({ problem }: { problem: Problem }) {
  const { user, plan } = useContext(Session);
  const { advice = "", remedy = "" } = problem;
  const lines = remedy.split("\n").slice(advice ? 1 : 0);
  const fields = { code: problem.code, subject: problem.subject };
  return (
    <>
      {advice && <div>{advice}</div>}
      {lines.length > 0 && <code>{lines.join("\n")}</code>}
      {problem.mendable && (
        <div class="mend">
          <Action
            role="operate"
            class="small"
            label="Preview the remedy"
            run={() => plan({ path: "/api/remedy", fields })}
          />
          {user && !may(user, "operate") && <span class="hint">This needs the role operate.</span>}
        </div>
      )}
    </>
  );
}

function Statement(props: { problem: Problem; store: Store; hasRemedy: boolean; isCause?: true }) {
  const { problem, store, isCause } = props;
  const remedy = props.hasRemedy && problem.remedy;
  const evidence = isCause && problem.evidence;
  return (
    <>
      {problem.unknown && <span class="tag">unknown</span>}
      <Linked words={problem.text} store={store} />
      {!isCause && problem.evidence && <span class="evidence"> {problem.evidence}</span>}
      {(evidence || remedy) && (
        <dl>
          {evidence && <><dt>Evidence</dt><dd>{evidence}</dd></>}
          {remedy && <><dt>Remedy</dt><dd><Remedy problem={problem} /></dd></>}
        </dl>
      )}
    </>
  );
}

// Those with a remedy of their own come first, because they are the way out of an outage.
function Consequences({ incident, store }: { incident: Incident; store: Store }) {
  const { problems } = store.summary!;
  const hasRemedy = (place: number) => incident.remedies.includes(place);
  const all = incident.consequences.toSorted((a, b) => +hasRemedy(b) - +hasRemedy(a));
  const list = (places: number[]) => (
    <ul class="consequences" aria-label="Consequences">
      {places.map((place) => (
        <li key={problems[place]!.text}>
          <Statement problem={problems[place]!} store={store} hasRemedy={hasRemedy(place)} />
        </li>
      ))}
    </ul>
  );
  if (all.length <= CONSEQUENCES_MAX + 1) return all.length > 0 ? list(all) : null;
  return (
    <>
      {list(all.slice(0, CONSEQUENCES_MAX))}
      <details>
        <summary>{`${all.length - CONSEQUENCES_MAX} more consequences`}</summary>
        {list(all.slice(CONSEQUENCES_MAX))}
      </details>
    </>
  );
}

// Remarks, and the dashboard's own problems, are in no incident, and so stand alone.
function withLoneProblems({ summary }: Store): Incident[] {
  const { problems, incidents = [] } = summary!;
  const taken = new Set(incidents.flatMap((each) => [each.cause, ...each.consequences]));
  const lone = problems.flatMap(({ level, unknown }, cause) =>
    taken.has(cause) ? [] : [{ level, unknown, cause, consequences: [], remedies: [cause] }],
  );
  return [...incidents, ...lone];
}

export function Incidents({ store }: { store: Store }) {
  const list = (incidents: Incident[]) =>
    incidents.map((incident) => {
      const cause = store.summary!.problems[incident.cause]!;
      return (
        <li key={cause.text} class={incident.unknown ? "unknown" : incident.level}>
          <div class={incident.consequences.length > 0 ? "cause" : undefined}>
            <Statement problem={cause} store={store} hasRemedy isCause />
            <Consequences incident={incident} store={store} />
          </div>
          <time title={text.clock(cause.since)}>{text.length(cause.since)}</time>
        </li>
      );
    });
  const all = withLoneProblems(store);
  const isLong = all.length > INCIDENTS_MAX + 1;
  const first = isLong ? all.slice(0, INCIDENTS_MAX) : all;
  return (
    <>
      <ul class="problems" aria-live="polite" aria-label="Problems">{list(first)}</ul>
      {isLong && (
        <details class="more">
          <summary>{`${all.length - INCIDENTS_MAX} more problems`}</summary>
          <ul class="problems" aria-label="More problems">{list(all.slice(INCIDENTS_MAX))}</ul>
        </details>
      )}
    </>
  );
}
