// Requests to the dashboard, and what its user may do.
import { href } from "./route";

const ROLES = ["look", "read", "edit", "operate"] as const;
export type Role = (typeof ROLES)[number];

export interface User {
  name: string;
  role: Role;
}

export const NO_ACCOUNT = "local"; // the name of everybody at a dashboard without users

export const may = (user: User | null, role: Role) =>
  user !== null && ROLES.indexOf(user.role) >= ROLES.indexOf(role);

// What the dashboard refuses, with all that it says.
export class Refusal extends Error {
  constructor(
    message: string,
    readonly reply: unknown,
  ) {
    super(message);
  }
}

async function read<T>(response: Response): Promise<T> {
  const type = response.headers.get("Content-Type");
  if (type !== "application/json") throw new Refusal(await response.text(), null);
  const reply = (await response.json()) as T & { error?: string };
  if (!response.ok) throw new Refusal(reply.error ?? response.statusText, reply);
  return reply;
}

const posted = (fields: object): RequestInit => ({
  method: "POST",
  headers: { "Content-Type": "application/json" },
  body: JSON.stringify(fields),
});

export const get = async <T>(path: string) => read<T>(await fetch(href(path)));
export const post = async <T>(path: string, fields: object) =>
  read<T>(await fetch(href(path), posted(fields)));

// The name of the file is never one that users have stored.
export async function download(path: string, fields: object, name: string): Promise<void> {
  const response = await fetch(href(path), posted(fields));
  if (!response.ok) return read(response);
  const link = document.createElement("a");
  link.href = URL.createObjectURL(await response.blob());
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
