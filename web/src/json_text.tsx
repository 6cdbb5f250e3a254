// Shows JSON indented. The text is split into tokens and never parsed, so every number, escape and
// repeated name stays exactly as it is stored.

const TOKEN = /\s*("[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]:,]|[-+.\w]+)/y;
const DEPTH_MAX = 64;
const COLOURED_TOKENS_MAX = 5000;

const opens = (token?: string) => token === "{" || token === "[";
const closes = (token?: string) => token === "}" || token === "]";
const isSeparator = (token?: string) => token === "," || token === ":";

// Returns the tokens of an object or an array, or null if the text is something else.
export function jsonTokens(text: string): string[] | null {
  const tokens: string[] = [];
  const expected: string[] = [];
  const end = text.trimEnd().length;
  for (TOKEN.lastIndex = 0; TOKEN.lastIndex < end; ) {
    const token = TOKEN.exec(text)?.[1];
    if (token === undefined) return null;
    const last = tokens.at(-1);
    const isInPlace =
      last === undefined ? opens(token)
      : expected.length === 0 ? false
      : closes(token) ? expected.pop() === token
      : isSeparator(token) !== (opens(last) || isSeparator(last));
    const isWord = /^[-+.\w]/.test(token) && !/^(-?\d|(true|false|null)$)/.test(token);
    if (!isInPlace || isWord) return null;
    if (opens(token) && expected.push(token === "{" ? "}" : "]") > DEPTH_MAX) return null;
    tokens.push(token);
  }
  return tokens.length > 0 && expected.length === 0 ? tokens : null;
}

// Returns the white space in front of each token.
function spacesOf(tokens: string[]): string[] {
  let depth = 0;
  return tokens.map((token, i) => {
    const last = tokens[i - 1];
    if (closes(token)) --depth;
    const startsLine = closes(token) ? !opens(last) : opens(last) || last === ",";
    const space = startsLine ? `\n${"  ".repeat(depth)}` : last === ":" ? " " : "";
    if (opens(token)) ++depth;
    return space;
  });
}

export const indented = (tokens: string[]) =>
  spacesOf(tokens).map((space, i) => space + tokens[i]).join("");

export function IndentedJson({ tokens }: { tokens: string[] }) {
  if (tokens.length > COLOURED_TOKENS_MAX) return <pre class="json">{indented(tokens)}</pre>;
  const parts = spacesOf(tokens).flatMap((space, i) => {
    const token = tokens[i];
    const kind = tokens[i + 1] === ":" ? "name" : /^[-\w]/.test(token) ? "literal" : "";
    return [space, kind ? <span class={kind}>{token}</span> : token];
  });
  return <pre class="json">{parts}</pre>;
}
