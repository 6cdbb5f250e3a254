// The form that chooses which value of a JSON document is shown.
import { useLayoutEffect, useState } from "preact/hooks";

export const ROOT = "$";
const STEP = /\.\w+|\[\d+\]|\["(?:[^"\\]|\\.)*"\]/gs;

const parentOf = (path: string) => ROOT + (path.match(STEP) ?? []).slice(0, -1).join("");

export function PathForm({ path, show }: { path: string; show: (path: string) => void }) {
  const [typed, setTyped] = useState(path);
  useLayoutEffect(() => setTyped(path), [path]);
  const submit = (event: Event) => {
    event.preventDefault();
    show(typed.trim() || ROOT);
  };
  return (
    <form class="toolbar document-path" onSubmit={submit}>
      <label for="document-path">Path</label>
      <input
        id="document-path"
        value={typed}
        spellcheck={false}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <button>Go</button>
      <button type="button" disabled={path === ROOT} onClick={() => show(parentOf(path))}>
        Up
      </button>
    </form>
  );
}
