// Proxies, the store, and servers that join: what the dashboard tells on request only.
import { useContext, useEffect, useState } from "preact/hooks";
import { get, post } from "./api";
import type { Role } from "./api";
import { Action, Session } from "./operation";
import type { Store } from "./store";

const INTERVAL_MS = 2000;

// The last answer; the page as a whole says when the dashboard is silent.
function usePoll<T>(path: string): T | null {
  const [reply, setReply] = useState<T | null>(null);
  useEffect(() => {
    const ask = () => void (path && !document.hidden && get<T>(path).then(setReply, () => {}));
    ask();
    const timer = setInterval(ask, INTERVAL_MS);
    return () => clearInterval(timer);
  }, [path]);
  return reply;
}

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
    run(text.trim())?.then(() => setText(""), (why: Error) => setError(why.message));
  };
  return (
    <div class="line">
      <label>
        {name}{" "}
        <input value={text} placeholder={example} onInput={(e) => setText(e.currentTarget.value)} />
      </label>
      <Action role={role} label={label} run={act} disabled={text.trim() === ""} />
      {error && <span role="alert">{error}</span>}
    </div>
  );
}

export function Troubles({ store }: { store: Store }) {
  const kept = usePoll<{ leads: boolean; trouble: string }>("/api/store");
  const map = usePoll<{ trouble: string }>(hasMap(store) ? "/api/slots/map" : "");
  const effect = kept?.leads
    ? "The store has a problem:"
    : "Operations are refused; clients notice nothing.";
  const texts = [
    kept?.trouble && `${effect} ${kept.trouble}.`,
    !kept?.trouble && map?.trouble && `The map of the slots: ${map.trouble}.`,
  ].filter(Boolean);
  if (texts.length === 0) return null;
  return (
    <ul class="problems" aria-live="polite" aria-label="Problems of the dashboard">
      {texts.map((text) => <li key={text} class="warn">{text}</li>)}
    </ul>
  );
}

export function Proxies() {
  const proxies = usePoll<{ running: string[]; silent: string[] }>("/api/proxies");
  if (!proxies) return null;
  const all = [...proxies.running, ...proxies.silent].sort();
  return (
    <section aria-label="Proxies">
      {all.length > 0 && (
        <p>
          Proxies:{" "}
          {all.map((address) => (
            <span key={address} class="place">
              {proxies.silent.includes(address) ? <strong>{address} is silent</strong> : address}
            </span>
          ))}
        </p>
      )}
      <details>
        <summary>Proxies that clients may look for</summary>
        {(["add", "remove"] as const).map((verb) => (
          <Field
            key={verb}
            role="operate"
            name={`Proxy to ${verb}`}
            example="10.0.0.5:6380"
            label={verb === "add" ? "Add the proxy" : "Remove the proxy"}
            run={(proxy) => post(`/api/proxies/${verb}`, { proxy })}
          />
        ))}
      </details>
    </section>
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
      <p><Action role="operate" label="Back up" run={backUp} /></p>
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
