// The address of the page. Other files name paths from the root of the dashboard, such as "/nodes"
// or "/api/user"; only this one knows the prefix under which a web server may offer it.
import { useEffect, useState } from "preact/hooks";

// It is read once, because a relative <base> may be resolved again when the address changes.
const ROOT = new URL(".", document.baseURI).pathname;
const CHANGED = "routechange";
const CHART_PARAMETERS = ["range", "from", "to", "lines"];

export const href = (path: string) => ROOT + path.slice(1);
export const currentPath = () => `/${location.pathname.slice(ROOT.length)}`;
export const nodeLink = (address: string) => href(`/nodes/${encodeURIComponent(address)}`);
export const query = (name: string) => new URLSearchParams(location.search).get(name) ?? "";

// An empty value removes the parameter.
export const setQuery = (name: string, value: string) => setQueries({ [name]: value });

// With "pushState", the browser's Back button undoes the change.
export function setQueries(
  values: Record<string, string>,
  how: "pushState" | "replaceState" = "replaceState",
): void {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(values)) {
    if (value) url.searchParams.set(name, value);
    else url.searchParams.delete(name);
  }
  history[how](null, "", url);
  dispatchEvent(new Event(CHANGED));
}

// Shows another view without a request. `link` is a result of href(). The charts keep their range.
export function go(link: string): void {
  const url = new URL(link, location.href);
  for (const name of CHART_PARAMETERS) if (query(name)) url.searchParams.set(name, query(name));
  if (url.href === location.href) return;
  const isSameView = url.pathname === location.pathname;
  history.pushState(null, "", url);
  dispatchEvent(new Event(CHANGED));
  if (isSameView) dispatchEvent(new Event("hashchange"));
  else scrollTo(0, 0);
}

function followLink(event: MouseEvent): void {
  const link = (event.target as Element).closest("a");
  if (!link || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const isOwn = link.origin === location.origin && link.pathname.startsWith(ROOT);
  if (!isOwn || link.pathname.startsWith(href("/api/"))) return;
  event.preventDefault();
  go(link.href);
}

// Returns the current path, and renders the caller again when any part of the address changes.
export function useRoute(): string {
  const [, setAddress] = useState(location.href);
  useEffect(() => {
    const onChange = () => setAddress(location.href);
    addEventListener("click", followLink);
    addEventListener("popstate", onChange);
    addEventListener(CHANGED, onChange);
    return () => {
      removeEventListener("click", followLink);
      removeEventListener("popstate", onChange);
      removeEventListener(CHANGED, onChange);
    };
  }, []);
  return currentPath();
}
