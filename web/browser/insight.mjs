// Opens each part of a node's panel, and uses the console.
import assert from "node:assert/strict";
import { browse, checkSmall } from "./open.mjs";

// What the server has stored is read back in hexadecimal.
async function checkQuoting(page, panel) {
  const command = panel.getByRole("combobox", { name: "Command" });
  const run = async (line) => {
    await command.fill(line);
    await command.press("Enter");
  };
  const lines = [
    [String.raw`"a\xff\nb\t\\\"\q\xf"`, "61ff0a62095c22717866"],
    [String.raw`'\xff\'"'`, "5c7866662722"],
    [String.raw`é\n"\x00 à"`, "c3a95c6e0020c3a0"],
    ['""', ""],
  ];
  for (const [number, [typed, hex]] of lines.entries()) {
    const sent = page.waitForResponse("**/api/command");
    await run(` RPUSH  quoted ${typed} `);
    const response = await sent;
    const { node, words } = response.request().postDataJSON();
    assert.equal(words.length, 3, typed);
    const script = `return (redis.call("LINDEX", KEYS[1], ${number}):gsub(".", function(c)
      return string.format("%02x", c:byte()) end))`;
    const data = { node, words: ["EVAL", script, "1", "quoted"] };
    const { reply } = await (await page.request.post("/api/command", { data })).json();
    assert.equal(reply.trim(), `"${hex}"`, typed);
  }
  for (const line of ['GET "open', "GET 'a'b", String.raw`GET 'a\'`]) {
    await run(line);
    await panel.getByText(`> ${line} The command was not sent`).waitFor();
  }
}

await browse(async (open, shot) => {
  const page = await open("light", 1280, 720);
  await page.getByRole("img", { name: "primary, up" }).first().click();
  const panel = page.getByRole("region", { name: /^127\.0\.0\.1:/ });
  const show = (name) => panel.getByRole("button", { name, exact: true }).click();
  await show("Latency");
  await panel.getByRole("cell", { name: "get", exact: true }).waitFor();
  assert.equal(await panel.getByRole("cell", { name: "info", exact: true }).count(), 0);
  await shot(page, "latency");
  await show("Clients");
  await panel.getByRole("cell", { name: "banyan-dashboard" }).first().waitFor();
  await show("Settings");
  await panel.getByText(/same settings|Setting/).last().waitFor();
  await show("Slow log");
  await panel.getByText(/No command was slow|Took/).waitFor();
  page.removeAllListeners("console"); // Chromium reports each refusal there
  await show("Console");
  const command = panel.getByRole("combobox", { name: "Command" });
  await command.pressSequentially("SET greeting early\n");
  await panel.getByText("Allow changes first").waitFor();
  await panel.getByRole("checkbox", { name: "Allow changes" }).check();
  await command.pressSequentially('SET greeting "two words"\n');
  await panel.getByText("+OK").waitFor();
  await page.keyboard.type("FLUSHALL\n");
  await panel.getByRole("button", { name: "Run it", disabled: true }).waitFor();
  for (let i = 0; i < 10; ++i) await page.keyboard.press("Enter");
  await shot(page, "console");
  await show("Leave it");
  await page.keyboard.type("GET greeting\n");
  await panel.getByText(/> GET greeting\s+"two words"/).waitFor();
  await checkQuoting(page, panel);
  const path = new URL(page.url()).pathname;
  await shot(await open("dark", 1280, 720, path), "node-dark");
  await checkSmall(open, shot, path, "node-small");
});
