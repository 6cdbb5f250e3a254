// The keyboard shortcuts, and the dialog that lists them. None of them changes data.
import type { Ref } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { ZOOMS, chooseRange, stepRange } from "./range";
import { go, href } from "./route";
import type { View } from "./views";

const KEYS_OFF = "keys-off"; // in the browser's storage: speech and other tools send single keys

export function useKeys(views: View[], search: () => void, help: () => void): void {
  const offered = useRef(views);
  offered.current = views;
  useEffect(() => {
    const actions: Record<string, () => void> = {
      "/": search,
      "?": help,
      "[": () => stepRange(-1),
      "]": () => stepRange(1),
      "0": () => chooseRange(),
    };
    for (const { key, run } of ZOOMS)
      actions[key] = () => document.querySelector(".chart") && run();
    let isAfterG = false;
    const onKey = (event: KeyboardEvent) => {
      // Many keyboards need AltGr or Option for the brackets.
      const isBracket = event.altKey && "[]".includes(event.key);
      const isModified = event.metaKey || (!isBracket && (event.ctrlKey || event.altKey));
      if (isModified || localStorage[KEYS_OFF]) return;
      // A dialog that has just closed keeps the focus until the next frame.
      const target = event.target as Element;
      const isField = target.matches("input, textarea, select");
      if (isField && !target.closest("dialog:not([open])")) return;
      const view = offered.current.find((each) => isAfterG && each.key === event.key);
      isAfterG = event.key === "g";
      if (view) return go(href(view.path));
      if (!Object.hasOwn(actions, event.key)) return;
      event.preventDefault();
      actions[event.key]();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}

export function KeysDialog({ views, dialog }: { views: View[]; dialog: Ref<HTMLDialogElement> }) {
  const keys = [
    ...views.map((view) => [`g ${view.key}`, view.name]),
    ["/", "Search for a node"],
    ["[ ]", "Shorter or longer range"],
    ["+ -", "Zoom in or out"],
    ["< >", "Earlier or later"],
    ["0", "Back to now"],
    ["?", "Show these shortcuts"],
    ["Esc", "Leave a search or dialog"],
  ];
  return (
    <dialog ref={dialog} class="shortcuts" aria-label="Keys">
      <h2>Keyboard shortcuts</h2>
      <dl>
        {keys.map(([key, meaning]) => (
          <div key={key}>
            <dt>{key.split(" ").map((each) => <kbd key={each}>{each}</kbd>)}</dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
      <form method="dialog">
        <label>
          <input
            type="checkbox"
            defaultChecked={!localStorage[KEYS_OFF]}
            onChange={(event) => {
              if (event.currentTarget.checked) localStorage.removeItem(KEYS_OFF);
              else localStorage[KEYS_OFF] = "1";
            }}
          />
          Use these shortcuts
        </label>
        <button>Close</button>
      </form>
    </dialog>
  );
}
