// Makes web/dist, or the folder that is named, from web/src. After a change, run
// `npm ci && npm run build` in web/. The result is committed, so that building Banyan does not
// require Node.js. page.css describes the style classes, and views.tsx lists the views.
import { build } from "esbuild";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";

// The licences of the bundled packages require that their notices accompany every copy.
function notices(...packages) {
  const texts = packages.map((name) => {
    const licence = readFileSync(`node_modules/${name}/LICENSE`, "utf8");
    return `This file contains ${name}, under the following licence.\n\n${licence.trim()}`;
  });
  return `/*!\n${texts.join("\n\n").replaceAll("\r", "")}\n*/`;
}

const out = process.argv[2] ?? "dist";
mkdirSync(out, { recursive: true });
await build({
  entryPoints: ["src/page.tsx", "src/page.css"],
  outdir: out,
  bundle: true,
  minify: true,
  target: "es2022",
  legalComments: "none",
  footer: {
    js: notices("preact", "uplot"),
    css: notices("@fontsource/ibm-plex-sans", "@fontsource/ibm-plex-mono", "uplot"),
  },
  loader: { ".woff2": "dataurl" },
  jsx: "automatic",
  jsxImportSource: "preact",
});
copyFileSync("src/index.html", `${out}/index.html`);
