// Checks the views Latency, Nodes and Activity with invented figures.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";
import { makeDeployment, now } from "./recorded.mjs";

const state = makeDeployment(3, "Serving; any one machine may fail.", (i, place) =>
  i === 2 && place === 0 ? { cpu_percent: 97, memory_bytes: 8.2e9 } : {},
);
const { nodes } = state.whole;
const slowest_node = "10.0.2.1:6379";
const commands = [
  ["get", 91_000, 22.5, 2, 9], ["hgetall", 210, 61, 2900, 32_000], ["set", 20_400, 9.1, 4, 15],
  ["zadd", 4100, 5, 12, 47], ["expire", 8000, 2.3, 2, 7], ["info", 0.4, 0.1, 210, null],
].map(([name, calls_per_s, time_percent, mean_us, p99_us]) => (
  { name, calls_per_s, time_percent, mean_us, p99_us, slowest_node }
));
const slow = [
  ["HGETALL", "cart:all"], ["SET", { hex: "ff0a41" }, "two words"], ["GET", "<img src=x>"],
].map((words, i) => (
  { node: slowest_node, time: now - i * 9000, us: 32_000 - i * 7100, words, client: "10.0.9.9:41" }
));
Object.assign(state.replies, {
  "/api/latency": ({ node }) => ({
    window_ms: 5000,
    commands: node ? commands.slice(0, 1) : commands,
    nodes: nodes.map(({ address, requests_per_s, p99_us }) => (
      { address, calls_per_s: requests_per_s, p99_us }
    )),
    errors: node ? [`${node} did not answer in time.`] : [],
  }),
  "/api/slow": () => ({ entries: slow, errors: [] }),
  "/api/node/slow": () => [],
  "/api/hot-keys": () => ({
    source: "servers",
    keys: [
      { key: "cart:all", node: slowest_node, share_percent: 58 },
      { key: { hex: "ff00" }, node: "", share_percent: 4.2 },
    ],
    errors: [],
  }),
});

const firstCells = (panel) => panel.locator("tbody td:first-child").allTextContents();

async function checkLatency(open, shot) {
  const page = await open("light", 1280, 720, "/", state);
  await page.keyboard.type("gl");
  const panel = (name) => page.getByRole("region", { name, exact: true });
  await panel("Commands").getByRole("row", { name: /hgetall 61 % 210\/s 2.9 ms 32 ms/ }).waitFor();
  assert.deepEqual((await firstCells(panel("Commands"))).slice(0, 3), ["hgetall", "get", "set"]);
  await panel("Slow log").getByText(String.raw`SET "\xff\nA" "two words"`).waitFor();
  await panel("Slow log").getByText('GET "<img src=x>"').waitFor();
  await page.getByRole("button", { name: "Find the hottest keys" }).click();
  const binary = panel("Hottest keys").getByRole("link", { name: String.raw`"\xff\x00"` });
  assert.equal(await binary.getAttribute("href"), "/data#xff00");
  await shot(page, "latency-view");

  await page.getByRole("combobox", { name: "Node" }).selectOption(slowest_node);
  await panel("Commands").getByRole("alert").getByText("did not answer in time").waitFor();
  assert.deepEqual(await firstCells(panel("Commands")), ["get"]);
  await panel("Slow log").getByText("The slow log is empty").waitFor();
  await checkSmall(open, shot, "/latency", "latency-small", state);

  const replies = { ...state.replies, "/api/user": () => ({ name: "ann", role: "look" }) };
  const limited = await open("dark", 1280, 720, "/latency", { ...state, replies });
  await limited.getByText("so it needs the role read").waitFor();
  await limited.getByRole("button", { name: "Find the hottest keys", disabled: true }).waitFor();
  await shot(limited, "latency-dark");
}

async function checkNodes(open, shot) {
  const page = await open("light", 1280, 720, "/nodes", state);
  const table = page.getByRole("table");
  const sortBy = async (name, direction) => {
    await table.getByRole("button", { name }).click();
    await table.locator(`[aria-sort=${direction}]`).getByText(name).waitFor();
    return (await firstCells(table)).map((each) => each.trim());
  };
  assert.equal((await sortBy("CPU", "descending"))[0], "10.0.1.2:6379");
  assert.match(page.url(), /sort=-CPU$/);
  await shot(page, "nodes-view");
  assert.equal((await sortBy("CPU", "ascending")).at(-1), "10.0.1.2:6379");
  const primaries = state.whole.groups.map((group) => group.primary);
  assert.deepEqual((await sortBy("Lag", "descending")).slice(-3), primaries, "unknown is last");
  assert.deepEqual((await sortBy("Lag", "ascending")).slice(-3), primaries, "unknown is last");
  await table.getByRole("link", { name: "10.0.1.2:6379" }).click();
  await page.getByRole("figure").filter({ hasText: /CPU\s*97 %/ }).waitFor();
  await page.getByRole("img", { name: /CPU in the last 5 minutes: between/ }).waitFor();
  await shot(page, "node-view");
}

async function checkActivity(open, shot) {
  const history = ["10.0.1.1:6379 is silent.", "10.0.1.2:6379 is silent."].map((text, i) => (
    { number: i + 1, time: now - 60_000 + i * 30_000, text }
  ));
  const page = await open("light", 1280, 720, "/activity", { ...state, history });
  const links = page.getByRole("table").getByRole("link");
  await page.getByRole("img", { name: /^Requests .* with 2 events/ }).waitFor();
  assert.deepEqual(await links.allTextContents(), ["10.0.1.2:6379", "10.0.1.1:6379"]);
  await shot(page, "activity-view");
  await page.getByRole("searchbox", { name: "Filter the events" }).fill("1.1:");
  await links.nth(1).waitFor({ state: "detached" });
  assert.deepEqual(await links.allTextContents(), ["10.0.1.1:6379"]);
}

for (const check of [checkLatency, checkNodes, checkActivity]) await browse(check);
