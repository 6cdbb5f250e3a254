// Moves slots to another group.
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.keyboard.type("gs");
  await page.getByRole("button", { name: /^Choose slot/ }).first().waitFor();
  await shot(page, "slots");
  await page.getByRole("textbox", { name: "Slots" }).fill("0-4999");
  const { groups } = await (await page.request.get("/api/deployment")).json();
  const other = groups.find((group) => group.slots[0][0] > 4999);
  await page.getByRole("combobox", { name: "to" }).selectOption(other.primary);
  await page.getByRole("button", { name: "Move" }).click();
  const dialog = page.getByRole("dialog", { name: "Operation" });
  await dialog.getByText("CLUSTER MIGRATESLOTS").waitFor();
  await shot(page, "slots-plan");
  // Else the move might end before a slow browser has found the button.
  const command = (...words) => page.request.post("/api/command", { data: { node: other.primary, words } });
  await command("CLIENT", "PAUSE", "200000", "WRITE");
  await dialog.getByRole("button", { name: "Start" }).click();
  await dialog.waitFor({ state: "detached" });
  await page.keyboard.type("ga");
  const job = page.getByRole("listitem").filter({ hasText: "Move 5000 slots" });
  await job.getByRole("button", { name: "Pause" }).click();
  await job.getByRole("button", { name: "Continue" }).waitFor();
  await command("CLIENT", "UNPAUSE");
  await job.getByText(/: paused\. \d+ of 5000 slots have moved/).waitFor();
  await job.getByRole("button", { name: "Cancel" }).click();
  await job.getByText("Nothing is lost").waitFor();
  await shot(page, "slots-paused");
  await job.getByRole("button", { name: "Keep it" }).click();
  for (const scheme of ["light", "dark"]) {
    const map = await open(scheme, 1280, 720, "/slots");
    await map.getByRole("cell", { name: /: paused, \d+ %, [1-9][\d.]* K?B sent/ }).waitFor();
    await map.getByRole("cell", { name: /^\d+ slots are leaving/ }).waitFor();
    for (const part of ["leaving", "frame", "arrived"])
      await map.locator(`.${part} rect`).waitFor();
    await map.getByRole("region", { name: "Largest slots" }).waitFor();
    await shot(map, `slots-moving-${scheme}`);
    await map.close();
  }
  await job.getByRole("button", { name: "Continue" }).click();
  await job.getByText(/: done\. 5000 of 5000 slots/).waitFor();
  await page.keyboard.type("gs");
  const rows = page.getByRole("row").filter({ hasText: "Group" });
  await rows.getByRole("cell", { name: /^104\d\d$/ }).waitFor();
  await page.keyboard.type("ga");
  await job.getByRole("button", { name: "Undo" }).click();
  await dialog.getByText("Move 5000 slots to").waitFor();
  await dialog.getByRole("button", { name: "Start" }).click();
  await page.getByText(/: done\. 5000 of 5000 slots/).nth(1).waitFor();
  await checkSmall(open, shot, "/slots", "slots-small");
});
