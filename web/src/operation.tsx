// Operations: a dialog that shows what one will do before it begins, and the jobs that run.
import { createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { Refusal, may, post } from "./api";
import type { Role, User } from "./api";
import type { Job } from "./store";
import * as text from "./text";

export interface Request {
  path: string;
  fields: object;
}

interface Plan {
  title: string;
  effects: string[];
  commands: string[];
  plan: string;
}

// The user, and what opens the dialog.
export const Session = createContext<{ user: User | null; plan: (request: Request) => void }>({
  user: null,
  plan: () => undefined,
});

// A button that stays, locked, for users without the role.
export function Action(props: { role: Role; label: string; run: () => void; disabled?: boolean }) {
  const { user } = useContext(Session);
  const isAllowed = may(user, props.role);
  return (
    <button
      type="button"
      disabled={!isAllowed || props.disabled}
      title={isAllowed ? undefined : `needs the role ${props.role}`}
      onClick={props.run}
    >
      {props.label}
    </button>
  );
}

export function PlanDialog({ request, close }: { request: Request; close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [plan, setPlan] = useState<Plan | null>(null);
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  // Enter must not begin a plan that has just come in the place of another.
  const refuse = (refusal: unknown) => {
    setBusy(false);
    dialog.current?.querySelector("button")?.focus();
    setError(`${(refusal as Error).message}`);
    const reply = refusal instanceof Refusal ? (refusal.reply as Partial<Plan> | null) : null;
    if (reply?.plan) setPlan(reply as Plan);
  };
  useEffect(() => {
    dialog.current!.showModal();
    post<Plan>(request.path, request.fields).then(setPlan, refuse);
  }, []);
  const start = () => {
    setBusy(true);
    const done = () => dialog.current?.close(); // gives the focus back
    void post(request.path, { ...request.fields, plan: plan!.plan }).then(done, refuse);
  };
  return (
    <dialog ref={dialog} class="plan" aria-label="Operation" onClose={close}>
      <h2>{plan?.title ?? "Looking at the servers."}</h2>
      {error && <p role="alert">{error}</p>}
      <ul>{plan?.effects.map((effect) => <li key={effect}>{effect}</li>)}</ul>
      {plan && <pre tabIndex={0}>{plan.commands.join("\n")}</pre>}
      <form method="dialog">
        <button autofocus>Close</button>
        {plan && (
          <button type="button" class="start" disabled={isBusy} onClick={start}>Start</button>
        )}
      </form>
    </dialog>
  );
}

const LABELS = { pause: "Pause", continue: "Continue", cancel: "Cancel", undo: "Undo" };

export function Jobs({ jobs }: { jobs: Job[] }) {
  const { plan } = useContext(Session);
  const [error, setError] = useState("");
  const [asked, ask] = useState(0); // the job that may be cancelled
  const act = (job: Job, action: Job["actions"][number]) => {
    const path = `/api/jobs/${action}`;
    if (action === "undo") return plan({ path, fields: { job: job.number } });
    if (action === "cancel" && asked !== job.number) return ask(job.number);
    ask(0);
    setError("");
    post(path, { job: job.number }).catch((why: Error) => setError(why.message));
  };
  const isAsked = (job: Job, action: string) => action === "cancel" && asked === job.number;
  if (jobs.length === 0) return null;
  return (
    <ul class="jobs" aria-label="Operations" aria-live="polite">
      {error && <li role="alert">{error}</li>}
      {jobs.toReversed().map((job) => (
        <li key={job.number} class={job.state}>
          <time>{text.clock(job.started)}</time>
          <span>
            {job.title}: {job.state}. {job.text} <small>by {job.user}</small>
          </span>
          {job.percent !== null && job.ended === 0 && (
            <progress max={100} value={job.percent} aria-label={`${job.percent} %`} />
          )}
          {job.actions.map((action) => (
            <Action
              key={action}
              role="operate"
              label={isAsked(job, action) ? "Keep it" : LABELS[action]}
              run={() => (isAsked(job, action) ? ask(0) : act(job, action))}
            />
          ))}
          {asked === job.number && job.actions.includes("cancel") && (
            <p role="alert">
              Slots that have moved stay there, all others where they are. Nothing is lost.{" "}
              <Action role="operate" label="Cancel the move" run={() => act(job, "cancel")} />
            </p>
          )}
        </li>
      ))}
    </ul>
  );
}
