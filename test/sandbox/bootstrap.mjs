// The entry point of `npm start`. It also works in a fresh clone.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { installEarly } from '../programs/editor/editor.mjs';
import { build, countDownloads, ensureInstalled, root } from '../install.mjs';

countDownloads();
const editor = installEarly();
await ensureInstalled();
console.log('Building the extension …');
await build();
createRequire(import.meta.url)(join(root, 'out', 'test', 'sandbox', 'start.js')).start(editor);
