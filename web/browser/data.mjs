// Finds keys by name and in the tree, edits a field that changes meanwhile, and deletes by prefix.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { browse, checkSmall } from "./open.mjs";

async function openKey(page, name) {
  await page.getByRole("textbox", { name: "Key" }).fill(name);
  await page.getByRole("button", { name: "Open", exact: true }).click();
  const value = page.getByRole("region", { name: "Value" });
  await value.getByRole("heading", { name }).waitFor();
  return value;
}

async function checkJsonAndRefresh(page, shot) {
  const value = await openKey(page, "order:17");
  const indented = `{
  "id": 248480010225057793,
  "zip": 00014,
  "note": "a, \\"b\\": [c]",
  "tags": [],
  "lines": [
    {
      "price": 1.50
    },
    null
  ]
}`;
  assert.equal(await value.locator("pre.json").textContent(), indented);
  await shot(page, "data-json");
  const key = { key: "order:17" };
  for (const [button, now] of [["Open", "[INFO] no JSON"], ["Refresh", '{"a":1} and more']]) {
    const read = await (await page.request.post("/api/data/read", { data: key })).json();
    const data = { ...key, type: "string", version: read.elements[0].version, value: now };
    await page.request.post("/api/data/edit", { data });
    await page.getByRole("button", { name: button, exact: true }).click();
    await value.getByText(now).waitFor();
  }
}

// A unit must not be dropped, because the key would then expire within seconds.
async function checkExpiryUnits(page) {
  const value = await openKey(page, "order:17");
  await value.getByRole("button", { name: "Expiry" }).click();
  const form = value.getByRole("form", { name: "Expiry" });
  await form.getByRole("textbox").pressSequentially("1,5");
  await form.getByRole("textbox").press("Enter");
  await form.getByRole("alert").getByText("as in 90").waitFor();
  await form.getByRole("textbox").fill("2d");
  await form.getByRole("textbox").press("Enter");
  await form.waitFor({ state: "detached" });
  const read = await page.request.post("/api/data/read", { data: { key: "order:17" } });
  assert.equal(Math.round((await read.json()).ttl_ms / 3_600_000), 48);
}

async function checkHugeElement(page, shot) {
  const value = await openKey(page, "uploads");
  await value.getByText("may have very large elements").waitFor();
  await shot(page, "data-huge");
  await value.getByRole("button", { name: "Read it anyway" }).click();
  await value.getByText("3.00 MB, truncated").waitFor();
}

async function checkDeletionInOtherDatabase(page, shot) {
  await page.getByRole("button", { name: "30 keys in database 3" }).click();
  const tree = page.getByRole("region", { name: "Prefixes" });
  await tree.getByRole("button", { name: "cache:", exact: true }).click();
  await page.getByRole("button", { name: "Delete by prefix" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: "Preview" }).click();
  const number = dialog.getByRole("textbox", { name: "Type the number" });
  const start = dialog.getByRole("button", { name: "Delete 30 keys" });
  await number.fill("3");
  assert.ok(await start.isDisabled());
  await number.fill("30");
  for (let i = 0; i < 10; ++i) await page.keyboard.press("Enter");
  await shot(page, "data-deletion");
  await start.click();
  await dialog.getByText("Deleted 30 of 30 keys").waitFor();
  await dialog.getByRole("button", { name: "Close" }).click();
  await tree.getByText("Database 3 is empty").waitFor();
  await shot(page, "data-empty");
}

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.keyboard.type("gd");
  const tree = page.getByRole("region", { name: "Prefixes" });
  await tree.getByRole("row", { name: /^session: 20 [\d.]+ K?B <1 %$/ }).waitFor();
  await tree.getByRole("button", { name: "user:", exact: true }).click();
  await tree.getByRole("button", { name: "user:1:", exact: true }).click();
  await tree.getByRole("row", { name: /^user:1:profile hash/ }).waitFor();
  const largest = page.getByRole("region", { name: "Largest keys" });
  await largest.getByRole("row").nth(1).getByText("uploads").waitFor();
  await shot(page, "data-tree");
  await tree.getByRole("button", { name: "user:1:profile" }).click();
  const value = page.getByRole("region", { name: "Value" });
  const row = value.getByRole("row", { name: /Ann/ });
  await row.getByRole("button", { name: "Edit" }).click();
  const editor = value.getByRole("form", { name: "Edit" });
  await editor.getByRole("textbox").fill("Bob");
  const key = { key: "user:1:profile" };
  const read = async () => (await page.request.post("/api/data/read", { data: key })).json();
  const before = (await read()).elements.find((element) => element.name === "name");
  const { name, version } = before;
  await page.request.post("/api/data/edit", {
    data: { ...key, type: "hash", name, version, value: "Eve" },
  });
  page.removeAllListeners("console"); // Chromium reports each refusal there
  await editor.getByRole("button", { name: "Save", exact: true }).click();
  await editor.getByText("Eve").waitFor();
  await shot(page, "data-conflict");
  await editor.getByRole("button", { name: "Save mine" }).click();
  await value.getByRole("row", { name: /Bob/ }).waitFor();

  const avatar = value.getByRole("row", { name: /ff d8/ });
  await avatar.getByRole("button", { name: "Remove" }).focus();
  for (let i = 0; i < 9; ++i) await page.keyboard.press("Enter"); // the last one asks
  assert.equal(await avatar.count(), 1);
  await avatar.getByRole("button", { name: "Remove it" }).click();
  await avatar.waitFor({ state: "detached" });

  await tree.getByRole("button", { name: "<img" }).click();
  await value.getByText("<b>text</b>").waitFor();
  await shot(page, "data");
  const exported = page.waitForEvent("download");
  await value.getByRole("button", { name: "Export" }).click();
  const table = readFileSync(await (await exported).path(), "utf8");
  assert.equal(table, 'name,value\r\n"","<b>text</b>"\r\n');
  await openKey(page, "new:key");
  await value.getByRole("button", { name: "Create" }).click();
  await editor.getByRole("textbox").fill("1");
  await editor.getByRole("button", { name: "Save" }).click();
  await value.getByRole("button", { name: "Delete" }).click();
  await value.getByRole("button", { name: "Delete the key" }).click();
  await value.getByText("There is no such key.").waitFor();

  for (const [name, wanted] of [["100%", "a\r\nb\r\n0"], ["mixed", "a\rb\n\0"]]) {
    await page.evaluate((hash) => (location.hash = hash), `=${name}`);
    await value.getByRole("heading", { name }).waitFor();
    await value.getByRole("button", { name: "Edit" }).click();
    await editor.getByRole("textbox").press("Control+End");
    await page.keyboard.type(name === "mixed" ? "00" : "0");
    await editor.getByRole("button", { name: "Save" }).click();
    await editor.waitFor({ state: "detached" });
    const saved = await page.request.post("/api/data/read", { data: { key: name } });
    assert.equal((await saved.json()).elements[0].value, wanted, "the ends of lines stay");
  }

  await page.evaluate(() => (location.hash = "=events"));
  await value.getByRole("heading", { name: "events" }).waitFor();
  await value.getByRole("button", { name: "Add" }).click();
  await editor.getByRole("textbox").fill("colour\nred");
  await editor.getByRole("button", { name: "Save" }).click();
  await value.getByRole("cell", { name: "red", exact: true }).waitFor();
  assert.deepEqual(await value.locator("thead th").allTextContents(), ["ID", "colour", "size"]);
  await shot(page, "data-stream");
  await value.getByRole("button", { name: "Consumer groups" }).click();
  await value.getByRole("button", { name: "Settle" }).click();
  await value.getByRole("textbox", { name: "Consumer to receive the entry" }).fill("bob");
  await shot(page, "data-consumers");
  await value.getByRole("button", { name: "Claim" }).click();
  await value.getByRole("row", { name: /^1-1 bob/ }).waitFor();
  await value.getByRole("button", { name: "Settle" }).click();
  await value.getByRole("button", { name: "Acknowledge" }).click();
  await value.getByRole("row", { name: /^1-1 bob/ }).waitFor({ state: "detached" });

  await page.getByRole("textbox", { name: "Key" }).fill("session:1?");
  await page.getByRole("button", { name: "Search" }).click();
  const found = page.getByRole("region", { name: "Found" });
  await found.getByText("10 keys like session:1?").waitFor();
  await shot(page, "data-search");
  await found.getByRole("button", { name: "session:17" }).click();
  await value.getByRole("heading", { name: "session:17" }).waitFor();

  await checkJsonAndRefresh(page, shot);
  await checkExpiryUnits(page);
  await checkHugeElement(page, shot);
  await checkDeletionInOtherDatabase(page, shot);

  await shot(await open("dark", 1280, 720, "/data#=user%3A1%3Aprofile"), "data-dark");
  await checkSmall(open, shot, "/data#=user%3A1%3Aprofile", "data-small");
});
