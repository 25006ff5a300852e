// Builds dist from a fresh checkout too, so that `npm pack` needs no other step.
import { execSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";

const read = (file) => JSON.parse(readFileSync(new URL(file, import.meta.url), "utf8"));
// Output goes to stderr, because scripts read the tarball's name from the stdout of `npm pack`.
const run = (command) => execSync(command, { cwd: new URL(".", import.meta.url), stdio: ["ignore", 2, 2] });

function isInstalled([name, wanted]) {
  try {
    return read(`node_modules/${name}/package.json`).version === wanted;
  } catch {
    return false;
  }
}

if (!Object.entries(read("package.json").devDependencies).every(isInstalled)) {
  run("npm ci --include=dev --ignore-scripts --no-dry-run --no-global");
}
rmSync(new URL("dist", import.meta.url), { recursive: true, force: true });
run("node node_modules/typescript/bin/tsc");
