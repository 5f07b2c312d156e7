import { createRequire } from 'node:module';

// This file becomes dist/cli.js. It starts main.ts through scripts/build/loader.cjs.

type Loader = (entry: string, options: { inMemory: boolean }) => unknown;

/** As `engines.node` in package.json. */
const REQUIRED = 26;
/** The editor runs this command with its own Node.js, which is older. */
const IN_EDITOR = 24;

const version = process.versions.node;

if (Number.parseInt(version) < IN_EDITOR) {
  process.stderr.write(
    `Error: Cluster Backup does not run on Node.js ${version}: install Node.js ${REQUIRED} or newer.\n`,
  );
  process.exitCode = 1;
} else {
  const start = createRequire(__filename)('./loader.js') as Loader;
  start('commandLine', { inMemory: process.argv.includes('agent') });
}
