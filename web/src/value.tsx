// One key: its type, size and expiry, the pages of its elements, and the actions on the whole key.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { download, post, Refusal } from "./api";
import { Consumers } from "./consumers";
import { PathForm, ROOT } from "./document_path";
import { Editor } from "./editor";
import { Elements, hasJson } from "./elements";
import type { Element } from "./elements";
import { exactly, idOf } from "./key_list";
import { Action } from "./operation";
import { Empty, Facts, Loading } from "./parts";
import { Series } from "./series";
import * as text from "./text";
import { DOCUMENT, SERIES, shownBytes } from "./text";
import type { Bytes } from "./text";

const careful = 1; // the dashboard then refuses what could delay a server, or asks first

interface Home {
  key: Bytes;
  db: number;
  group?: string;
}

interface Page {
  type: string;
  ttl_ms: number;
  size: number | null; // null: the type does not tell it
  bytes: number | null;
  next: string;
  elements: Element[];
  version: string; // empty: only the size of the key can be compared
  needs_confirmation: boolean;
  path: string; // in a document; it comes from the request
}

type Change = (verb: "expire" | "delete", fields: object) => Promise<unknown>;

const TYPES = ["string", "hash", "list", "set", "zset", "stream", DOCUMENT];
const PARTS = ["Entries", "Consumer groups"];
const FRESH: Element = { name: "", value: "", length: 0, is_cut: false, version: "" };

const isWhole = (page: Page) =>
  page.type === "string" || (page.type === DOCUMENT && page.elements[0]?.name === page.path);

function usePages(home: Home, reads: number) {
  const [page, setPage] = useState<Page | null>(null);
  const [readAt, setReadAt] = useState(0);
  const [error, setError] = useState("");
  const [hugeField, setHugeField] = useState<Element | null>(null);
  const latest = useRef(0); // replies to earlier requests are outdated
  const fail = (why: Error) => setError(why.message);
  const readPage = (part: object) => post<Page>("/api/data/read", { ...home, careful, ...part });
  const read = (from = "", confirmed = 0, path = page?.path ?? ROOT) => {
    const request = ++latest.current;
    return readPage({ from, confirmed, path }).then((more) => {
      if (request !== latest.current) return;
      const all = [...(from && page ? page.elements : []), ...more.elements];
      // A SCAN command can return an element twice.
      const elements = [...new Map(all.map((each) => [idOf(each.name), each])).values()];
      const { version } = from && page ? page : more; // that of an array comes with its first page
      setPage({ ...more, elements, version, path: more.type === DOCUMENT ? path : ROOT });
      setReadAt(Date.now());
      setHugeField(null);
      setError("");
    }, fail);
  };
  const loadField = (field: Element, confirmed = 0) =>
    void readPage({ field: field.name, confirmed }).then((one) => {
      setHugeField(one.needs_confirmation ? field : null);
      const replace = (each: Element) => (each === field ? one.elements : [each]);
      if (one.type !== "hash") return void read();
      if (!one.needs_confirmation)
        setPage((last) => last && { ...last, elements: last.elements.flatMap(replace) });
    }, fail);
  useEffect(() => void read(), [reads]);
  const showPath = (path: string) => void read("", 0, path);
  return { page, readAt, error, fail, read, showPath, loadField, hugeField };
}

// The size is not part of the request, so clients may go on writing to the key.
// Reads "90", "90 s", "5 min", "1.5h" or "2d" as milliseconds. Anything else is null.
function readLifetime(typed: string): number | null {
  const unitSeconds: Record<string, number> = { "": 1, s: 1, min: 60, h: 3600, d: 86_400 };
  const [, amount, unit] = /^(\d+(?:\.\d+)?) *(|s|min|h|d)$/.exec(typed) ?? [];
  const ms = amount === undefined ? 0 : Math.round(Number(amount) * unitSeconds[unit!]! * 1000);
  return ms >= 1000 && Number.isSafeInteger(ms) ? ms : null;
}

// The field is not of the type "number", because a browser drops the letters of "2d" from that.
function ExpiryForm({ change, close }: { change: Change; close: () => void }) {
  const [typed, setTyped] = useState("");
  const [error, setError] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    const ttl_ms = typed.trim() === "" ? -1 : readLifetime(typed.trim());
    if (ttl_ms === null)
      return setError("Write at least one second, as in 90, 5 min, 1.5 h or 2 d.");
    change("expire", { ttl_ms }).then(close, (why: Error) => setError(why.message));
  };
  return (
    <form class="editor" aria-label="Expiry" onSubmit={submit}>
      <div class="toolbar">
        <label class="field">
          Seconds, a time such as 2 d, or empty for no expiry
          <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
        <button>Set</button>
        <button type="button" onClick={close}>Cancel</button>
      </div>
      {error && <p role="alert">{error}</p>}
    </form>
  );
}

// A key that the user has not seen in full is deleted only after its size has been typed, or a word
// if the size is unknown.
function DeleteForm({ page, change, close }: { page: Page; change: Change; close: () => void }) {
  const [typed, setTyped] = useState("");
  const [error, setError] = useState<Error | null>(null);
  const isLarge =
    page.version === "" ||
    !TYPES.includes(page.type) ||
    page.elements.some((element) => element.version === "");
  const { size, version } = page;
  const confirmation = `${size ?? "delete"}`;
  const content = size === null ? "an unknown number of elements" : text.sizeOf(page.type, size);
  const remove = (seen: object) =>
    void change("delete", { careful, ...seen }).then(close, setError);
  const hasChanged = error instanceof Refusal && error.message.includes("has changed");
  return (
    <div class="editor" role="group" aria-label="Delete">
      <p>{`The key has ${content}. Deleting it cannot be undone.`}</p>
      {error && <p role="alert">{error.message}</p>}
      <div class="toolbar">
        {isLarge && (
          <label class="field">
            {`Type ${confirmation} to confirm`}
            <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
          </label>
        )}
        <button type="button" onClick={close}>Keep it</button>
        <button
          type="button"
          class="danger"
          disabled={hasChanged || (isLarge && typed !== confirmation)}
          onClick={() => remove({ size: size ?? undefined, version })}
        >
          Delete the key
        </button>
        {hasChanged && (
          <button type="button" class="danger" onClick={() => remove({})}>
            Delete it all the same
          </button>
        )}
      </div>
    </div>
  );
}

function KeyFacts({ page, readAt }: { page: Page; readAt: number }) {
  const count = page.size === null ? text.UNKNOWN : exactly(page.size);
  const counted = page.type === SERIES ? "Samples" : "Elements";
  const facts: [string, string][] = [
    page.type === "string" ? ["Length", text.bytes(page.size)] : [counted, count],
    ["Memory", text.bytes(page.bytes)],
    ["Expires", page.ttl_ms < 0 ? "never" : `in ${text.span(page.ttl_ms)}`],
    ["Read at", text.clock(readAt)],
  ];
  return <Facts facts={facts} />;
}

function Warning({ children, read }: { children: string; read: () => void }) {
  return (
    <div class="notice warn">
      <p>
        {children} The server can send an element only as a whole, and other clients wait while it
        does, about a millisecond for each megabyte.
      </p>
      <button type="button" onClick={read}>Read it anyway</button>
    </div>
  );
}

function Switch(props: { names: string[]; isFirst: boolean; set: (first: boolean) => void }) {
  return (
    <div class="segments">
      {props.names.map((name, i) => (
        <button type="button" aria-pressed={props.isFirst === !i} onClick={() => props.set(!i)}>
          {name}
        </button>
      ))}
    </div>
  );
}

function Missing(props: { type: string; setType: (type: string) => void; create: () => void }) {
  return (
    <div class="empty">
      <strong>There is no such key.</strong>
      <p>Search finds keys by a part of their name. You can also create this key.</p>
      <div class="toolbar">
        <select
          aria-label="Type"
          value={props.type}
          onChange={(event) => props.setType(event.currentTarget.value)}
        >
          {TYPES.map((each) => <option key={each} value={each}>{text.typeName(each)}</option>)}
        </select>
        <Action role="edit" label="Create" run={props.create} />
      </div>
    </div>
  );
}

interface BodyProps {
  home: Home;
  page: Page;
  pages: ReturnType<typeof usePages>;
  onChange: (areNamesChanged: boolean) => void;
}

// Returns the functions that change the key and then read it again.
function changesOf({ home, page, pages, onChange }: BodyProps, type: string) {
  const after = (areNamesChanged: boolean) => () => {
    onChange(areNamesChanged);
    return pages.read();
  };
  const change: Change = (verb, fields) =>
    post(`/api/data/${verb}`, { ...home, type, ...fields }).then(after(verb === "delete"));
  const edit = ({ name, version }: Element, value?: Bytes) => {
    const content =
      value === undefined ? {}
      : type === "stream" ? { fields: shownBytes(value).replace(/\n$/, "").split("\n") }
      : { value };
    const confirmed = 1; // only elements that were short when they were read can be changed
    const edit = { ...home, careful, type, name, version, confirmed, ...content };
    return post("/api/data/edit", edit).then(after(page.type === "none"));
  };
  return { change, edit };
}

function Content(props: BodyProps & { indents: boolean; edit: (element: Element) => void }) {
  const { page, pages } = props;
  const { edit } = changesOf(props, page.type);
  const remove = (element: Element) => void edit(element).catch(pages.fail);
  const enter = (element: Element) => pages.showPath(shownBytes(element.name));
  const on = { edit: props.edit, remove, load: pages.loadField, enter };
  const { type, elements } = page;
  if (elements.length > 0)
    return <Elements {...{ type, elements, on }} indents={props.indents} isWhole={isWhole(page)} />;
  if (page.needs_confirmation) return null;
  if (type === SERIES) return <Series home={props.home} page={page} />;
  if (type === "array")
    return <Empty title="The elements cannot be read">The server does not permit ARSCAN.</Empty>;
  if (type === DOCUMENT) return <Empty title="There is no value at this path" />;
  if (TYPES.includes(page.type)) return <Empty title="There are no elements to show" />;
  return <Empty title="This type cannot be shown">You can set its expiry, or delete it.</Empty>;
}

function Warnings({ page, pages }: BodyProps) {
  const { hugeField } = pages;
  if (hugeField)
    return (
      <Warning read={() => pages.loadField(hugeField, 1)}>
        {`The field ${shownBytes(hugeField.name)} has ${text.bytes(hugeField.length)}.`}
      </Warning>
    );
  if (!page.needs_confirmation) return null;
  const size = page.size ?? 0;
  return (
    <Warning read={() => void pages.read(page.next, 1)}>
      {page.type === DOCUMENT && size > 1 ?
        `Enter the path of a member, because all ${exactly(size)} names count as one element.`
      : `This key takes ${text.bytes(page.bytes)}, and may have very large elements.`}
    </Warning>
  );
}

function More({ page, pages }: BodyProps) {
  const size = page.size ?? 0;
  return (
    <footer>
      <span class="hint">{`${exactly(page.elements.length)} of ${exactly(size)} shown`}</span>
      <button type="button" class="push" onClick={() => void pages.read(page.next)}>More</button>
    </footer>
  );
}

// A document gets a new member at a path that has no value yet.
function EditOrAdd({ page, edit }: { page: Page; edit: (element: Element) => void }) {
  const [first] = page.elements;
  if (isWhole(page)) {
    const canEdit = !first.is_cut && first.version !== "";
    return canEdit ? <Action role="edit" label="Edit" run={() => edit(first)} /> : null;
  }
  const isDocument = page.type === DOCUMENT;
  if (isDocument ? page.size !== 0 : !TYPES.includes(page.type)) return null;
  const fresh = { ...FRESH, name: isDocument ? page.path : "" };
  return <Action role="edit" label="Add" run={() => edit(fresh)} />;
}

function Body(props: BodyProps) {
  const { home, page, pages } = props;
  const [form, setForm] = useState<Element | "expiry" | "delete" | null>(null);
  const [newType, setNewType] = useState("string");
  const [indents, setIndents] = useState(true);
  const [showsEntries, setShowsEntries] = useState(true);
  const isJson = useMemo(() => hasJson(page.elements), [page]);
  const type = page.type === "none" ? newType : page.type;
  const { change, edit } = changesOf(props, type);
  const close = () => setForm(null);
  const editor = form !== null && typeof form === "object" && (
    <Editor
      key={`${form.version}${idOf(form.name)}`}
      {...{ type, close, element: form }}
      save={(name, value, version) => edit({ ...form, name, version }, value)}
    />
  );
  if (page.type === "none")
    return editor || <Missing type={type} setType={setNewType} create={() => setForm(FRESH)} />;
  const save = () =>
    void download("/api/export/key", { ...home, careful }, "value.csv").catch(pages.fail);
  const isRoot = page.path === ROOT;
  return (
    <>
      <KeyFacts page={page} readAt={pages.readAt} />
      <div class="toolbar">
        {type === "stream" && <Switch names={PARTS} isFirst={showsEntries} set={setShowsEntries} />}
        {isJson && <Switch names={["Formatted", "Raw"]} isFirst={indents} set={setIndents} />}
        <EditOrAdd page={page} edit={setForm} />
        <span class="push" />
        <Action role="edit" label="Expiry" run={() => setForm("expiry")} />
        {isRoot && TYPES.includes(type) && <Action role="read" label="Export" run={save} />}
        {isRoot && <Action role="edit" label="Delete" run={() => setForm("delete")} />}
      </div>
      {type === DOCUMENT && !form && <PathForm path={page.path} show={pages.showPath} />}
      {editor}
      {form === "expiry" && <ExpiryForm change={change} close={close} />}
      {form === "delete" && isRoot && <DeleteForm page={page} change={change} close={close} />}
      <Warnings {...props} />
      <div class="scroll flush elements" tabIndex={0} role="group" aria-label="Elements">
        {type === "stream" && !showsEntries ?
          <Consumers home={home} page={page} />
        : <Content {...props} indents={indents} edit={setForm} />}
      </div>
      {page.next && !page.needs_confirmation && showsEntries && <More {...props} />}
    </>
  );
}

interface ValueProps {
  home: Home;
  reads: number; // the key is read again when this changes
  onChange: BodyProps["onChange"];
  close: () => void;
}

export function Value({ home, reads, onChange, close }: ValueProps) {
  const pages = usePages(home, reads);
  const { page, error } = pages;
  return (
    <section class="panel value" aria-label="Value">
      <header>
        <h2 class="mono">{shownBytes(home.key) || "(empty name)"}</h2>
        {page && page.type !== "none" && <span class="tag">{text.typeName(page.type)}</span>}
        <div class="toolbar push">
          <button type="button" onClick={() => void pages.read()}>Refresh</button>
          <button type="button" onClick={close}>Close</button>
        </div>
      </header>
      {error && <p role="alert">{error}</p>}
      {page ? <Body {...{ home, page, pages, onChange }} /> : !error && <Loading />}
    </section>
  );
}
