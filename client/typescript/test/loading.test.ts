import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { buildSync } from "esbuild";

const PROGRAM = 'import { parseUnits } from "@farthing/client"; process.stdout.write(String(parseUnits("1.5", 2)));';

function run(input: string | undefined, ...flags: string[]): string {
  return execFileSync(process.execPath, flags, { input, encoding: "utf8", cwd: import.meta.dirname });
}

test("a loader without ES modules can require the package, and import gives the same classes", () => {
  const program = `const required = require("@farthing/client");
    import("@farthing/client").then((imported) => process.stdout.write(String(
      "Client" in required && Object.keys(required).every((name) => imported[name] === required[name]))));`;
  assert.equal(run(program, "--no-experimental-require-module", "--input-type=commonjs"), "true");
});

test("esbuild bundles load, as ES modules with the setting in the guide", () => {
  const js = /--banner:js='(.+)'/.exec(readFileSync("../../docs/coding/typescript.md", "utf8"))?.[1] ?? "";
  const common = {
    stdin: { contents: PROGRAM, resolveDir: import.meta.dirname },
    bundle: true,
    platform: "node",
    write: false,
  } as const;
  const commonjs = buildSync({ ...common, format: "cjs" });
  assert.equal(run(commonjs.outputFiles[0]?.text, "--input-type=commonjs"), "150");
  const esm = buildSync({ ...common, format: "esm", banner: { js } });
  assert.equal(run(esm.outputFiles[0]?.text, "--input-type=module"), "150");
});
