// Runs typed commands on one node. It only reads until the user allows changes.
import { useEffect, useRef, useState } from "preact/hooks";
import { post } from "./api";
import type { Refusal } from "./api";
import { splitWords } from "./words";

const INTRODUCTION = String.raw`Words are quoted as in redis-cli: "two words", "a\nb", "\xff".`;
const BAD_QUOTES =
  "The command was not sent: each quote must be closed, and a space must follow the closing quote.";

interface Doubt {
  line: string;
  why: string;
}

// To lose all keys, one types their number: a fixed word would become a reflex.
function Confirm(props: { doubt: Doubt; keys: number | null; answer: (is: boolean) => void }) {
  const [keys] = useState(props.keys ?? 0);
  const [typed, setTyped] = useState("");
  const [name] = splitWords(props.doubt.line) ?? [];
  const isFlush = typeof name === "string" && /^flush(all|db)$/i.test(name);
  return (
    <div class="notice warn toolbar" role="alert">
      <span><code>{props.doubt.line}</code>: {props.doubt.why}</span>
      {isFlush && (
        <label>
          {`Type ${keys}, the number of its keys `}
          <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
      )}
      <button type="button" onClick={() => props.answer(false)}>Leave it</button>
      <button
        type="button"
        class="danger"
        disabled={isFlush && typed !== `${keys}`}
        onClick={() => props.answer(true)}
      >
        Run it
      </button>
    </div>
  );
}

export function Console({ node, keys }: { node: string; keys: number | null }) {
  const [writes, setWrites] = useState(false);
  const [doubt, setDoubt] = useState<Doubt | null>(null);
  const [lines, setLines] = useState<string[]>([]);
  const [names, setNames] = useState<string[]>([]);
  const input = useRef<HTMLInputElement>(null);
  const output = useRef<HTMLPreElement>(null);
  useEffect(() => output.current!.scrollTo(0, output.current!.scrollHeight), [lines]);
  useEffect(() => {
    post<string[]>("/api/node/commands", { node }).then(
      (all) => setNames(all.map((name) => name.replace("|", " ").toUpperCase()).sort()),
      (why: Error) => setLines([`Commands cannot be suggested: ${why.message}`]),
    );
    input.current?.focus();
  }, []);
  const send = (line: string, allow: string) => {
    const show = (reply: string) => setLines((last) => [...last.slice(-200), `> ${line}`, reply]);
    setDoubt(null);
    const words = splitWords(line);
    if (!words) return show(BAD_QUOTES);
    post<{ reply: string }>("/api/command", { node, words, allow }).then(
      (told) => show(told.reply),
      (why: Refusal) => {
        const needs = (why.reply as { needs?: string } | null)?.needs;
        if (needs === "all") return setDoubt({ line, why: why.message });
        show(why.message + (needs ? " Allow changes first." : ""));
      },
    );
  };
  const run = (event: Event) => {
    event.preventDefault();
    if (input.current!.value.trim()) send(input.current!.value, writes ? "write" : "read");
    input.current!.value = "";
  };
  const answer = (isWanted: boolean) => {
    if (isWanted) send(doubt!.line, "all");
    setDoubt(null);
    input.current!.focus();
  };
  return (
    <div class="console">
      <pre ref={output} tabIndex={0} aria-live="polite">{lines.join("\n") || INTRODUCTION}</pre>
      {doubt && <Confirm key={doubt.line} doubt={doubt} keys={keys} answer={answer} />}
      <form class="toolbar" onSubmit={run}>
        <input ref={input} aria-label="Command" placeholder="GET key" list="commands" />
        <datalist id="commands">{names.map((name) => <option key={name} value={name} />)}</datalist>
        <label>
          <input type="checkbox" checked={writes} onChange={() => setWrites(!writes)} />
          Allow changes
        </label>
      </form>
    </div>
  );
}
