// Groups behind proxies: a group, a replica and a proxy join, and the slots are shared out. The
// addresses of the three come on the standard input.
import { readFileSync } from "node:fs";
import { browse, checkSmall } from "./open.mjs";

const [group, replica, proxy] = readFileSync(0, "utf8").split(" ");

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  await page.getByText("Proxies that are offered to clients").click();
  await page.getByRole("textbox", { name: "Proxy to add" }).fill(proxy);
  await press("Add the proxy");
  await page.getByText(proxy, { exact: true }).waitFor();
  await page.getByRole("img", { name: "primary, up" }).click();
  await page.getByRole("textbox", { name: "Empty server" }).fill(replica);
  await press("Add as a replica");
  await press("Start");
  await page.getByRole("link", { name: replica }).first().waitFor();
  await page.getByRole("link", { name: "Slots" }).click();
  // This line and the list of running operations move the controls below them as they come and go.
  await page.getByText("The load of the slots is not known").waitFor();
  await page.getByRole("list", { name: "Operations" }).waitFor({ state: "detached" });
  await page.getByRole("textbox", { name: "Empty group" }).fill(`redis://${group}`);
  await press("Add the group");
  await page.getByRole("button", { name: "Remove the group" }).waitFor();
  await press("Balance");
  await press("Start");
  await page.getByRole("cell", { name: "512", exact: true }).nth(1).waitFor();
  await shot(page, "groups");
  await checkSmall(open, shot, "/slots", "groups-small");
  await page.getByRole("link", { name: "Overview" }).click();
  await page.getByRole("columnheader", { name: "zone north" }).waitFor();
  await page.getByText(proxy, { exact: true }).waitFor();
  await shot(page, "groups-overview");
});
