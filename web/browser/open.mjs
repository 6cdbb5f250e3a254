// For the scripts of this folder, which use the page as a person does: node SCRIPT URL [FOLDER]. They
// end with an error if the page is wrong, or hard to use without eyes or mouse, as far as axe-core
// finds out. With a folder, they leave pictures there.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { chromium } from "playwright-core";

const [address, folder] = process.argv.slice(2);
const axe = readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8");
const { origin: url, username, password } = new URL(address);

// Runs in the page. A script can later call sendChange() or source.onerror() there.
function replaceEvents(told) {
  globalThis.EventSource = class {
    constructor() {
      globalThis.source = this;
    }
    addEventListener(name, listener) {
      const send = (data) => listener({ data: JSON.stringify(data) });
      if (told[name]) setTimeout(() => send(told[name]));
      if (name === "change") globalThis.sendChange = send;
    }
    close() {}
  };
}

// `reply` receives the fields of the request. If it returns an Error, the request is refused.
async function answer(call, reply) {
  const result = await reply(call.request().postDataJSON());
  const isRefused = result instanceof Error;
  const json = isRefused ? { error: result.message } : result;
  await call.fulfill({ status: isRefused ? 502 : 200, json });
}

export async function browse(use, timezoneId = undefined) {
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium-headless-shell",
    // It speaks to the dashboard alone.
    args: ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--disable-gpu"],
  });
  // `told` replaces the events of the dashboard, and `told.replies` its replies to some paths.
  const open = async (colorScheme, width, height, path = "/", told = null) => {
    const context = await browser.newContext({
      baseURL: url,
      httpCredentials: username ? { username, password } : undefined,
      colorScheme,
      reducedMotion: "reduce", // an animation would keep a processor busy
      timezoneId,
      viewport: { width, height },
    });
    const { replies = {}, ...events } = told ?? {};
    if (told) await context.addInitScript(replaceEvents, events);
    for (const [route, reply] of Object.entries(replies))
      await context.route(`**${route}`, (call) => answer(call, reply));
    const page = await context.newPage();
    page.setDefaultTimeout(60_000);
    page.on("pageerror", (error) => assert.fail(`${error}`));
    page.on("console", (message) => message.type() === "error" && assert.fail(message.text()));
    await page.goto(url + path);
    const headline = page.getByRole("heading", { level: 1 });
    await headline.filter({ hasText: /Serving|[Ss]lot|can be reached/ }).waitFor();
    return page;
  };
  const shot = async (page, name) => {
    if (folder) await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
    if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe);
    const violations = await page.evaluate(
      async () => (await globalThis.axe.run({ resultTypes: ["violations"] })).violations,
    );
    const serious = violations.filter((each) => ["serious", "critical"].includes(each.impact));
    const text = serious.map((each) => `${each.help}: ${each.nodes.map((node) => node.html)}`);
    assert.deepEqual(text, [], name);
  };
  try {
    await use(open, shot, browser, url);
  } finally {
    await browser.close();
  }
}

// The page on a small screen: nothing may stand beside it.
export async function checkSmall(open, shot, path, name, told = null) {
  const small = await open("light", 360, 740, path, told);
  await shot(small, name);
  const isWide = await small.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  assert.ok(!isWide, `${path} is wider than a small screen`);
  return small;
}
