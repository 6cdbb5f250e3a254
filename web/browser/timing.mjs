// For bench/dashboard.py: how long it takes from the request until all nodes are drawn, each time
// in a browser without a cache.
import { browse } from "./open.mjs";

// Runs in the page, before its script.
function note() {
  globalThis.drawn = new Promise((resolve) =>
    new MutationObserver((_, observer) => {
      if (document.querySelectorAll(".mark").length < 300) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(() => resolve(performance.now())));
    }).observe(document, { childList: true, subtree: true }),
  );
}

await browse(async (open, shot) => {
  const first = await open("light", 1280, 720);
  await shot(first, "three-hundred");
  const times = [];
  for (let i = 0; i < 5; ++i) {
    const page = await first.context().browser().newPage();
    await page.addInitScript(note);
    await page.goto(first.url());
    times.push(Math.round(await page.evaluate(() => globalThis.drawn)));
    await page.close();
  }
  console.log(`300 nodes are drawn after ${times.join(", ")} ms`);
});
