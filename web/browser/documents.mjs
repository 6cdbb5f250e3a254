// Finds, edits and creates JSON documents, and goes through the parts of a large one.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

const INDENTED = `{
  "id": 18446744073709551615,
  "total": 3.0,
  "lines": [
    {
      "item": "tea"
    }
  ]
}`;

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720, "/data");
  const value = page.getByRole("region", { name: "Value" });
  const form = value.getByRole("form", { name: "Edit" });
  const save = async (text) => {
    await form.getByRole("textbox").fill(text);
    await press(form, "Save");
    await form.waitFor({ state: "detached" });
  };
  await page.getByRole("textbox", { name: "Key" }).fill("doc:*");
  await press(page, "Search");
  const found = page.getByRole("region", { name: "Found" });
  await press(found.getByRole("row", { name: /^doc:order JSON/ }), "doc:order");
  assert.equal(await value.locator("pre.json").textContent(), INDENTED);
  await press(value, "Edit");
  assert.equal(await form.getByRole("textbox").inputValue(), INDENTED);
  page.removeAllListeners("console"); // Chromium reports each refusal there
  await form.getByRole("textbox").fill(INDENTED.replace('"tea"', "coffee"));
  await press(form, "Save");
  await form.getByRole("alert").getByText("line 6").waitFor();
  await shot(page, "document-invalid");
  await save(INDENTED.replace("tea", "coffee"));

  await press(found, "doc:large");
  await press(value.getByRole("row", { name: "$.rows" }), "Show");
  await value.getByText("9223372036854775809").waitFor();
  await shot(page, "document-large");
  await press(value.getByRole("row", { name: "$.rows[1]" }), "Edit");
  await save('{"a": 1}');
  await value.getByRole("textbox", { name: "Path" }).fill('$.rows[1]["b"]');
  await press(value, "Go");
  await press(value, "Add");
  await save("true");
  await press(value, "Up");
  await value.getByText('"b": true').waitFor();

  await page.getByRole("textbox", { name: "Key" }).fill("doc:new");
  await press(page, "Open");
  await value.getByRole("combobox", { name: "Type" }).selectOption({ label: "JSON" });
  await press(value, "Create");
  await save("[1]");
  await checkSmall(open, shot, "/data#=doc%3Alarge", "document-small");
});
