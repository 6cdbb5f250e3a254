// The commands apply and restart of banyan-deploy, with the plan and the lines that they print.
import { useContext, useEffect, useState } from "preact/hooks";
import { get, may, post } from "./api";
import { Action, Jobs, Locked, Missing, Session, untilReady } from "./operation";
import type { Plan } from "./operation";
import { Loading } from "./parts";
import type { Job, Store } from "./store";
import * as text from "./text";

interface Described {
  description: string | null;
  restarts_itself: boolean;
}

// Asks again whenever `occasion` changes, and keeps the last reply until the next one has come.
function useReply<T>(ask: (() => Promise<T>) | null, occasion: unknown[]) {
  const [state, setState] = useState<{ reply?: T | null; error?: string; time?: number }>({});
  useEffect(() => {
    let isCurrent = true;
    if (ask)
      untilReady<T>(ask as () => Promise<T & object>, () => isCurrent).then(
        (reply) => isCurrent && setState({ reply, time: Date.now() }),
        (why: Error) => isCurrent && setState({ error: why.message, time: Date.now() }),
      );
    return () => void (isCurrent = false);
  }, [ask === null, ...occasion]);
  return state;
}

function Differences({ described, last }: { described: Described; last: Job | undefined }) {
  const { user, plan } = useContext(Session);
  const isAllowed = may(user, "operate");
  const [checks, setChecks] = useState(0);
  const isRunning = last?.ended === 0;
  const ask = isAllowed && !isRunning ? () => post<Plan>("/api/deploy/apply", {}) : null;
  const { reply, error, time } = useReply(ask, [checks, last?.ended]);
  const start = (action: string) => () => plan({ path: `/api/deploy/${action}`, fields: {} });
  return (
    <section class="panel rollout" aria-label="Plan">
      <header>
        <h2>Plan</h2>
        <span class="hint mono">{described.description}</span>
      </header>
      <div>
        {!isAllowed && <Locked role="operate" what="Seeing the plan" />}
        {isAllowed && isRunning && (
          <p class="notice active">The servers are compared again when the operation has ended.</p>
        )}
        {ask && !time && <Loading />}
        {ask && error && <p role="alert">{error}</p>}
        {ask && reply && (
          <ul class="changes">{reply.effects.map((line, i) => <li key={i}>{line}</li>)}</ul>
        )}
        <p class="hint">
          After you have edited the description, run <code>banyan deploy render</code> and the
          script <code>install</code> on each machine. Then apply it here.
          {!described.restarts_itself &&
            " Without --restart-with, a restart asks you to restart each program in its turn."}
        </p>
      </div>
      <footer>
        <Action
          role="operate"
          label="Compare again"
          disabled={isRunning}
          run={() => setChecks(checks + 1)}
        />
        {time && <span class="hint">Compared at {text.clock(time)}</span>}
        <Action
          role="operate"
          class="push"
          label="Restart all"
          disabled={isRunning}
          run={start("restart")}
        />
        <Action
          role="operate"
          class="start"
          label="Apply"
          disabled={isRunning}
          run={start("apply")}
        />
      </footer>
    </section>
  );
}

function Output({ job }: { job: Job | undefined }) {
  const isAllowed = may(useContext(Session).user, "operate");
  const ask = () => post<{ lines: string[] }>("/api/jobs/output", { job: job!.number });
  // A job may end with the text of its last step, although it has printed more since then.
  const changes = [job?.number, job?.text, job?.state];
  const { reply, error } = useReply(isAllowed && job ? ask : null, changes);
  return (
    <section class="panel rollout" aria-label="Progress">
      <header>
        <h2>Progress</h2>
        {job && <span class="hint">{`${job.title}, begun at ${text.clock(job.started)}`}</span>}
      </header>
      {!job && (
        <div class="empty"><p>The steps of the latest operation will be shown here.</p></div>
      )}
      {job && !isAllowed && <Locked role="operate" what="Seeing the steps" />}
      {error && <p role="alert">{error}</p>}
      {job && reply && (
        <div class="output" tabIndex={0}><pre>{reply.lines.join("\n")}</pre></div>
      )}
    </section>
  );
}

export function Deployment({ store }: { store: Store }) {
  const { reply: described, error } = useReply(() => get<Described>("/api/deploy"), []);
  if (error) return <p role="alert">{error}</p>;
  if (!described) return <Loading />;
  if (described.description === null)
    return (
      <Missing
        title="The dashboard has no description of these servers"
        why="Start it with the file of banyan deploy, to apply changes and restart servers here."
        line="--description /var/lib/banyan/shop.yaml"
      />
    );
  const rollouts = store.jobs.filter((job) => job.kind === "apply" || job.kind === "restart");
  return (
    <>
      <div class="columns">
        <Differences described={described} last={rollouts.at(-1)} />
        <Output job={rollouts.at(-1)} />
      </div>
      <Jobs jobs={rollouts.filter((job) => job.ended !== 0).slice(-10)} />
    </>
  );
}
