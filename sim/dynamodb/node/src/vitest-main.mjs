// `vitest run` with the plugin's runner in every project. Vitest's command line has no option for that.

import { fileURLToPath } from "node:url";
import { createVitest, parseCLI } from "vitest/node";

Object.assign(process.env, { TEST: "true", VITEST: "true", NODE_ENV: process.env.NODE_ENV ?? "test" });
const { filter, options } = parseCLI(["vitest", ...process.argv.slice(2)]);
const vitest = await createVitest({ ...options, watch: false });
for (const project of vitest.projects) project.config.runner = fileURLToPath(new URL("vitest.mjs", import.meta.url));
try {
  await vitest.start(filter);
} catch (error) {
  console.error(String(error));
  process.exitCode = 1;
}
await vitest.exit();
