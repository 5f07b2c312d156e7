// `npm test`: installs the npm packages, compiles the tests, and starts the runner in test/runner.
import { build, ensureInstalled } from './install.mjs';

await ensureInstalled();
await build('--only-tests');
await import('../out/test/runner/main.js');
