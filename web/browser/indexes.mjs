// Lists the indexes of a ring, pages through the hits of a query, and opens a key of each group.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.getByRole("link", { name: "Indexes" }).click();
  const row = page.getByRole("region", { name: "Indexes" }).getByRole("row", { name: /^books/ });
  const cells = /shelf.*HASH.*book:.*title TEXT, year NUMERIC.*62.*B.*100 %.*1 Last at book:bad: /;
  assert.match(await row.textContent(), cells);
  await press(row, "books");
  const panel = page.getByRole("region", { name: "Query books" });
  const search = async (query) => {
    await panel.getByRole("textbox", { name: "Query" }).fill(query);
    await press(panel, "Search");
  };
  await search("dog");
  await panel.getByText("60 keys found").waitFor();
  for (const range of ["26–50", "51–60"]) {
    await press(panel, "Next");
    await panel.getByText(`${range} of 60`).waitFor();
  }
  assert.equal(await panel.getByRole("link").count(), 10);
  assert.equal(await panel.getByRole("cell", { name: "Running dogs" }).count(), 10);
  assert.ok(await panel.getByRole("button", { name: "Next" }).isDisabled());
  await shot(page, "indexes");

  await search("cat");
  for (const group of ["first", "second"]) {
    await panel.getByRole("link", { name: `book:${group}` }).click();
    await page.getByRole("region", { name: "Value" }).getByText(`the ${group} group`).waitFor();
    await page.goBack();
  }
  await page.getByRole("combobox", { name: "Group" }).selectOption({ index: 1 });
  await press(row, "books");
  await search("cat");
  await panel.getByText("1 key found").waitFor();

  page.removeAllListeners("console"); // Chromium reports each refusal there
  await search("@year:[1");
  await panel.getByRole("alert").getByText("Syntax error").waitFor();
  await page.getByRole("spinbutton", { name: "Database" }).fill("3");
  await page.keyboard.press("Enter");
  await page.getByText("Database 3 has no indexes").waitFor();
  await checkSmall(open, shot, "/indexes", "indexes-small");
});
