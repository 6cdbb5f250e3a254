// Shows deployments that no test could start: 300 nodes, each state of a node, a dashboard that is
// cut off from half of them.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";
import { makeDeployment } from "./recorded.mjs";

await browse(async (open, shot) => {
  const one = (i, place) => (i === 57 && place === 1 ? { state: "down", error: "refused" } : {});
  const many = makeDeployment(100, "Serving, but 10.0.3.57 must not fail.", one);
  const page = await open("light", 1280, 720, "/", many);
  const broken = page.getByRole("link", { name: "10.0.2.57:6379", exact: true });
  assert.ok((await broken.boundingBox()).y < 300, "the broken node is named at the top");
  await page.getByRole("img", { name: /, down/ }).waitFor();
  await shot(page, "many");
  const picture = await page.getByRole("list", { name: "Groups" }).boundingBox();
  assert.ok(picture.y + picture.height <= 620, "all 300 nodes are on the first screen");
  const drawn = await page.evaluate(
    () => performance.getEntriesByName("first-contentful-paint")[0],
  );
  console.log(`300 nodes: first paint after ${Math.round(drawn.startTime)} ms`);
  await broken.click();
  await page.getByRole("region", { name: "10.0.2.57:6379" }).waitFor();
  await page.close();

  for (const group of many.whole.groups) group.name = group.nodes[0];
  const named = await open("light", 1280, 720, "/", many);
  const cramped = await named.locator(".marks li > span").evaluateAll((names) =>
    names.map((name) => name.scrollWidth > name.clientWidth),
  );
  assert.deepEqual(cramped, Array(100).fill(false), "long names have room beside the marks");
  await named.close();

  const hundred = makeDeployment(34, "Serving, but 10.0.3.7 must not fail.", (i, place) => ({
    zone: "abc"[place],
    ...(i === 7 && place === 0 && { state: "down", error: "refused" }),
    ...(i === 9 && place === 2 && { primary: "10.0.2.9:6379" }),
  }));
  const rows = await open("light", 1280, 720, "/", hundred);
  await rows.getByRole("columnheader", { name: "zone c" }).nth(1).waitFor();
  await rows.getByText("10.0.3.9 via 10.0.2.9").waitFor();
  await rows.getByText(/Group 5: 10.0.2.4:6379 took over from 10.0.1.4:6379.* 2.1 s/).waitFor();
  await shot(rows, "hundred-rows");
  await rows.close();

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
  await shapes.close();

  const half = makeDeployment(6, "Only 9 of 18 nodes can be reached from here.", (i) =>
    i % 2 ? { state: "unreachable", error: "timed out" } : {},
  );
  const cut = await open("light", 1280, 720, "/nodes", half);
  await shot(cut, "half");
  assert.equal(await cut.getByRole("cell", { name: /^0(\/s)?$/ }).count(), 0, "nothing reads 0");
  await cut.keyboard.type("go");
  await cut.getByText("4 more problems").click();
  await shot(cut, "half-overview");

  await cut.evaluate(() => globalThis.source.onerror());
  await cut.getByRole("alert").getByText("These are its last values").waitFor();
  assert.equal(await cut.locator("h1 svg").count(), 0, "an old headline has no sign");
  await shot(cut, "lost");
});
