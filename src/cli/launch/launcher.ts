import { join } from 'node:path';
import { runScript } from './codeCache';
import { oldNodeMessage } from './nodeVersion';

// This file becomes dist/cli.js. It starts the script that esbuild.commandLine.mjs builds from ../main.ts.

/** The SHA-256 of that script. */
declare const __SCRIPT_HASH__: string;

const message = oldNodeMessage(process.versions.node);
if (message === undefined) {
  runScript(join(__dirname, 'chunks', 'commandLine.js'), __SCRIPT_HASH__);
} else {
  process.stderr.write(message);
  process.exitCode = 1;
}
