// Looks at each view of a cluster that has lost a machine and a further primary, also on a phone.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  page.removeAllListeners("console"); // Chromium reports each refusal there
  const incidents = page.getByRole("list", { name: "Problems" }).locator("> li");
  assert.match(await incidents.first().textContent(), /^The machine 127.0.2.1 is down/);
  await incidents.first().getByRole("list", { name: "Consequences" }).first().waitFor();
  assert.equal(await incidents.count(), 2);
  const keys = page.getByRole("figure").filter({ hasText: "Keys" });
  assert.equal(await keys.locator("strong").textContent(), "–");
  await shot(page, "outage");
  await page.getByRole("button", { name: "Preview the remedy" }).first().click();
  await page.getByRole("dialog").getByText(/> CLUSTER /).waitFor();
  await shot(page, "outage-remedy");
  await page.getByRole("button", { name: "Close" }).click();

  await page.getByRole("link", { name: "Slots", exact: true }).click();
  await page.getByText("Not served").nth(2).waitFor();
  await shot(page, "outage-slots");
  await page.getByRole("link", { name: "Activity", exact: true }).click();
  await page.getByRole("cell", { name: /An outage has begun/ }).waitFor();
  await page.getByRole("img", { name: /^In an outage .* and 100/ }).waitFor();
  await shot(page, "outage-activity");
  for (const view of ["Nodes", "Latency", "Data", "Backups"]) {
    await page.getByRole("link", { name: view, exact: true }).click();
    await page.getByRole("progressbar").first().waitFor({ state: "detached" });
    await shot(page, `outage-${view.toLowerCase()}`);
  }
  await page.close();
  for (const view of ["", "slots", "activity", "nodes"])
    await (await checkSmall(open, shot, `/${view}`, `outage-small-${view}`)).close();
});
