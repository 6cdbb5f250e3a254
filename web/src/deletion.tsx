// Deleting all keys with a prefix: the preview, the confirmation by a number, and the progress.
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { post, Refusal } from "./api";
import { Browser, exactly, idOf, keysText } from "./key_list";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

export interface Deletion {
  deletion: number;
  prefix: Bytes;
  db: number;
  state: "counting" | "ready" | "deleting" | "done" | "stopped" | "failed";
  percent: number;
  keys: number;
  bytes: number | null;
  is_partial: boolean;
  examples: Bytes[];
  deleted: number;
  missing: number;
  error: string;
}

const INTERVAL_MS = 400;

const isActive = (status: Deletion | null) =>
  status?.state === "counting" || status?.state === "deleting";

// Follows one deletion. When the view opens, that is a deletion which is already running.
export function useDeletion(onEnd: () => void) {
  const [status, setStatus] = useState<Deletion | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const latest = useRef(0); // replies to earlier requests are outdated
  const ask = (verb: string, fields: object) => {
    const request = ++latest.current;
    post<Deletion>(`/api/data/deletion/${verb}`, fields).then(
      (reply) => {
        if (request !== latest.current) return;
        const isFollowed = verb !== "status" || status !== null || reply.state === "deleting";
        setError(null);
        setStatus(isFollowed ? reply : null);
        if (status?.state === "deleting" && reply.state !== "deleting") onEnd();
      },
      (why: Error) => {
        if (request !== latest.current) return;
        setError(why);
        if (verb === "status" && why instanceof Refusal && why.reply !== null) setStatus(null);
      },
    );
  };
  useEffect(() => ask("status", {}), []);
  useEffect(() => {
    if (!status || !isActive(status)) return;
    const timer = setTimeout(() => ask("status", { deletion: status.deletion }), INTERVAL_MS);
    return () => clearTimeout(timer);
  }, [status, error]);
  // A preview holds memory in the dashboard until it is discarded.
  const dismiss = () => {
    if (status?.state === "deleting") return;
    ++latest.current;
    if (status?.state === "counting" || status?.state === "ready")
      post("/api/data/deletion/stop", { deletion: status.deletion }).catch(() => {});
    setStatus(null);
    setError(null);
  };
  return { status, error, ask, dismiss };
}

type Control = ReturnType<typeof useDeletion>;

export function DeletionProgress({ status }: { status: Deletion }) {
  const prefix = <code>{shownBytes(status.prefix)}</code>;
  const done = `${exactly(status.deleted)} of ${keysText(status.keys)}`;
  const gone = status.missing > 0 ? ` ${exactly(status.missing)} no longer existed.` : "";
  const outcome = { stopped: "The deletion was stopped. ", failed: "The deletion failed. " };
  const isRunning = status.state === "deleting";
  return (
    <>
      <p role="status">
        {outcome[status.state as keyof typeof outcome]}
        Deleted {done} with the prefix {prefix} in database {status.db}
        {isRunning ? " so far." : "."}
        {gone}
        {status.state === "done" && status.is_partial && " More keys have this prefix."}
      </p>
      {isRunning && <progress max={100} value={status.percent} aria-label="Deleted keys" />}
      {status.error && <p role="alert">{isRunning && "Trying again: "}{status.error}</p>}
    </>
  );
}

function Preview({ status }: { status: Deletion }) {
  const isCounting = status.state === "counting";
  if (!isCounting && status.keys === 0)
    return <p class="notice">No key begins with <code>{shownBytes(status.prefix)}</code>.</p>;
  return (
    <>
      <dl class="facts large">
        <div><dt>Keys</dt><dd>{exactly(status.keys)}</dd></div>
        <div><dt>Memory</dt><dd>{text.bytes(status.bytes)}</dd></div>
        <div><dt>Examined</dt><dd>{status.percent} %</dd></div>
      </dl>
      {isCounting && <progress max={100} value={status.percent} aria-label="Examined keys" />}
      <ul class="examples mono" aria-label="Examples">
        {status.examples.map((name) => <li key={idOf(name)}>{shownBytes(name)}</li>)}
        {status.keys > status.examples.length && (
          <li class="stale">and {exactly(status.keys - status.examples.length)} more</li>
        )}
      </ul>
      {status.is_partial && (
        <p class="notice warn">
          More keys have this prefix than one preview can hold. Only the counted keys will be
          deleted. Repeat the deletion for the others.
        </p>
      )}
    </>
  );
}

// The typed number is outside any form, so Enter deletes nothing.
export function DeletionDialog(props: { control: Control; prefix: string; close: () => void }) {
  const { db } = useContext(Browser);
  const { status, error, ask, dismiss } = props.control;
  const dialog = useRef<HTMLDialogElement>(null);
  const [prefix, setPrefix] = useState(props.prefix);
  const [typed, setTyped] = useState("");
  useEffect(() => dialog.current!.showModal(), []);
  useEffect(() => setTyped(""), [status?.deletion]);
  const preview = (event: Event) => {
    event.preventDefault();
    ask("preview", { db, prefix });
  };
  const changePrefix = (value: string) => {
    setPrefix(value);
    dismiss();
  };
  const onClose = () => {
    dismiss();
    props.close();
  };
  const isPreview = status?.state === "counting" || status?.state === "ready";
  const canStart = status?.state === "ready" && status.keys > 0;
  return (
    <dialog ref={dialog} class="deletion" aria-label="Delete by prefix" onClose={onClose}>
      <h2>Delete by prefix</h2>
      {status?.state !== "deleting" && (
        <form class="toolbar" onSubmit={preview}>
          <label class="field">
            Keys in database {db} that begin with
            <input required value={prefix} onInput={(e) => changePrefix(e.currentTarget.value)} />
          </label>
          <button>Preview</button>
        </form>
      )}
      {!status && <p class="stale">The preview counts the keys, and deletes nothing.</p>}
      {status && (isPreview ? <Preview status={status} /> : <DeletionProgress status={status} />)}
      {error && <p role="alert">{error.message}</p>}
      {canStart && (
        <label class="field">
          This cannot be undone. Type the number of keys to confirm.
          <input value={typed} onInput={(e) => setTyped(e.currentTarget.value)} />
        </label>
      )}
      <footer>
        <button type="button" onClick={() => dialog.current!.close()}>Close</button>
        {canStart && (
          <button
            type="button"
            class="start danger"
            disabled={typed.replace(/[, ]/g, "") !== `${status.keys}`}
            onClick={() => ask("start", { deletion: status.deletion, keys: status.keys })}
          >
            Delete {keysText(status.keys)}
          </button>
        )}
        {status?.state === "deleting" && (
          <button type="button" onClick={() => ask("stop", { deletion: status.deletion })}>
            Stop
          </button>
        )}
      </footer>
    </dialog>
  );
}
