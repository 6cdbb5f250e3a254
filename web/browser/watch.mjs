// Looks at a cluster. Prints "kill" when a primary and another node are to fail.
import { browse, checkSmall } from "./open.mjs";

async function checkKeys(page) {
  await page.keyboard.type("gn");
  await page.getByRole("columnheader", { name: "Requests/s" }).waitFor();
  await page.keyboard.type("ga");
  await page.getByText("Nothing has happened").waitFor();
  await page.keyboard.type("?");
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("Escape");
  await page.keyboard.type("/127.0.1.2");
  await page.keyboard.press("Enter");
  await page.getByRole("region", { name: /^127\.0\.1\.2:/ }).waitFor();
  await page.keyboard.type("go");
  await page.getByRole("columnheader", { name: "127.0.1.3" }).waitFor();
}

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await checkKeys(page);
  await shot(page, "light");
  console.log("kill");
  await page.getByRole("link", { name: /is the new primary/ }).waitFor();
  await page.getByRole("img", { name: /, down/ }).first().waitFor();
  await shot(page, "light-failure");
  await page.keyboard.type("ga");
  await shot(page, "light-activity");
  await shot(await open("dark", 1280, 720), "dark-failure");
  await checkSmall(open, shot, "/", "small-failure");
  const small = await checkSmall(open, shot, "/nodes", "small-nodes");
  await small.getByRole("link", { name: /127\.0\.1\.1/ }).first().click();
  await small.getByRole("region").first().waitFor();
  await shot(small, "small-node");
});
