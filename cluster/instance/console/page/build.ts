// Writes ../dist, which Go embeds. With --check it only compares, so that CI notices a build that lags behind its source.
import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { buildSync } from "esbuild";

const built = buildSync({ entryPoints: { console: "src/main.tsx" }, bundle: true, minify: true, target: "es2022", outdir: "../dist", write: false });
const files = new Map(built.outputFiles.map((f) => [basename(f.path), f.text]));
for (const name of ["index.html", "icon.svg"]) files.set(name, readFileSync(`src/${name}`, "utf8"));

const { dependencies } = JSON.parse(readFileSync("package.json", "utf8")) as { dependencies: Record<string, string> };
const licences = Object.entries(dependencies).map(([name, version]) => `${name} ${version}\n\n${readFileSync(`node_modules/${name}/LICENSE`, "utf8").trim()}\n`);
files.set("LICENSES.txt", licences.join("\n\n").replaceAll("\r", ""));

for (const [name, text] of files) {
  if (!process.argv.includes("--check")) writeFileSync(`../dist/${name}`, text);
  else if (readFileSync(`../dist/${name}`, "utf8") !== text) throw new Error(`dist/${name} differs from its source: run make console`);
}
