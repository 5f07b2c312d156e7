// npm runs this before it packs, or installs from git. It also works in a fresh clone.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { ensureInstalled, root, runHere } from './install.mjs';

// If npm has just installed the packages, node_modules/.package-lock.json may not list them yet.
if (!existsSync(join(root, 'node_modules', 'esbuild'))) await ensureInstalled();
await runHere(process.execPath, ['scripts/build.mjs', '--production']);
