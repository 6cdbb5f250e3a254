// Deletes values whose elements cannot be shown, after their size or a word has been typed.
import assert from "node:assert/strict";
import { browse } from "./open.mjs";

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

await browse(async (open) => {
  const page = await open("light", 1280, 720, "/data");
  const value = page.getByRole("region", { name: "Value" });
  await page.getByRole("textbox", { name: "Key" }).fill("my:*");
  await press(page, "Search");
  for (const [key, content, word] of [
    ["my:vectors", "3 elements", "3"],
    ["my:sketch", "an unknown number of elements", "delete"],
  ]) {
    await press(page.getByRole("region", { name: "Found" }), key);
    await value.getByText("This type cannot be shown").waitFor();
    await press(value, "Delete");
    await value.getByText(`The key has ${content}.`).waitFor();
    assert.ok(await value.getByRole("button", { name: "Delete the key" }).isDisabled());
    await value.getByRole("textbox", { name: `Type ${word} to confirm` }).fill(word);
    await press(value, "Delete the key");
    await value.getByText("There is no such key.").waitFor();
  }
});
