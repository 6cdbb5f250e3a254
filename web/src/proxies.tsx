// The proxies in the topology: their figures, draining, and the list that clients discover.
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { may, post } from "./api";
import { Session } from "./operation";
import { Field } from "./servers";
import type { Proxy } from "./store";
import * as text from "./text";

const LEVELS = { waiting: "", up: "", draining: "active", down: "bad" };

function DrainDialog(props: { proxy: Proxy; isLast: boolean; close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [error, setError] = useState("");
  const { address, clients } = props.proxy;
  useEffect(() => dialog.current!.showModal(), []);
  const drain = () =>
    post("/api/proxies/drain", { proxy: address }).then(
      () => dialog.current?.close(),
      (why: Error) => setError(why.message),
    );
  return (
    <dialog ref={dialog} aria-label="Drain a proxy" onClose={props.close}>
      <h2>Drain {address}?</h2>
      <p>
        The proxy will no longer be offered to new clients, and its health check will fail. It goes
        on serving the clients that are connected.{" "}
        {clients !== null && `It has ${text.plural(clients, "connection")} now. `}
        You can resume it at any time.
      </p>
      {props.isLast && (
        <p class="notice warn">No other proxy is up, so clients will have none to connect to.</p>
      )}
      {error && <p role="alert">{error}</p>}
      <form method="dialog">
        <button autofocus>Cancel</button>
        <button type="button" class="start" onClick={drain}>Drain the proxy</button>
      </form>
    </dialog>
  );
}

function ProxyCard({ proxy, act }: { proxy: Proxy; act: () => void }) {
  const isAllowed = may(useContext(Session).user, "operate");
  const isRunning = proxy.state === "up" || proxy.state === "draining";
  const state = proxy.state === "waiting" ? "not polled yet" : proxy.state;
  const unit = proxy.clients === 1 ? "client" : "clients";
  const verb = proxy.state === "draining" ? "Resume" : "Drain";
  return (
    <li class={`card ${LEVELS[proxy.state]}`}>
      <div>
        <strong>{proxy.address}</strong>
        {isRunning && (
          <button
            type="button"
            class="small push"
            aria-label={`${verb} ${proxy.address}`}
            disabled={!isAllowed}
            title={isAllowed ? undefined : "needs the role operate"}
            onClick={act}
          >
            {verb}
          </button>
        )}
      </div>
      <small>
        {proxy.state !== "up" && <span>{state}</span>}
        {isRunning && <span>{text.count(proxy.clients)} {unit}</span>}
        {isRunning && <span class="push">{text.rate(proxy.requests_per_s)}</span>}
      </small>
    </li>
  );
}

export function Proxies({ proxies }: { proxies: Proxy[] }) {
  const [asked, ask] = useState("");
  const [error, setError] = useState("");
  const act = ({ address, state }: Proxy) => {
    setError("");
    if (state !== "draining") return ask(address);
    post("/api/proxies/resume", { proxy: address }).catch((why: Error) =>
      setError(`${address} was not resumed: ${why.message}`),
    );
  };
  const chosen = proxies.find((proxy) => proxy.address === asked);
  const isLast = !proxies.some((proxy) => proxy !== chosen && proxy.state === "up");
  return (
    <div class="tier">
      <h3>Proxies</h3>
      <ul aria-label="Proxies">
        {proxies.map((proxy) => (
          <ProxyCard key={proxy.address} proxy={proxy} act={() => act(proxy)} />
        ))}
      </ul>
      {error && <p role="alert">{error}</p>}
      {chosen && <DrainDialog proxy={chosen} isLast={isLast} close={() => ask("")} />}
    </div>
  );
}

export function ProxyList() {
  return (
    <details class="proxy-list">
      <summary>Add or remove proxies that are offered to clients</summary>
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
  );
}
