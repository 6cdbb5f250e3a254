// Finds keys by name and in the tree, and edits a field that changes meanwhile.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { browse, checkSmall } from "./open.mjs";

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.keyboard.type("gd");
  await page.getByRole("checkbox", { name: "with their memory" }).check();
  await page.getByRole("button", { name: "Count the keys" }).click();
  await page.locator("summary", { hasText: /^session: 20, [\d.]+ K?B$/ }).waitFor();
  await page.locator("summary", { hasText: "user:" }).first().click();
  await page.locator("summary", { hasText: "user:1:" }).first().click();
  await page.getByRole("button", { name: "user:1:profile" }).click();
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

  await page.getByRole("button", { name: "<img" }).click();
  await value.getByText("<b>text</b>").waitFor();
  await shot(page, "data");
  const exported = page.waitForEvent("download");
  await value.getByRole("button", { name: "Export" }).click();
  const table = readFileSync(await (await exported).path(), "utf8");
  assert.equal(table, 'name,value\r\n"","<b>text</b>"\r\n');
  await page.getByRole("textbox", { name: "Key" }).fill("new:key");
  await page.getByRole("button", { name: "Open" }).click();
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
  await value.getByRole("row", { name: /colour red/ }).waitFor();
  await value.getByRole("button", { name: "Settle" }).click();
  await value.getByRole("textbox", { name: "give it to" }).fill("bob");
  await shot(page, "data-stream");
  await value.getByRole("button", { name: "Claim" }).click();
  await value.getByText("1-1 with bob").waitFor();
  await value.getByRole("button", { name: "Settle" }).click();
  await value.getByRole("button", { name: "Acknowledge" }).click();
  await value.getByText("pending: 0").waitFor();

  await page.getByRole("textbox", { name: "Key" }).fill("session:1?");
  await page.getByRole("button", { name: "Search" }).click();
  const found = page.getByRole("region", { name: "Found" });
  await found.getByText("10 keys like session:1?").waitFor();
  await shot(page, "data-search");
  await found.getByRole("button", { name: "session:17" }).click();
  await value.getByRole("heading", { name: "session:17" }).waitFor();

  await shot(await open("dark", 1280, 720, "/data#=user%3A1%3Aprofile"), "data-dark");
  await checkSmall(open, shot, "/data#=user%3A1%3Aprofile", "data-small");
});
