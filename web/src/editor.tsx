// The form that changes or adds one element. A change names the version that was read. If the
// element has another version by then, the form shows what it was and what it is.
import { useEffect, useRef, useState } from "preact/hooks";
import type { Refusal } from "./api";
import type { Element } from "./elements";
import { indented, jsonTokens } from "./json_text";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

type Theirs = Partial<Element> & { error: string; type?: string };

const VALUE_OF: Record<string, string> = {
  zset: "Score",
  [text.DOCUMENT]: "JSON text",
  stream: "Fields and their values, a line for each",
};
const hasNames = (type: string) => type === "hash" || type === "zset" || type === "set";
const isHex = (value: unknown) => typeof value === "object" && value !== null && "hex" in value;

// What a text in an editor stands for: the bytes of a value that was shown as hex stay hex.
const written = (content: string, like: unknown): Bytes =>
  isHex(like) ? { hex: content.replace(/\s/g, "") }
  : hasCrLf(like) ? content.replace(/\r?\n/g, "\r\n")
  : content;

// Editors of browsers know one end of a line. A text whose lines all end in CR LF gets that back;
// any other with a CR is edited in hex.
const hasCrLf = (value: unknown) =>
  typeof value === "string" && value.includes("\r") && !/\r(?!\n)|(?<!\r)\n/.test(value);
function editable(value: Bytes): Bytes {
  if (typeof value !== "string" || !value.includes("\r") || hasCrLf(value)) return value;
  const bytes = [...new TextEncoder().encode(value)];
  return { hex: bytes.map((byte) => byte.toString(16).padStart(2, "0")).join("") };
}

// The server does not store the white space of a document, but it counts against the size of a
// change.
function firstText(type: string, value: Bytes): string {
  const INDENTED_BYTES_MAX = 200_000;
  const tokens = type === text.DOCUMENT && jsonTokens(shownBytes(value));
  const wide = tokens && indented(tokens);
  return wide && new Blob([wide]).size <= INDENTED_BYTES_MAX ? wide : shownBytes(value);
}

function Conflict({ original, theirs }: { original: Bytes | null; theirs: Theirs }) {
  const now =
    theirs.is_cut ? `It has ${text.bytes(theirs.length!)}, which is too long to be edited here.`
    : theirs.version ? <pre tabIndex={0}>{shownBytes(theirs.value as Bytes)}</pre>
    : "It does not exist.";
  return (
    <dl class="facts conflict">
      <div>
        <dt>When you opened it</dt>
        <dd>
          {original === null ? "It did not exist." : <pre tabIndex={0}>{shownBytes(original)}</pre>}
        </dd>
      </div>
      <div><dt>Now on the server</dt><dd>{now}</dd></div>
    </dl>
  );
}

interface EditorProps {
  type: string;
  element: Element;
  save: (name: Bytes, value: Bytes, version: string) => Promise<unknown>;
  close: () => void;
}

export function Editor({ type, element, save, close }: EditorProps) {
  const isNew = element.version === "";
  const [name, setName] = useState(shownBytes(element.name));
  const before = editable((element.value ?? "") as Bytes);
  const [value, setValue] = useState(() => firstText(type, before));
  const [theirs, setTheirs] = useState<Theirs | null>(null);
  const [error, setError] = useState("");
  const owner = isNew || type === "string" ? "" : ` of ${shownBytes(element.name).slice(0, 80)}`;
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => form.current!.querySelector<HTMLElement>("input, textarea")!.focus(), []);
  const store = (version: string) =>
    void save(isNew ? name : element.name, written(value, before), version).then(
      close,
      (refusal: Refusal) => {
        setError(refusal.message);
        const reply = refusal.reply as Theirs | null;
        setTheirs(reply?.version === undefined ? null : reply);
      },
    );
  return (
    <form
      ref={form}
      class="editor"
      aria-label="Edit"
      onSubmit={(event) => {
        event.preventDefault();
        store(element.version);
      }}
    >
      {isNew && hasNames(type) && (
        <label class="field">
          {type === "hash" ? "Field" : "Member"}
          <input value={name} onInput={(event) => setName(event.currentTarget.value)} />
        </label>
      )}
      {type !== "set" && (
        <label class="field">
          {`${VALUE_OF[type] ?? "Value"}${owner}${isHex(before) ? ", in hex" : ""}`}
          <textarea
            rows={Math.min(12, value.split("\n").length + Math.ceil(value.length / 80))}
            value={value}
            onInput={(event) => setValue(event.currentTarget.value)}
          />
        </label>
      )}
      {error && <p role="alert">{error}</p>}
      {theirs && <Conflict original={isNew ? null : before} theirs={theirs} />}
      <div class="toolbar">
        <button>Save</button>
        {theirs && !theirs.is_cut && (
          <button type="button" class="danger" onClick={() => store(theirs.version!)}>
            Save mine all the same
          </button>
        )}
        <button type="button" onClick={close}>Cancel</button>
      </div>
    </form>
  );
}
