// Operations: a dialog that shows what one will do before it begins, and the jobs that run.
import { createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { NO_ACCOUNT, Refusal, may, post } from "./api";
import type { Role, User } from "./api";
import { Loading, Share } from "./parts";
import type { Job } from "./store";
import * as text from "./text";

export interface Request {
  path: string;
  fields: object;
}

interface Load {
  group: string;
  before: number;
  after: number;
}

export interface Plan {
  title: string;
  effects: string[];
  commands: string[];
  plan: string;
  confirm?: { count: number; what: string };
  measure?: string;
  loads?: Load[];
}

// The user, and what opens the dialog.
export const Session = createContext<{ user: User | null; plan: (request: Request) => void }>({
  user: null,
  plan: () => undefined,
});

// A button that stays, locked, for users without the role.
export function Action(props: {
  role: Role;
  label: string;
  run: () => void;
  disabled?: boolean;
  class?: string;
}) {
  const { user } = useContext(Session);
  const isAllowed = may(user, props.role);
  return (
    <button
      type="button"
      class={props.class}
      disabled={!isAllowed || props.disabled}
      title={isAllowed ? undefined : `needs the role ${props.role}`}
      onClick={props.run}
    >
      {props.label}
    </button>
  );
}

// Stands in the place of what the user may not see. `what` is the subject of a sentence.
export function Locked({ what, role }: { what: string; role: Role }) {
  const { user } = useContext(Session);
  if (!user) return <Loading />;
  return (
    <div class="empty">
      <strong>{`${what} needs the role ${role}`}</strong>
      <p>
        Your role is {user.role}.{" "}
        {user.name === NO_ACCOUNT ? (
          <>
            This dashboard has no users. Start it with <code>--password-file FILE</code>, and log in
            as <code>admin</code>, or give it a <code>--users-file</code>.
          </>
        ) : (
          <>
            Whoever runs this dashboard can write <code>{role}</code> after your
            name, <code>{user.name}</code>, in its <code>--users-file</code>, and restart it.
          </>
        )}
      </p>
    </div>
  );
}

// What is shown in the place of a view, with the option or command that would fill it.
export function Missing(props: { title: string; why: string; line: string }) {
  return (
    <section class="panel">
      <div class="empty missing">
        <strong>{props.title}</strong>
        <p>{props.why}</p>
        <code>{props.line}</code>
      </div>
    </section>
  );
}

export interface Pending {
  pending?: boolean;
  percent?: number | null;
}

// The dashboard answers `pending` while a program is still at work, and the request is then
// repeated. Resolves to null if `goOn` declines to wait any longer.
export async function untilReady<T>(
  ask: () => Promise<T & Pending>,
  goOn: (pending: Pending) => boolean,
): Promise<T | null> {
  for (;;) {
    const reply = await ask();
    if (!reply.pending) return reply;
    if (!goOn(reply)) return null;
  }
}

// The load of a slot or a group. CPU time comes in microseconds per second.
export function amount(measure: string, value: number): string {
  if (measure === "memory") return text.bytes(value);
  if (measure === "network") return `${text.bytes(Math.round(value))}/s`;
  if (measure === "cpu" && value > 0 && value < 50) return "< 0.01 %";
  if (measure === "cpu") return `${(value / 10_000).toFixed(value < 100_000 ? 2 : 1)} %`;
  return measure === "slots" ? `${value}` : text.count(value);
}

// An estimate is shown as a range, so that nobody takes it for a promise.
export function timeLeft(seconds: number | null): string {
  if (seconds === null) return "";
  if (seconds < 5) return "a few seconds left";
  const [unit, name] = seconds < 90 ? [1, "s"] : seconds < 5400 ? [60, "min"] : [3600, "h"];
  const [least, most] = [Math.floor((seconds * 0.8) / unit), Math.ceil((seconds * 1.25) / unit)];
  return `${least}–${most} ${name} left`;
}

function Loads({ measure, loads }: { measure: string; loads: Load[] }) {
  const most = Math.max(1, ...loads.flatMap((load) => [load.before, load.after]));
  const cell = (value: number, style: string) => (
    <td>
      <Share part={value} whole={most} level={style}>{amount(measure, value)}</Share>
    </td>
  );
  return (
    <div class="scroll loads" tabIndex={0}>
      <table aria-label={`Load by ${measure}`}>
        <thead>
          <tr>
            <th scope="col">Group</th>
            <th scope="col">Before</th>
            <th scope="col">After</th>
          </tr>
        </thead>
        <tbody>
          {loads.map((load) => (
            <tr key={load.group}>
              <th scope="row">{load.group}</th>
              {cell(load.before, "")}
              {cell(load.after, load.after === load.before ? "" : "active")}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function PlanDialog({ request, close }: { request: Request; close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [plan, setPlan] = useState<Plan | null>(null);
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [percent, setPercent] = useState<number | null>(null);
  const [typed, setTyped] = useState("");
  // Enter must not begin a plan that has just come in the place of another.
  const refuse = (refusal: unknown) => {
    setBusy(false);
    setTyped("");
    dialog.current?.querySelector("button")?.focus();
    setError(`${(refusal as Error).message}`);
    const reply = refusal instanceof Refusal ? (refusal.reply as Partial<Plan> | null) : null;
    if (reply?.plan) setPlan(reply as Plan);
  };
  const send = (fields: object) =>
    untilReady<Plan>(
      () => post(request.path, { ...request.fields, ...fields }),
      (pending) => {
        setPercent(pending.percent ?? null);
        return dialog.current?.open ?? false;
      },
    );
  useEffect(() => {
    dialog.current!.showModal();
    send({}).then(setPlan, refuse);
  }, []);
  const title = plan?.title ?? (error ? "Planning failed" : "Preparing the plan.");
  const effects = plan?.effects.map(text.withLocalTimes);
  const loss = plan?.confirm;
  const confirm = /\d/.test(typed) ? Number(typed.replace(/[\s,]/g, "")) : NaN;
  const start = () => {
    setBusy(true);
    const done = () => dialog.current?.close(); // gives the focus back
    void send({ plan: plan!.plan, ...(loss && { confirm }) }).then(done, refuse);
  };
  return (
    <dialog ref={dialog} class="plan" aria-label="Operation" onClose={close}>
      <h2>{text.withLocalTimes(title)}</h2>
      {error && <p role="alert">{text.withLocalTimes(error)}</p>}
      {!plan && !error && percent === null && <Loading />}
      {!plan && !error && percent !== null && (
        <progress max={100} value={percent} aria-label="Reading the backup" />
      )}
      {plan?.loads && <Loads measure={plan.measure!} loads={plan.loads} />}
      {effects && <ul>{effects.map((effect, i) => <li key={i}>{effect}</li>)}</ul>}
      {plan && <pre tabIndex={0}>{plan.commands.join("\n")}</pre>}
      {loss && (
        <label class="notice bad loss">
          <span>
            To confirm, type the number of {loss.what}: <strong>{loss.count}</strong>
          </span>
          <input
            inputMode="numeric"
            autocomplete="off"
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
      )}
      <form method="dialog">
        <button autofocus>Close</button>
        {plan && (
          <button
            type="button"
            class={loss ? "start danger" : "start"}
            disabled={isBusy || (loss && confirm !== loss.count)}
            onClick={start}
          >
            Start
          </button>
        )}
      </form>
    </dialog>
  );
}

// What a job leaves behind if it is cancelled, and the button that does so.
function cancellation(job: Job): [string, string] {
  if (job.kind === "restore")
    return ["The keys that have been written stay in the target.", "Cancel the restore"];
  if (job.kind === "apply" || job.kind === "restart")
    return [
      "Completed steps remain in effect, and the servers finish the current one.",
      "Cancel the rollout",
    ];
  return [
    "Slots that have moved keep their new owner, and the others do not move. Nothing is lost.",
    "Cancel the move",
  ];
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
            {text.withLocalTimes(`${job.title}: ${job.state}. ${job.text}`)}{" "}
            <small>by {job.user}</small>
          </span>
          {job.seconds_left !== null && <small aria-live="off">{timeLeft(job.seconds_left)}</small>}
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
              {cancellation(job)[0]}{" "}
              <Action role="operate" label={cancellation(job)[1]} run={() => act(job, "cancel")} />
            </p>
          )}
        </li>
      ))}
    </ul>
  );
}
