// Converts between a command line and its words, with the quoting rules of redis-cli.
import type { Bytes } from "./text";

const ESCAPES: Record<string, string> = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\x07" };

// A word is plain text, optionally followed by one quoted part, and ends at a space.
const WORD =
  /([^ \t\r\n"']*)(?:"((?:[^"\\]|\\.)*)"|'((?:\\'|\\(?!')|[^'\\])*)')?(?:[ \t\r\n]+|$)/sy;

// Within this file a string has one character for each byte.
const toBinary = (text: string) =>
  Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
const hexOf = (byte: string) => byte.charCodeAt(0).toString(16).padStart(2, "0");
const byteOf = (hex: string) => String.fromCharCode(parseInt(hex, 16));

function fromBinary(word: string): Bytes {
  const bytes = Uint8Array.from(word, (byte) => byte.charCodeAt(0));
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return { hex: Array.from(word, hexOf).join("") };
  }
}

const unescape = (quoted: string) =>
  quoted.replace(/\\(?:x([0-9a-fA-F]{2})|(.))/gs, (_, hex?: string, letter = "") =>
    hex ? byteOf(hex) : (ESCAPES[letter] ?? letter),
  );

// Returns null if a quote is not closed, or if its end is not followed by a space.
export function splitWords(line: string): Bytes[] | null {
  const bytes = toBinary(line).replace(/^[ \t\r\n]+/, "");
  const words: Bytes[] = [];
  WORD.lastIndex = 0;
  while (WORD.lastIndex < bytes.length) {
    const found = WORD.exec(bytes);
    if (!found) return null;
    const [, plain, double = "", single = ""] = found;
    words.push(fromBinary(plain + unescape(double) + single.replaceAll("\\'", "'")));
  }
  return words;
}

function escape(character: string): string {
  if (character === '"' || character === "\\") return `\\${character}`;
  const letter = Object.keys(ESCAPES).find((each) => ESCAPES[each] === character);
  return `\\${letter ?? `x${hexOf(character)}`}`;
}

function quote(word: Bytes): string {
  if (typeof word !== "string")
    return `"${word.hex.replace(/../g, byteOf).replace(/[^ -~]|["\\]/g, escape)}"`;
  if (/^[^\0- \x7f"'\\]+$/.test(word)) return word;
  return `"${word.replace(/[\0-\x1f\x7f"\\]/g, escape)}"`;
}

// The result can be typed into the console again.
export const joinWords = (words: Bytes[]) => words.map(quote).join(" ");
