// Logging out. A browser sends the last login that was accepted with each request, and cannot be
// told to forget it. It is therefore given a void one, which only /logged-out accepts.
import { useEffect, useState } from "preact/hooks";
import { post } from "./api";
import { href } from "./route";

const VOID_LOGIN = "logged-out"; // both the name and the password
const PATIENCE_MS = 3000;

// Tells the other tabs, whose streams of events would otherwise stay open.
export const otherTabs = new BroadcastChannel(`logout ${href("/")}`);

// fetch() cannot give the browser a login to remember.
const sendVoidLogin = () =>
  new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open("GET", href("/logged-out"), true, VOID_LOGIN, VOID_LOGIN);
    request.timeout = PATIENCE_MS;
    request.onloadend = resolve;
    request.send();
  });

// Returns whether the browser now sends the void login by itself.
async function logOut(): Promise<boolean> {
  const pause = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  await Promise.race([post("/api/logout", {}).catch(() => {}), pause]);
  await sendVoidLogin();
  const signal = AbortSignal.timeout(PATIENCE_MS);
  return fetch(href("/logged-out"), { signal }).then((response) => response.ok, () => false);
}

// Takes the place of the whole page. If another tab has logged out, that one reports the outcome.
export function LoggedOut({ isOwn }: { isOwn: boolean }) {
  const [isOut, setOut] = useState<boolean | null>(null);
  useEffect(() => {
    document.title = "Banyan";
    if (!isOwn) return;
    otherTabs.postMessage(null);
    void logOut().then(setOut);
  }, []);
  const title =
    !isOwn ? "You have logged out in another tab."
    : isOut === null ? "Logging out."
    : isOut ? "You have logged out."
    : "This browser may still know your password.";
  return (
    <main>
      <h1 aria-live="polite">{title}</h1>
      {isOut === false && <p role="alert">Close all of its windows to end the access.</p>}
      <p><a href={href("/")}>Log in again</a></p>
    </main>
  );
}
