// Opens views before the dashboard has found the servers. Their forms must follow the groups that
// it finds afterwards.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";
import { makeGroup, makeNode, makeState, now } from "./recorded.mjs";

function withGroups(count) {
  const nodes = Array.from({ length: count }, (_, i) => makeNode(`10.0.0.${i + 1}:6379`, ""));
  const groups = nodes.map((node, i) => makeGroup(`Group ${i + 1}`, [node]));
  return makeState("Serving; the headline does not matter here.", groups, nodes);
}

const find = (page, count) =>
  page.evaluate((told) => globalThis.sendChange(told), withGroups(count).whole);

async function checkTargetOfRestore(open) {
  const backup = { time: now, state: "verified", source: "a", keys: 1, bytes: 1, shards: 1 };
  const ranges = [{ from: now, to: now }];
  const listing = { destination: "/backups", backups: [backup], ranges, problems: [] };
  const told = { ...withGroups(0), replies: { "/api/backups": () => listing } };
  const page = await open("light", 1280, 720, "/backups", told);
  const own = page.getByRole("radio", { name: "This deployment" });
  const other = page.getByRole("radio", { name: "Another server" });
  const preview = page.getByRole("button", { name: "Preview the restore" });
  await other.waitFor();
  await find(page, 1);
  assert.ok(await own.isChecked(), "one group is the target unless the user names another");
  assert.ok(await preview.isEnabled());

  await find(page, 2);
  await own.waitFor({ state: "detached" });
  assert.ok(await other.isChecked(), "two groups without slots are no target");
  assert.ok(await preview.isDisabled());

  await page.getByRole("textbox", { name: "Address of the target" }).fill("10.0.0.9:6379");
  await find(page, 1);
  await own.waitFor();
  assert.ok(await other.isChecked(), "a target that the user has typed stays");
}

async function checkGroupOfKey(open) {
  const page = await open("light", 1280, 720, "/data", withGroups(0));
  await page.getByRole("textbox", { name: "Key" }).fill("cart:1");
  await find(page, 2);
  await page.getByRole("combobox", { name: "Group" }).waitFor();
  await page.route("**/api/data/read", () => {}); // the dashboard does not know these groups
  const [read] = await Promise.all([
    page.waitForRequest("**/api/data/read"),
    page.getByRole("button", { name: "Open", exact: true }).click(),
  ]);
  assert.equal(read.postDataJSON().group, "Group 1", "a key is read from the first group");
}

await browse(async (open) => {
  await checkTargetOfRestore(open);
  await checkGroupOfKey(open);
});
