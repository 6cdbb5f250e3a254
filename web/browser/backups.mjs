// Restores the keys cart:* from the first backup. Overwriting them needs their number.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/backups");
  const preview = page.getByRole("button", { name: "Preview the restore" });
  await page.getByRole("radio", { name: "An earlier one" }).check();
  await page.getByLabel("Local time to restore").fill("2001-01-01T00:00:01");
  await page.getByText("This time cannot be restored").waitFor();
  assert.ok(await preview.isDisabled());
  await page.getByRole("button", { name: "Take" }).click();
  await page.getByRole("textbox", { name: "Only keys that match" }).fill("cart:*");
  await page.getByRole("checkbox", { name: "Overwrite" }).check();
  await shot(page, "backups");
  await preview.click();
  const start = page.getByRole("button", { name: "Start" });
  const number = page.getByRole("textbox", { name: "type the number" });
  await number.fill("3");
  assert.ok(await start.isDisabled());
  await number.fill("2");
  await number.press("Enter");
  await shot(page, "backups-plan");
  assert.deepEqual(await (await page.request.get("/api/jobs")).json(), []);
  await start.click();
  await page.getByText(/: done\. 2 keys were restored/).waitFor();
  const dark = await open("dark", 1280, 720, "/backups");
  await dark.getByRole("region", { name: "Restore", exact: true }).waitFor();
  await shot(dark, "backups-dark");
  await checkSmall(open, shot, "/backups", "backups-small");
  await page.getByRole("link", { name: "Deployment" }).click();
  await page.getByText("--description").waitFor();
  await shot(page, "deployment-empty");
});
