import { join } from 'node:path';
import { loadScript } from './codeCache';
import { oldNodeMessage } from './nodeVersion';

// This file becomes dist/cli.js. It starts the scripts that esbuild.commandLine.mjs builds from ../main.ts.

/** The SHA-256 of those scripts. */
declare const __SCRIPT_HASH__: string;

type Program = (load: NodeJS.Require, file: string, folder: string, rest: () => unknown) => void;

/** These usually need only the first script. All others load both at once, because an update may replace the files. */
const SHORT_COMMANDS = ['list', 'complete', '--help', '--version'];

const message = oldNodeMessage(process.versions.node);
if (message === undefined) {
  const folder = join(__dirname, 'chunks');
  const file = join(folder, 'commandLine.js');
  const program = loadScript(file, __SCRIPT_HASH__, '.code') as Program;
  const loadRest = () =>
    loadScript(join(folder, 'commandLineRest.js'), __SCRIPT_HASH__, '.rest.code');
  const rest = SHORT_COMMANDS.includes(process.argv[2] ?? '') ? undefined : loadRest();
  program(require, file, folder, () => rest ?? loadRest());
} else {
  process.stderr.write(message);
  process.exitCode = 1;
}
