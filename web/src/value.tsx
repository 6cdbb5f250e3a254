// The value of one key: a page of its elements, and their changes. A change names the version that
// was read; if the element has another one meanwhile, both are shown.
import { useEffect, useState } from "preact/hooks";
import { Refusal, download, post } from "./api";
import { Consumers } from "./consumers";
import { Action } from "./operation";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

interface Element {
  name: Bytes;
  value: Bytes | Bytes[] | null; // an entry of a stream has a list
  length: number;
  is_cut: boolean;
  version: string;
}

interface Page {
  type: string;
  ttl_ms: number;
  size: number;
  next: string;
  elements: Element[];
  version: string; // empty: its elements are more than a page
}

type Theirs = Partial<Element> & { error: string; type?: string };

const TYPES = ["string", "hash", "list", "set", "zset", "stream"];
const VALUE_OF: Record<string, string> = {
  zset: "Score",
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

interface EditorProps {
  type: string;
  element: Element;
  save: (name: Bytes, value: Bytes, version: string) => Promise<unknown>;
  close: () => void;
}

function Editor({ type, element, save, close }: EditorProps) {
  const isNew = element.version === "";
  const [name, setName] = useState(shownBytes(element.name));
  const before = editable((element.value ?? "") as Bytes);
  const [value, setValue] = useState(shownBytes(before));
  const [theirs, setTheirs] = useState<Theirs | null>(null);
  const [error, setError] = useState("");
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
      class="editor"
      aria-label="Edit"
      onSubmit={(event) => {
        event.preventDefault();
        store(element.version);
      }}
    >
      {isNew && hasNames(type) && (
        <label>
          {type === "hash" ? "Field" : "Member"}{" "}
          <input value={name} onInput={(event) => setName(event.currentTarget.value)} />
        </label>
      )}
      {type !== "set" && (
        <label>
          {`${VALUE_OF[type] ?? "Value"}${isHex(before) ? ", in hex" : ""} `}
          <textarea
            rows={Math.min(12, value.split("\n").length + 1)}
            value={value}
            onInput={(event) => setValue(event.currentTarget.value)}
          />
        </label>
      )}
      {error && <p role="alert">{error}</p>}
      {theirs && (
        <div class="theirs">
          <p>
            {theirs.is_cut ? `It has ${text.bytes(theirs.length!)} now: too long to be edited here.`
            : theirs.version ? "It is now:"
            : "It is gone."}
          </p>
          {theirs.version && <pre>{shownBytes(theirs.value as Bytes)}</pre>}
          {!theirs.is_cut && (
            <button type="button" onClick={() => store(theirs.version!)}>
              Save mine all the same
            </button>
          )}
        </div>
      )}
      <p>
        <button>Save</button> <button type="button" onClick={close}>Close</button>
      </p>
    </form>
  );
}

interface RowProps {
  page: Page;
  element: Element;
  edit: () => void;
  remove: () => void;
}

// Where "Remove" was stands "Keep" then: a second click, or Enter, removes nothing.
function Row({ page, element, edit, remove }: RowProps) {
  const [isAsking, setAsking] = useState(false);
  const removeNow = () => {
    setAsking(false);
    remove();
  };
  const value = element.value;
  const isStream = Array.isArray(value);
  const shown = isStream ? value.map(shownBytes).join(" ") : shownBytes(value ?? "");
  const isWhole = !element.is_cut;
  return (
    <tr>
      {page.type !== "string" && <th scope="row">{shownBytes(element.name)}</th>}
      {page.type !== "set" && (
        <td>
          <pre>{shown}</pre>
          {element.is_cut && <small>{text.bytes(element.length)}, cut</small>}
        </td>
      )}
      <td>
        {isAsking && <button type="button" onClick={removeNow}>Remove it</button>}
        {isWhole && !isAsking && !isStream && page.type !== "set" && (
          <Action role="edit" label="Edit" run={edit} />
        )}{" "}
        {isWhole && page.type !== "string" && (
          <Action
            role="edit"
            label={isAsking ? "Keep" : "Remove"}
            run={() => setAsking(!isAsking)}
          />
        )}
      </td>
    </tr>
  );
}

// A key that is not seen as a whole is deleted only after its size was typed.
function Whole({ page, change }: { page: Page; change: (path: string, more: object) => void }) {
  const [asked, ask] = useState<"" | "expire" | "delete">("");
  const [seconds, setSeconds] = useState("");
  const [typed, setTyped] = useState("");
  const isLarge = page.version === "" || page.elements.some((element) => element.version === "");
  const expire = (event: Event) => {
    event.preventDefault();
    change("expire", { ttl_ms: seconds === "" ? -1 : Math.round(Number(seconds) * 1000) });
    ask("");
  };
  return (
    <div>
      {page.ttl_ms < 0 ? "does not expire" : `expires in ${text.span(page.ttl_ms)}`}{" "}
      <Action role="edit" label="Expiry" run={() => ask("expire")} />{" "}
      <Action role="edit" label="Delete" run={() => ask("delete")} />
      {asked === "expire" && (
        <form class="line" onSubmit={expire}>
          <label>
            Seconds; empty: never{" "}
            <input
              type="number"
              min="1"
              value={seconds}
              onInput={(event) => setSeconds(event.currentTarget.value)}
            />
          </label>
          <button>Set</button>
        </form>
      )}
      {asked === "delete" && (
        <p role="alert">
          {`It has ${text.sizeOf(page.type, page.size)}. `}
          <button type="button" onClick={() => ask("")}>Keep it</button>{" "}
          {isLarge && (
            <label>
              {`Type ${page.size} `}
              <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />{" "}
            </label>
          )}
          <button
            type="button"
            disabled={isLarge && typed !== `${page.size}`}
            onClick={() => change("delete", { version: page.version })}
          >
            Delete the key
          </button>
        </p>
      )}
    </div>
  );
}

export function Value({ name, group }: { name: Bytes; group: string }) {
  const [page, setPage] = useState<Page | null>(null);
  const [error, setError] = useState("");
  const [edited, setEdited] = useState<Element | null>(null);
  const [type, setType] = useState("string");
  const home = group ? { key: name, group } : { key: name };
  const fail = (why: Error) => setError(why.message);
  const read = (from = "") =>
    post<Page>("/api/data/read", { ...home, from }).then((more) => {
      setError("");
      setPage((last) =>
        from && last ? { ...more, elements: [...last.elements, ...more.elements] } : more,
      );
    }, fail);
  useEffect(() => void read(), []);
  if (!page)
    return (
      <section class="value" aria-label="Value">
        <h2>{shownBytes(name)}</h2>
        {error && <p role="alert">{error}</p>}
      </section>
    );

  const isMissing = page.type === "none";
  const kind = isMissing ? type : page.type;
  const edit = (element: Element, value?: Bytes) =>
    post("/api/data/edit", {
      ...home,
      type: kind,
      name: element.name,
      version: element.version,
      ...(value === undefined ? {}
        : kind === "stream" ? { fields: shownBytes(value).replace(/\n$/, "").split("\n") }
        : { value }),
    }).then(() => read());
  const change = (path: string, more: object) =>
    void post(`/api/data/${path}`, { ...home, type: page.type, size: page.size, ...more }).then(
      () => read(),
      fail,
    );
  const save = () => void download("/api/export/key", home, "value.csv").catch(fail);
  const fresh: Element = { name: "", value: "", length: 0, is_cut: false, version: "" };
  const canGrow = TYPES.includes(kind) && (isMissing || kind !== "string");
  return (
    <section class="value" aria-label="Value">
      <h2>{shownBytes(name)}</h2>
      {isMissing && <p>There is no such key.</p>}
      {!isMissing && <p>{`${page.type}, ${text.sizeOf(page.type, page.size)}`}</p>}
      {!isMissing && <Whole page={page} change={change} />}
      {error && <p role="alert">{error}</p>}
      {isMissing && (
        <label>
          Type{" "}
          <select value={type} onChange={(event) => setType(event.currentTarget.value)}>
            {TYPES.map((each) => <option key={each}>{each}</option>)}
          </select>{" "}
        </label>
      )}
      {canGrow && (
        <Action role="edit" label={isMissing ? "Create" : "Add"} run={() => setEdited(fresh)} />
      )}
      {" "}
      {!isMissing && <Action role="read" label="Export" run={save} />}
      {edited && (
        <Editor
          key={`${edited.version}${shownBytes(edited.name)}`}
          type={kind}
          element={edited}
          close={() => setEdited(null)}
          save={(field, value, version) => edit({ ...edited, name: field, version }, value)}
        />
      )}
      <div class="scroll">
        <table>
          <tbody>
            {page.elements.map((element) => (
              <Row
                key={shownBytes(element.name)}
                page={page}
                element={element}
                edit={() => setEdited(element)}
                remove={() => void edit(element).catch(fail)}
              />
            ))}
          </tbody>
        </table>
      </div>
      {page.next && <button type="button" onClick={() => void read(page.next)}>More</button>}
      {page.type === "stream" && <Consumers home={home} page={page} />}
    </section>
  );
}
