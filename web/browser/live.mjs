// Uses the page below the prefix /tools/banyan/, with the figures of a real primary and its replica.
// The test has stored the key "greeting", and keeps reading it.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";

const PREFIX = "/tools/banyan";

// Acts as a web server that removes the prefix, and that knows nothing outside it.
async function addPrefix(page) {
  const strays = [];
  await page.route("**/*", (call) => {
    const url = new URL(call.request().url());
    if (!url.pathname.startsWith(`${PREFIX}/`)) strays.push(url.pathname);
    url.pathname = url.pathname.replace(PREFIX, "");
    return call.continue({ url: url.href });
  });
  return strays;
}

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.goto("about:blank");
  const strays = await addPrefix(page);
  await page.goto(`${PREFIX}/`);
  await page.getByRole("img", { name: /^Keys in the last 5 minutes: between/ }).waitFor();
  await page.getByRole("note", { name: /follows/ }).getByText(/\d ms/).waitFor();
  await shot(page, "live");

  await page.getByRole("img", { name: "replica, up" }).first().click();
  await page.getByRole("button", { name: "Promote" }).waitFor();
  assert.match(new URL(page.url()).pathname, /^\/tools\/banyan\/nodes\/127/);
  await page.reload();
  await page.getByRole("img", { name: /^Memory in the last 5 minutes: between/ }).waitFor();

  await page.getByRole("navigation").getByRole("link", { name: "Latency" }).click();
  const panel = (name) => page.getByRole("region", { name, exact: true });
  await panel("Commands").getByRole("cell", { name: "get", exact: true }).waitFor();
  await panel("Slow log").getByText("SET greeting hello").first().waitFor();
  await page.getByRole("button", { name: "Find the hottest keys" }).click();
  const key = panel("Hottest keys").getByRole("link", { name: "greeting" }).first();
  await key.waitFor();
  await shot(page, "live-latency");
  await key.click();
  await page.getByRole("region", { name: "Value" }).getByText("hello").first().waitFor();
  await page.goBack();
  await panel("Commands").waitFor();
  assert.deepEqual(strays, [], "every request stays below the prefix");
});
