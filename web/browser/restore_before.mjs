// Follows the link of a deletion to the form for restores, in a time zone that is not UTC.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

const OFFSET_MS = 5.5 * 3_600_000;

// Each key is followed by an update of the page, which must leave the half-typed date alone.
async function checkTyping(page, field) {
  await field.focus();
  for (const key of "0203") {
    await page.keyboard.press(key);
    await page.evaluate(() => {
      history.replaceState(null, "", `${location.pathname}?again=${Math.random()}`);
      dispatchEvent(new Event("routechange"));
      return new Promise(requestAnimationFrame);
    });
  }
  assert.equal((await field.inputValue()).slice(5, 10), "02-03");
  await page.keyboard.press("Backspace");
  await page.getByText("This time cannot be restored").waitFor({ state: "detached" });
  assert.equal(await field.inputValue(), "", "a part that was cleared stays empty");
  assert.ok(await page.getByRole("button", { name: "Preview the restore" }).isDisabled());
}

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/activity");
  const row = page.getByRole("row").filter({ hasText: "local began to delete 2 keys" });
  await row.getByText("cart:*").waitFor();
  const link = row.getByRole("link", { name: "Restore the moment before" });
  await link.waitFor();
  await shot(page, "activity-deletion");
  await link.click();
  const [entry] = await (await page.request.get("/api/activity")).json();
  const local = new Date(entry.restore_time + OFFSET_MS).toISOString().slice(0, 19);
  const field = page.getByLabel("Local time to restore");
  assert.equal(Date.parse(`${await field.inputValue()}Z`), Date.parse(`${local}Z`));
  assert.equal(await page.getByLabel("Only keys that match").inputValue(), "cart:*");
  await page.getByText(/Time zone: Asia\/\w+, UTC\+05:30/).waitFor();
  await page.getByRole("button", { name: "Preview the restore" }).click();
  const dialog = page.getByRole("dialog", { name: "Operation" });
  await dialog.getByRole("heading", { name: /\d\d:\d\d:\d\d UTC\+05:30/ }).waitFor();
  await shot(page, "restore-before");
  await dialog.getByRole("button", { name: "Start" }).click();
  await page.getByText(/: done\. 2 keys were restored/).waitFor();
  await checkTyping(page, field);
  await checkSmall(open, shot, "/activity", "activity-small");
}, "Asia/Kolkata");
