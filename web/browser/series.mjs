// Draws time series, narrows their range, follows their rules, and pages through an array.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

await browse(async (open, shot) => {
  const page = await open("light", 1280, 900, "/data#=hall");
  const value = page.getByRole("region", { name: "Value" });
  const shows = (words) => value.getByText(words, { exact: true }).waitFor();
  const field = (name) => value.getByRole("textbox", { name, exact: true });
  const openKey = async (key, words) => {
    await page.getByRole("textbox", { name: "Key" }).fill(key);
    await press(page, "Open");
    await shows(words);
  };
  const moveTo = async (place) => {
    const { x, y, width, height } = await value.locator(".u-over").boundingBox();
    await page.mouse.move(x + place * width, y + height / 2, { steps: 3 });
  };
  const narrow = async (from, to) => {
    await field("From").fill(from);
    await field("To").fill(to);
    await press(value, "Show");
  };

  const whole = "The lowest and the highest value of every 173 s: -5 to 40.";
  for (const words of [whole, "8,640", "2026-05-01 14:00:00", "2026-05-02 13:59:50", "7 d"])
    await shows(words);
  await shows("kind=heat");
  await shot(page, "series");

  await moveTo(0.55);
  await page.mouse.down();
  await moveTo(0.6);
  await page.mouse.up();
  await value.getByText(/^4\d\d samples: .* to 40\.$/).waitFor();
  assert.match(await field("From").inputValue(), /^2026-05-02 03:/);
  await narrow("2026-05-02 03:53:20", "2026-05-02 03:53:20");
  await shows("1 sample: 40.");
  await narrow("2026-05-03", "");
  await shows("There is nothing to draw in this range");
  await narrow("soon", "");
  await value.getByRole("alert").getByText("Write a timestamp").waitFor();
  await press(value, "Show all");
  await shows(whole);

  await shows("avg of 1 h into hourly");
  await press(value, "hourly");
  await value.getByText(/^23 samples: /).waitFor();
  await press(value, "hall");
  await shows(whole);

  await openKey("empty", "The series has no samples");
  await openKey("one", "1 sample: -2.5.");
  await openKey("blank", "1 sample. Gaps are NaN.");
  await openKey("{o}sum", "4 samples: -1.7e+308 to 1.7e+308. Vertical lines are infinities.");
  await shot(page, "series-huge");
  await openKey("late", "2 samples: 0 to 1e-320.");
  await moveTo(0.1);
  await value.locator(".tip").getByText("9223372036854775798").waitFor();
  await shot(page, "series-late");

  await checkSmall(open, shot, "/data#=hall", "series-small");

  await openKey("seats", "100 of 150 shown");
  await press(value, "More");
  await value.getByRole("row", { name: "1149 guest149" }).waitFor();
  const deletions = [];
  await page.route("**/api/data/delete", (call) => {
    deletions.push(call.request().postDataJSON());
    return call.continue();
  });
  const remove = async (size) => {
    await press(value, "Delete");
    await field(`Type ${size} to confirm`).fill(size);
    await press(value, "Delete the key");
    await shows("There is no such key.");
    assert.match(deletions.pop().version, /^[0-9a-f]{40}$/);
  };
  await remove("150");

  await page.route("**/api/data/series", async (call) => {
    const reply = await (await call.fetch()).json();
    await call.fulfill({ json: { ...reply, points: [], error: "NOPERM ts.range" } });
  });
  await openKey("hall", "The samples cannot be read: NOPERM ts.range");
  await shows("kind=heat");
  await remove("8640");
}, "Europe/Oslo");
