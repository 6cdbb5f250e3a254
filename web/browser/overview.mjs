// Checks the charts and the topology of the overview with invented deployments.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";
import { makeDeployment, makeGroup, makeNode, makeState, now } from "./recorded.mjs";

const FINE = "Serving; any one machine may fail.";
const tileOf = (page, name) => page.getByRole("figure").filter({ hasText: name });

// `part` is 0 at the left end of the time axis and 1 at its right end.
async function point(tile, part) {
  const area = tile.locator(".u-over");
  const { width } = await area.boundingBox();
  await area.hover({ position: { x: Math.min(width * part, width - 0.25), y: 30 } });
}

async function checkCharts(open, shot) {
  const state = makeDeployment(3, FINE, (_, place) => ({ zone: "abc"[place] }));
  state.history = [{ number: 1, time: now - 60_000, text: "10.0.1.1:6379 answers again." }];
  const page = await open("light", 1280, 720, "/", state);
  const [requests, keys] = [tileOf(page, "Requests"), tileOf(page, "Keys")];
  await requests.getByRole("img", { name: /last 5 minutes: between .* with 1 event/ }).waitFor();
  await shot(page, "overview");
  await point(requests, 0.8);
  await requests.getByText("10.0.1.1:6379 answers again.").waitFor();
  await keys.locator(".tip").getByText(/^12\.\d M$/).waitFor();
  await point(requests, 105 / 300);
  await keys.locator(".tip").getByText("–").waitFor();

  const totals = { ...state.whole.totals, requests_per_s: 7 };
  await page.evaluate((told) => globalThis.sendChange(told), { ...state.whole, totals });
  await requests.getByRole("img", { name: /between 7\/s and/ }).waitFor();
  assert.equal(await requests.locator("strong").textContent(), "7/s");

  const asked = (range_s) =>
    page.waitForRequest((request) => request.postDataJSON()?.range_s === range_s);
  await Promise.all([asked(86_400), page.getByRole("button", { name: "24 h" }).click()]);
  await Promise.all([asked(604_800), page.keyboard.type("]]")]);
  await Promise.all([asked(21_600), page.keyboard.type("[[")]);
  await page.keyboard.type("gn");
  assert.match(page.url(), /\/nodes\?range=6h$/);
  await page.keyboard.type("go");
  await page.reload();
  await page.getByRole("button", { name: "6 h", pressed: true }).waitFor();

  page.removeAllListeners("console"); // Chromium reports each refusal there
  await page.route("**/api/history", (call) => call.fulfill({ status: 502, body: "No history" }));
  await page.keyboard.type("[");
  await page.getByRole("alert").getByText(/could not be read since .*: No history/).waitFor();
  await page.unroute("**/api/history");
  await page.getByRole("alert").waitFor({ state: "detached" });
}

async function checkTree(open, shot) {
  const [a, b, c] = [1, 2, 3].map((machine) => `10.0.0.${machine}:6379`);
  const sites = [{ name: "paris", state: "online", lag_ms: 38 }];
  const relays = [{ address: "10.0.0.9:7000", lag_ms: 1200 }];
  const nodes = [
    makeNode(a, "", { voter: true, site: "oslo", sites }),
    makeNode(b, a, { voter: true, lag_ms: 3, relays }),
    makeNode(c, b, { promotable: false, lag_ms: 17 }),
  ];
  const alerts = [{ receiver: "hooks.example", error: "" }];
  const state = makeState(FINE, [makeGroup("shop", nodes)], nodes, { alerts });
  const page = await open("light", 1280, 720, "/", state);
  const card = (address) => page.locator(".card").filter({ hasText: address });
  const lag = (name) => page.getByRole("note", { name }).textContent();
  assert.equal(await lag(`${b} follows ${a}`), "3 ms");
  assert.equal(await lag(`${c} follows ${b}`), "17 ms");
  assert.equal(await lag(`paris follows ${a}`), "38 ms");
  assert.equal(await lag(`10.0.0.9:7000 follows ${b}`), "1.2 s");
  await card(b).getByText("voter").waitFor();
  await card(c).getByText("never promoted").waitFor();
  await page.getByText("Alerts go to hooks.example").waitFor();
  await shot(page, "tree");
  await checkSmall(open, shot, "/", "tree-small", state);

  const places = () =>
    Promise.all([a, b, c].map(async (each) => (await card(each).boundingBox()).x));
  const before = await places();
  const turned = [makeNode(c, ""), makeNode(a, c, { sites }), makeNode(b, c, { relays })];
  const failing = [{ receiver: "hooks.example", error: "status 500" }];
  const { whole } = makeState(FINE, [makeGroup("shop", turned)], turned, { alerts: failing });
  await page.evaluate((told) => globalThis.sendChange(told), whole);
  await lag(`${a} follows ${c}`);
  assert.deepEqual(await places(), before, "the nodes keep their places");
  await page.getByText("Alerts do not reach hooks.example: status 500").waitFor();
}

function makeSharded() {
  const own = [0, 1, 2].map((i) => {
    const [first, second] = [i, (i + 1) % 3].map((machine) => `10.0.0.${machine + 1}:700${i + 1}`);
    if (i !== 1) return [makeNode(first, ""), makeNode(second, first)];
    return [makeNode(first, "", { state: "down" }), makeNode(second, "")].reverse();
  });
  const trace = { changed: now - 90_000, former: "10.0.0.2:7002", silent_ms: 600 };
  const groups = own.map((nodes, i) =>
    makeGroup(`g${i + 1}`, nodes, { slots: [[i * 341, i * 341 + 340]], ...(i === 1 && trace) }),
  );
  const sentinels = [1, 2, 3].map((i) => makeNode(`10.0.0.${i}:26379`, "", { role: "sentinel" }));
  const proxies = [
    { address: "10.0.0.5:6380", state: "up", clients: 412, requests_per_s: 61_200 },
    { address: "10.0.0.6:6380", state: "draining", clients: 17, requests_per_s: 950 },
    { address: "10.0.0.7:6380", state: "down", clients: null, requests_per_s: null },
  ];
  const more = { kind: "sentinels", slots: 1023, proxies };
  const nodes = [...own.flat(), ...sentinels];
  const state = makeState("Serving, but 10.0.0.3 must not fail.", groups, nodes, more);
  const text = "g2: 10.0.0.3:7002 is the new primary, in the place of 10.0.0.2:7002.";
  return { ...state, history: [{ number: 1, time: trace.changed, text }] };
}

async function checkProxies(open, shot) {
  const state = makeSharded();
  const calls = [];
  state.replies["/api/proxies/drain"] = ({ proxy }) =>
    calls.push(`drain ${proxy}`) === 1 ? new Error("The proxy does not answer.") : {};
  state.replies["/api/proxies/resume"] = ({ proxy }) => new Error(`${proxy} refuses.`);
  state.replies["/api/slots/map"] = () => ({ trouble: "" });
  const page = await open("light", 1280, 720, "/", state);
  await page.getByRole("listitem").filter({ hasText: /412 clients.*61\.2 k\/s/ }).waitFor();
  await page.getByRole("list", { name: "Sentinels" }).getByText("10.0.0.3:26379").waitFor();
  await shot(page, "proxies");
  await shot(await open("dark", 1280, 720, "/", state), "proxies-dark");
  await checkSmall(open, shot, "/", "proxies-small", state);

  page.removeAllListeners("console"); // Chromium reports each refusal there
  const dialog = page.getByRole("dialog", { name: "Drain a proxy" });
  const drain = page.getByRole("button", { name: "Drain 10.0.0.5:6380" });
  await drain.click();
  await dialog.getByText("No other proxy is up").waitFor();
  await shot(page, "drain");
  await page.keyboard.press("Enter");
  await dialog.waitFor({ state: "detached" });
  await page.locator("dialog[aria-label='Drain a proxy']").waitFor({ state: "detached" });
  assert.deepEqual(calls, [], "Enter drains nothing");
  await drain.click();
  await dialog.getByRole("button", { name: "Drain the proxy" }).click();
  await dialog.getByText("The proxy does not answer.").waitFor();
  await dialog.getByRole("button", { name: "Drain the proxy" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.deepEqual(calls, ["drain 10.0.0.5:6380", "drain 10.0.0.5:6380"]);
  await page.getByRole("button", { name: "Resume 10.0.0.6:6380" }).click();
  await page.getByRole("alert").getByText("10.0.0.6:6380 refuses.").waitFor();
}

// Each check has a browser of its own, because pages that stay open keep drawing their charts.
for (const check of [checkCharts, checkTree, checkProxies]) await browse(check);
