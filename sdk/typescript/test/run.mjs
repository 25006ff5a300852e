// Starts a node with TLS and users on free ports, runs the compiled tests against it, and stops it.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const command = process.env.KV || path("../../../kv");
const directory = mkdtempSync(join(tmpdir(), "capstan-typescript-"));
const env = { ...process.env, KV: command, KV_HOME: join(directory, "cluster") };
const kv = (...args) => execFileSync(command, args, { env, encoding: "utf8", stdio: ["ignore", "pipe", 2] });

function isFree(port) {
  return new Promise((resolve) => {
    const server = createServer().once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}

async function freeBasePort() {
  for (let tries = 0; tries < 100; tries++) {
    const base = 20_000 + Math.floor(Math.random() * 10_000);
    if ((await Promise.all([0, 100, 200, 300].map((offset) => isFree(base + offset)))).every(Boolean)) return base;
  }
  throw new Error("found no free ports");
}

// With these handlers, Ctrl-C ends only the tests, and the node is still stopped below.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
try {
  const base = await freeBasePort();
  kv("up", "--secure", "--nodes=1", "--strong-shards=2", "--heap=384m", "--timeout=180s", `--base-port=${base}`);
  kv("user", "set", "tests", "--admin", "*");
  env.CAPSTAN_TOKEN = kv("user", "token", "tests").trim();
  env.CAPSTAN_URL = `https://127.0.0.1:${base + 200}`;
  env.NODE_EXTRA_CA_CERTS = join(env.KV_HOME, "certs", "ca.crt");
  // One process for all files saves a start of Node.js for each.
  const files = readdirSync(path(".")).filter((file) => file.endsWith(".test.ts"));
  const imports = files.map((file) => `await import("./build/${file.replace(/ts$/, "js")}");`).join("");
  const args = ["--test-reporter=spec", "--input-type=module", "--eval", imports];
  process.exitCode = spawnSync(process.execPath, args, { env, cwd: path(".."), stdio: "inherit" }).status ?? 1;
} finally {
  kv("down");
  rmSync(directory, { recursive: true, force: true });
}
