// What one node tells of itself, when it is asked: slow commands, latency, clients, settings that
// differ in its group; and a console.
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import type { ComponentChildren } from "preact";
import { Refusal, may, post } from "./api";
import { Session } from "./operation";
import type { Node } from "./store";
import * as text from "./text";
import { shownBytes } from "./text";
import type { Bytes } from "./text";

function useReply<T>(path: string, node: string): [T | null, string] {
  const [reply, setReply] = useState<T | null>(null);
  const [error, setError] = useState("");
  useEffect(() => {
    post<T>(path, { node }).then(setReply, (why: Error) => setError(why.message));
  }, []);
  return [reply, error];
}

interface ListProps {
  error: string;
  names: string[];
  rows: ComponentChildren[][] | undefined;
  empty: string;
}

function List({ error, names, rows, empty }: ListProps) {
  if (error) return <p role="alert">{error}</p>;
  if (!rows) return <p class="stale">…</p>;
  if (rows.length === 0) return <p>{empty}</p>;
  return (
    <div class="scroll" tabIndex={0}>
      <table>
        <thead>
          <tr>{names.map((name) => <th scope="col" key={name}>{name}</th>)}</tr>
        </thead>
        <tbody>
          {rows.map((row, number) => (
            <tr key={number}>{row.map((cell, column) => <td key={names[column]}>{cell}</td>)}</tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

const inMs = (us: number) => `${(us / 1000).toFixed(us < 10_000 ? 2 : 0)} ms`;

function Slow({ node }: { node: string }) {
  type Entry = { time: number; us: number; words: Bytes[]; client: string };
  const [entries, error] = useReply<Entry[]>("/api/node/slow", node);
  return (
    <List
      error={error}
      names={["Time", "Took", "Client", "Command"]}
      rows={entries?.map((entry) => [
        text.clock(entry.time),
        inMs(entry.us),
        entry.client,
        <code>{entry.words.map(shownBytes).join(" ")}</code>,
      ])}
      empty="No command was slow."
    />
  );
}

function Latency({ node }: { node: string }) {
  type Command = { name: string; calls: number; us: number; p99_us: number };
  const [commands, error] = useReply<Command[]>("/api/node/latency", node);
  const total = commands?.reduce((sum, command) => sum + command.us, 0) ?? 0;
  return (
    <List
      error={error}
      names={["Since its start", "Calls", "Share of time", "Mean", "99 % under"]}
      rows={commands
        ?.sort((a, b) => b.us - a.us)
        .map((command) => [
          command.name,
          text.count(command.calls),
          `${Math.round((command.us * 100) / (total || 1))} %`,
          inMs(command.us / (command.calls || 1)),
          command.p99_us ? inMs(command.p99_us) : "–",
        ])}
      empty="No command has run."
    />
  );
}

function Clients({ node }: { node: string }) {
  const [clients, error] = useReply<Record<string, string>[]>("/api/node/clients", node);
  const columns = ["addr", "name", "user", "age", "idle", "cmd", "tot-mem"];
  return (
    <List
      error={error}
      names={["Address", "Name", "User", "Age, s", "Idle, s", "Last command", "Memory"]}
      rows={clients?.map((client) =>
        columns.map((column) =>
          column === "tot-mem" ? text.bytes(Number(client[column] ?? 0)) : client[column],
        ),
      )}
      empty="No client is connected."
    />
  );
}

function Settings({ node }: { node: string }) {
  type Setting = { name: string; values: string[] };
  type Reply = { nodes: string[]; settings: Setting[]; errors: string[] };
  const [reply, error] = useReply<Reply>("/api/node/settings", node);
  return (
    <List
      error={error || (reply?.errors.join("; ") ?? "")}
      names={["Setting", ...(reply?.nodes ?? [])]}
      rows={reply?.settings.map((setting) => [setting.name, ...setting.values])}
      empty="All nodes of this group have the same settings."
    />
  );
}

// Words as a shell has them: "two words", 'one'.
const wordsOf = (line: string) =>
  [...line.matchAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'|(\S+)/g)].map(
    (found) => found[1]?.replace(/\\(.)/g, "$1") ?? found[2] ?? found[3]!,
  );

interface Doubt {
  line: string;
  why: string;
}

// To lose all keys, one types their number: a fixed word would become a reflex.
function Confirm(props: { doubt: Doubt; keys: number | null; answer: (is: boolean) => void }) {
  const [keys] = useState(props.keys ?? 0);
  const [typed, setTyped] = useState("");
  const isFlush = /^flush(all|db)$/i.test(wordsOf(props.doubt.line)[0] ?? "");
  return (
    <div class="theirs line" role="alert">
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
        disabled={isFlush && typed !== `${keys}`}
        onClick={() => props.answer(true)}
      >
        Run it
      </button>
    </div>
  );
}

function Console({ node, keys }: { node: string; keys: number | null }) {
  const [writes, setWrites] = useState(false);
  const [doubt, setDoubt] = useState<Doubt | null>(null);
  const [lines, setLines] = useState<string[]>([]);
  const [names, setNames] = useState<string[]>([]);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    post<string[]>("/api/node/commands", { node }).then(
      (all) => setNames(all.map((name) => name.replace("|", " ").toUpperCase()).sort()),
      (why: Error) => setLines([`No commands are proposed: ${why.message}`]),
    );
    input.current?.focus();
  }, []);
  const send = (line: string, allow: string) => {
    const show = (reply: string) => setLines((last) => [...last.slice(-200), `> ${line}`, reply]);
    setDoubt(null);
    post<{ reply: string }>("/api/command", { node, words: wordsOf(line), allow }).then(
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
    <>
      <pre class="console" tabIndex={0} aria-live="polite">{lines.join("\n")}</pre>
      <form onSubmit={run}>
        <input ref={input} class="command" aria-label="Command" list="commands" />
        <datalist id="commands">{names.map((name) => <option key={name} value={name} />)}</datalist>
      </form>
      {doubt && <Confirm key={doubt.line} doubt={doubt} keys={keys} answer={answer} />}
      <label class="line">
        <input type="checkbox" checked={writes} onChange={() => setWrites(!writes)} /> Allow changes
      </label>
    </>
  );
}

const PARTS = {
  "Slow log": Slow,
  Latency,
  Clients,
  Settings,
  Console,
};

export function Insight({ node }: { node: Node }) {
  const { user } = useContext(Session);
  const [chosen, choose] = useState<keyof typeof PARTS | null>(null);
  const needs = { "Slow log": "read", Console: "edit" } as const;
  const Part = chosen && PARTS[chosen];
  return (
    <>
      <div class="tabs">
        {(Object.keys(PARTS) as (keyof typeof PARTS)[]).map((name) => {
          const role = name in needs ? needs[name as keyof typeof needs] : "look";
          return (
            <button
              key={name}
              type="button"
              aria-pressed={name === chosen}
              disabled={!may(user, role)}
              title={may(user, role) ? undefined : `needs the role ${role}`}
              onClick={() => choose(name === chosen ? null : name)}
            >
              {name}
            </button>
          );
        })}
      </div>
      {Part && <Part key={`${node.address} ${chosen}`} node={node.address} keys={node.keys} />}
    </>
  );
}
