// Opens each part of a node's panel, and uses the console.
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.getByRole("img", { name: "primary, up" }).first().click();
  const panel = page.getByRole("region");
  const show = (name) => panel.getByRole("button", { name, exact: true }).click();
  await show("Latency");
  await panel.getByRole("cell", { name: "info", exact: true }).waitFor();
  await shot(page, "latency");
  await show("Clients");
  await panel.getByRole("cell", { name: "banyan-dashboard" }).first().waitFor();
  await show("Settings");
  await panel.getByText(/same settings|Setting/).last().waitFor();
  await show("Slow log");
  await panel.getByText(/No command was slow|Took/).waitFor();
  page.removeAllListeners("console"); // Chromium reports each refusal there
  await show("Console");
  const command = panel.getByRole("combobox", { name: "Command" });
  await command.pressSequentially("SET greeting early\n");
  await panel.getByText("Allow changes first").waitFor();
  await panel.getByRole("checkbox", { name: "Allow changes" }).check();
  await command.pressSequentially('SET greeting "two words"\n');
  await panel.getByText("+OK").waitFor();
  await page.keyboard.type("FLUSHALL\n");
  await panel.getByRole("button", { name: "Run it", disabled: true }).waitFor();
  for (let i = 0; i < 10; ++i) await page.keyboard.press("Enter");
  await shot(page, "console");
  await show("Leave it");
  await page.keyboard.type("GET greeting\n");
  await panel.getByText(/> GET greeting\s+"two words"/).waitFor();
  const path = new URL(page.url()).pathname;
  await shot(await open("dark", 1280, 720, path), "node-dark");
  await checkSmall(open, shot, path, "node-small");
});
