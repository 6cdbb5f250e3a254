// Looks everywhere on servers that allow little: no view fails, and each says what it lacks.
import { browse } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  page.removeAllListeners("console"); // Chromium reports each refusal there
  await shot(page, "limited");
  await page.getByRole("img", { name: "primary, up" }).first().click();
  const panel = page.getByRole("region").first();
  const show = (name) => panel.getByRole("button", { name, exact: true }).click();
  for (const [part, command] of [
    ["Slow log", "slowlog"],
    ["Clients", "client|list"],
    ["Settings", "config|get"],
  ]) {
    await show(part);
    await panel.getByRole("alert").filter({ hasText: `'${command}` }).waitFor();
  }
  await show("Latency");
  await panel.getByRole("cell", { name: "set", exact: true }).waitFor();
  await show("Console");
  await panel.getByRole("checkbox", { name: "Allow changes" }).check();
  await panel.getByRole("combobox", { name: "Command" }).pressSequentially("GET greeting\n");
  await panel.getByText('"hello"').waitFor();
  await page.keyboard.type("SET greeting bye\n");
  await panel.getByText("no permissions to run the 'set' command").waitFor();
  await shot(page, "limited-node");
  await page.getByRole("link", { name: "Data" }).click();
  await page.getByRole("region", { name: "Prefixes" }).getByText("greeting").click();
  const value = page.getByRole("region", { name: "Value" });
  await value.getByText("hello").waitFor();
  await value.getByRole("button", { name: "Edit" }).click();
  await value.getByRole("button", { name: "Save" }).click();
  await page.getByRole("alert").filter({ hasText: "'eval'" }).waitFor();
  await shot(page, "limited-data");
  await page.getByRole("link", { name: "Activity" }).click();
  await page.getByText("Nothing has happened").waitFor();
});
