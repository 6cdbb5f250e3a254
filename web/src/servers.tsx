// Problems of the dashboard's own store, and the controls that add servers.
import { useContext, useState } from "preact/hooks";
import { get } from "./api";
import type { Role } from "./api";
import { Action, Session } from "./operation";
import { usePoll } from "./poll";
import type { Store } from "./store";

const INTERVAL_MS = 2000;

// Failures are not shown, because the page as a whole says when the dashboard is silent.
const useReply = <T,>(path: string) => usePoll(path, () => get<T>(path), () => INTERVAL_MS).reply;

export const hasMap = (store: Store) =>
  store.summary!.kind !== "cluster" && store.summary!.slots > 0;

interface FieldProps {
  role: Role;
  name: string;
  example: string;
  label: string;
  run: (text: string) => Promise<unknown> | void;
}

// One field and its button; Enter does nothing.
export function Field({ role, name, example, label, run }: FieldProps) {
  const [text, setText] = useState("");
  const [error, setError] = useState("");
  const act = () => {
    setError("");
    const clear = () => setText((present) => (present === text ? "" : present));
    run(text.trim())?.then(clear, (why: Error) => setError(why.message));
  };
  return (
    <div class="toolbar">
      <label>
        {name}{" "}
        <input value={text} placeholder={example} onInput={(e) => setText(e.currentTarget.value)} />
      </label>
      <Action role={role} label={label} run={act} disabled={text.trim() === ""} />
      {error && <span class="notice bad" role="alert">{error}</span>}
    </div>
  );
}

export function Troubles({ store }: { store: Store }) {
  const kept = useReply<{ leads: boolean; trouble: string }>("/api/store");
  const map = useReply<{ trouble: string }>(hasMap(store) ? "/api/slots/map" : "");
  const effect = kept?.leads
    ? "The store has a problem:"
    : "Operations are refused; clients notice nothing.";
  const texts = [
    kept?.trouble && `${effect} ${kept.trouble}.`,
    !kept?.trouble && map?.trouble && `The slot map has a problem: ${map.trouble}.`,
  ].filter(Boolean);
  if (texts.length === 0) return null;
  return (
    <ul class="problems" aria-live="polite" aria-label="Problems of the dashboard">
      {texts.map((text) => <li key={text} class="warn">{text}</li>)}
    </ul>
  );
}

export function Servers({ store }: { store: Store }) {
  const { plan } = useContext(Session);
  const backUp = () => plan({ path: "/api/backup", fields: {} });
  return (
    <>
      {store.summary!.kind === "cluster" && (
        <Field
          role="operate"
          name="Empty node"
          example="10.0.0.4:6379"
          label="Add as a primary"
          run={(node) => plan({ path: "/api/nodes/add", fields: { node } })}
        />
      )}
      <Action role="operate" label="Back up" run={backUp} />
    </>
  );
}

export function NewReplica({ primary }: { primary: string }) {
  const { plan } = useContext(Session);
  return (
    <Field
      role="operate"
      name="Empty server"
      example="10.0.0.4:6379"
      label="Add as a replica"
      run={(node) => plan({ path: "/api/replicas/add", fields: { node, primary } })}
    />
  );
}
