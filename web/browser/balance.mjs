// Finds the hottest slots, chooses slots by dragging, and balances a cluster by its keys.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/slots");
  const hottest = page.getByRole("region", { name: "Hottest slots" }).getByRole("button").first();
  await hottest.click();
  const chosen = page.getByRole("textbox", { name: "Slots" });
  assert.match(await chosen.inputValue(), /^\d+$/);
  const strip = page.getByRole("region", { name: "Owners" }).getByRole("img").first();
  await strip.scrollIntoViewIfNeeded();
  const box = await strip.boundingBox();
  await page.mouse.move(box.x + box.width / 4, box.y + 9);
  await page.mouse.down();
  await page.mouse.move(box.x - 20, box.y + 9);
  await page.mouse.up();
  assert.match(await chosen.inputValue(), /^0-4[01]\d\d$/);
  await page.getByRole("button", { name: "CPU" }).click();
  await shot(page, "balance-load");
  await page.getByRole("combobox", { name: "Even out" }).selectOption("keys");
  await page.getByRole("button", { name: "Balance" }).click();
  await page.getByRole("table", { name: "Load by keys" }).waitFor();
  await shot(page, "balance-plan");
  await page.getByRole("button", { name: "Start" }).click();
  await page.getByRole("link", { name: "Activity" }).click();
  await page.getByText(/: done\. 40 of 40 slots/).waitFor();
});
