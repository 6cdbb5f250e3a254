// Shows the decision of a dry run with its reason.
import { browse } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/slots");
  const decisions = page.getByRole("table", { name: "Decisions" });
  await decisions.getByRole("cell", { name: "proposed" }).waitFor();
  await decisions.getByRole("cell", { name: /times the mean memory, and the skew has lasted/ }).waitFor();
  await decisions.scrollIntoViewIfNeeded();
  await shot(page, "balancer");
});
