// Applies a description, and then begins a restart and cancels it.
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/deployment");
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const plan = page.getByRole("region", { name: "Plan" });
  await plan.getByText(/^Join /).first().waitFor();
  await shot(page, "deployment");
  await press("Apply");
  await press("Start");
  await page.getByRole("region", { name: "Progress" }).getByText("Clients connect to").waitFor();
  await plan.getByText("Nothing differs").waitFor();
  await press("Restart all");
  await press("Start");
  await page.getByRole("region", { name: "Progress" }).getByText("run now: systemctl").waitFor();
  const dark = await open("dark", 1280, 720, "/deployment");
  await dark.getByRole("region", { name: "Progress" }).getByText("run now: systemctl").waitFor();
  await shot(dark, "deployment-dark");
  await press("Cancel");
  await press("Cancel the rollout");
  await page.getByText(/: cancelled\./).waitFor();
  await checkSmall(open, shot, "/deployment", "deployment-small");
  await page.getByRole("link", { name: "Backups" }).click();
  await page.getByText("--backups").waitFor();
});
