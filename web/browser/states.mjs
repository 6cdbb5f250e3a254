// Shows deployments that no test could start: 300 nodes, each state of a node, a dashboard that is
// cut off from half of them.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";

const now = Date.now();

function makeNode(address, role, more = {}) {
  return {
    address, role, state: "up", since: now, error: "", primary: "", linked: true, loading: false,
    behind_bytes: role === "replica" ? 0 : null, memory_bytes: 5e8, memory_max_bytes: 1e9,
    requests_per_s: 1000, clients: 9, keys: 1e6, version: "Banyan 1", started: now - 1e7,
    zone: "", ...more,
  };
}

// Groups of three nodes; `change` makes some of them different.
function makeDeployment(groups, headline, change) {
  const nodes = [];
  const all = Array.from({ length: groups }, (_, i) => {
    const own = [1, 2, 3].map((zone) => `10.0.${zone}.${i}:6379`);
    own.forEach((address, place) =>
      nodes.push(makeNode(address, place === i % 3 ? "primary" : "replica", change(i, place))),
    );
    const silent = i === 4 ? { changed: now - 300_000, former: own[0], silent_ms: 2100 } : {};
    return { name: `Group ${i + 1}`, primary: own[i % 3], changed: 0, former: "", silent_ms: 0,
             nodes: own, slots: [], ...silent };
  });
  const problems = nodes
    .filter((node) => node.state === "down" || node.state === "unreachable")
    .map(({ address, state }) => `${address} is ${state}: refused.`)
    .map((text) => ({ level: "warn", text, since: now }));
  const totals = { requests_per_s: 3e5, clients: 900, memory_bytes: 5e10, memory_max_bytes: 1e11,
                   keys: 1e8 };
  const whole = {
    kind: "cluster", slots: 16384, level: "warn", headline, problems, totals, groups: all, nodes,
  };
  return { whole, history: [], jobs: [] };
}

await browse(async (open, shot) => {
  const one = (i, place) => (i === 57 && place === 1 ? { state: "down", error: "refused" } : {});
  const many = makeDeployment(100, "Serving, but 10.0.3.57 must not fail.", one);
  const page = await open("light", 1280, 720, "/", many);
  const broken = page.getByRole("link", { name: "10.0.2.57:6379", exact: true });
  assert.ok((await broken.boundingBox()).y < 300, "the broken node is named at the top");
  await page.getByRole("img", { name: /, down/ }).waitFor();
  await shot(page, "many");
  const drawn = await page.evaluate(
    () => performance.getEntriesByName("first-contentful-paint")[0],
  );
  console.log(`300 nodes: first paint after ${Math.round(drawn.startTime)} ms`);
  await broken.click();
  await page.getByRole("region", { name: "10.0.2.57:6379" }).waitFor();

  const states = [
    {}, { state: "down" }, { state: "unreachable" }, { state: "waiting" }, { loading: true },
    { linked: false },
  ];
  const each = makeDeployment(6, "Serving, but 10.0.3.57 must not fail.", (i) => states[i]);
  const shapes = await open("dark", 1280, 720, "/", each);
  await shot(shapes, "states");
  const drawings = await shapes.locator(".topology .mark").evaluateAll((marks) =>
    marks.map((mark) => [
      mark.getAttribute("aria-label").replace(/primary, (down|unreachable|not)/, "replica, $1"),
      mark.innerHTML.replace(/\b(warn|bad)\b/g, ""), // colours
    ]),
  );
  const byName = new Map(drawings);
  assert.equal(new Set(byName.values()).size, byName.size, "each state has its own shape");
  assert.equal(byName.size, 8, [...byName.keys()].join("; "));

  const half = makeDeployment(6, "This dashboard reaches 9 of 18 nodes.", (i) =>
    i % 2 ? { state: "unreachable", error: "timed out" } : {},
  );
  const cut = await open("light", 1280, 720, "/nodes", half);
  await shot(cut, "half");
  assert.equal(await cut.getByRole("cell", { name: /^0(\/s)?$/ }).count(), 0, "nothing reads 0");
  await cut.keyboard.type("go");
  await cut.getByText("4 more problems").click();
  await shot(cut, "half-overview");
});
