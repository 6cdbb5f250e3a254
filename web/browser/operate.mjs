// Promotes a replica. Enter, pressed in the dialog, must not begin anything.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.getByRole("img", { name: "replica, up" }).first().click();
  const promote = page.getByRole("button", { name: "Promote" });
  await promote.click();
  const dialog = page.getByRole("dialog", { name: "Operation" });
  const start = dialog.getByRole("button", { name: "Start" });
  await start.waitFor();
  await shot(page, "promote");
  for (let i = 0; i < 10; ++i) await page.keyboard.press("Enter");
  await page.reload(); // the last Enter may have opened the dialog again
  await promote.waitFor();
  await page.keyboard.type("ga");
  assert.equal(await page.getByText("done").count(), 0);
  await page.goBack();
  await promote.click();
  await start.click();
  await dialog.waitFor({ state: "hidden" });
  await page.keyboard.type("ga");
  await page.getByText(/: done\. .* is the primary/).waitFor();
  await shot(page, "promoted");
  await checkSmall(open, shot, "/activity", "small-activity");
});
