// Checks zooming, fixed ranges, the lines of nodes, the details of problems, and the page on a
// phone, with an invented cluster.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";
import { makeDeployment, now } from "./recorded.mjs";

function makeCluster() {
  const state = makeDeployment(3, "Serving, but 10.0.1.0 must not fail.", () => ({}));
  const remedy = "redis-cli -h 10.0.2.0 CONFIG SET cluster-replica-no-failover no";
  state.whole.problems = [
    { level: "warn", text: "10.0.2.0:6379 is never promoted.", evidence: "nofailover", remedy },
    { level: "warn", unknown: true, text: "A node cannot be seen.", evidence: "", remedy: "" },
  ].map((problem) => ({ ...problem, since: now }));
  const slots = [[1, 7], [9000, 3]];
  state.replies["/api/slots"] = () => ({ metrics: ["key-count"], slots, errors: [] });
  return state;
}

async function checkZoom(open, shot) {
  const page = await open("light", 1280, 720, "/", makeCluster());
  const tile = page.getByRole("figure").filter({ hasText: "Requests" });
  await tile.getByText("tools 105/s").waitFor();
  await tile.getByRole("img", { name: /last 5 minutes: between/ }).waitFor();
  const asked = async (act) => {
    const before = page.url();
    const isNew = (request) => request.url().endsWith("/api/history") && page.url() !== before;
    const [request] = await Promise.all([page.waitForRequest(isNew), act()]);
    return request.postDataJSON();
  };
  const { x, y, width } = await tile.locator(".u-over").boundingBox();
  await page.mouse.move(x + width * 0.2, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.6, y + 20, { steps: 3 });
  const dragged = await asked(() => page.mouse.up());
  assert.ok(Math.abs(dragged.range_s - 120) <= 3, `${dragged.range_s}`);
  assert.ok(Math.abs(dragged.end - (now - 120_000)) <= 4000, `${dragged.end - now}`);
  const closer = await asked(() => page.keyboard.type("+"));
  assert.equal(closer.range_s, Math.round(dragged.range_s / 2));
  assert.ok((await asked(() => page.keyboard.type("<"))).end < closer.end);
  assert.deepEqual(await asked(() => page.goBack()), closer);
  const back = page.getByRole("button", { name: "Back to now" });
  assert.deepEqual(await asked(() => back.click()), { range_s: 300 });

  await page.getByRole("button", { name: "Fixed" }).click();
  const dialog = page.getByRole("dialog", { name: "Fixed range" });
  await dialog.getByLabel("From").fill("2020-06-01T12:00");
  await dialog.getByText("The range can have at most 7 days.").waitFor();
  await dialog.getByLabel("To", { exact: true }).fill("2020-06-01T12:02");
  await dialog.getByText("Time zone: Europe/Oslo, UTC+02:00").waitFor();
  await shot(page, "fixed-range");
  const fixed = { range_s: 120, end: Date.parse("2020-06-01T10:02:00Z") };
  assert.deepEqual(await asked(() => dialog.getByRole("button", { name: "Show" }).click()), fixed);
  assert.equal((await asked(() => page.getByLabel("By node").check())).nodes.length, 9);
  await page.getByRole("link", { name: "Activity" }).click();
  await page.reload();
  const name = /Requests of 9 nodes from 2020-06-01 12:00:00 to 2020-06-01 12:02:00: between/;
  await page.getByRole("img", { name }).waitFor();
  await page.getByRole("link", { name: "Overview" }).click();
  await page.getByRole("img", { name }).waitFor();
  await tile.locator(".u-over").hover();
  await tile.locator(".tip").getByText(/k\/s 10\.0\.1\.0:6379/).waitFor();
  await shot(page, "by-node");
}

async function checkPhone(open, shot) {
  const state = makeCluster();
  const page = await checkSmall(open, shot, "/?lines=nodes", "problems-small", state);
  const problems = page.getByRole("list", { name: "Problems" }).getByRole("listitem");
  assert.match(await problems.first().innerText(), /Evidence\s+nofailover\s+Remedy\s+redis-cli/);
  assert.doesNotMatch(await problems.last().innerText(), /Evidence|Remedy/);
  await page.getByRole("link", { name: "Slots" }).click();
  await page.getByRole("table", { name: "Load of the groups" }).waitFor();
  await shot(page, "slot-map-small");
  for (const part of await page.locator("nav a, .strip").all()) {
    const { x, width } = await part.boundingBox();
    assert.ok(x >= 0 && x + width <= 360, await part.evaluate((each) => each.outerHTML));
  }

  // A failover of the group that has been chosen does not make the form choose another.
  const target = page.getByRole("combobox", { name: "to" });
  const groups = structuredClone(state.whole.groups);
  await target.selectOption(groups[1].primary);
  groups[1].primary = groups[1].nodes[2];
  await page.evaluate((told) => globalThis.sendChange(told), { ...state.whole, groups });
  await target.getByRole("option", { name: groups[1].primary }).waitFor({ state: "attached" });
  assert.equal(await target.inputValue(), groups[1].primary);
}

for (const check of [checkZoom, checkPhone]) await browse(check, "Europe/Oslo");
