// Logs out with the login that the browser itself remembers. open() is not used, because it would
// type the password again whenever the browser is asked for one.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";

await browse(async (_open, shot, browser, url) => {
  const context = await browser.newContext({ viewport: { width: 360, height: 740 } });
  const [page, other] = [await context.newPage(), await context.newPage()];
  const statusOf = (path) => page.evaluate(async (at) => (await fetch(at)).status, url + path);
  const logIn = () => page.goto(`${url.replace("//", "//ann:secret@")}/page.css`);
  await logIn();
  for (const tab of [other, page]) {
    await tab.goto(`${url}/nodes`);
    await tab.getByRole("heading", { name: /Serving/ }).waitFor();
  }
  assert.equal(await statusOf("/api/user"), 200);
  await shot(page, "logged-in-small");
  await page.getByRole("button", { name: "Log out" }).click();
  await page.getByRole("heading", { name: "You have logged out." }).waitFor();
  await other.getByRole("heading", { name: "You have logged out in another tab." }).waitFor();
  await shot(page, "logged-out");
  for (const path of ["/api/user", "/", "/api/events"])
    assert.equal(await statusOf(path), 401, path);
  await logIn();
  await page.goto(url);
  await page.getByRole("heading", { name: /Serving/ }).waitFor();
});
