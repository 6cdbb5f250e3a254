// A node joins a cluster, all groups are backed up, and the node is removed. Its address comes on
// the standard input.
import { readFileSync } from "node:fs";
import { browse, checkSmall } from "./open.mjs";

const address = readFileSync(0, "utf8");

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/nodes");
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const carryOut = async (name, end) => {
    await press(name);
    await page.getByRole("button", { name: "Start" }).waitFor();
    await shot(page, `chores-${name.split(" ")[0].toLowerCase()}`);
    await press("Start");
    await page.getByRole("link", { name: "Activity" }).click();
    await page.getByText(end).waitFor();
    await page.getByRole("link", { name: "Nodes" }).click();
  };
  await page.getByRole("textbox", { name: "Empty node" }).fill(address);
  await carryOut("Add as a primary", /done\. .* has joined the cluster/);
  await carryOut("Back up", /done\. Saved by/);
  const link = page.getByRole("table").getByRole("link", { name: address });
  await link.click();
  await carryOut("Remove", /done\. .* has shut down/);
  await link.waitFor({ state: "detached" });
  await checkSmall(open, shot, "/nodes", "chores-small");
});
