import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

describe('Input that never ends', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => (folder = await temporaryFolder('limits')));
  after(() => folder.remove());

  it('does not keep a signal from stopping the command line while it reads the configuration', async () => {
    const at = new CliWorkspace(join(folder.path, 'place'));
    await at.configure({});
    const script = join(folder.path, 'hangs.cjs');
    await writeFile(
      script,
      `const fs = require('node:fs');
       const { open } = fs.promises;
       fs.promises.open = (path, ...rest) => {
         if (path !== ${JSON.stringify(at.config)}) return open(path, ...rest);
         process.stderr.write('It hangs.');
         return new Promise(() => setTimeout(() => undefined, 60_000));
       };`,
    );
    const { child, result } = at.start(['list'], { env: { NODE_OPTIONS: `--require=${script}` } });
    child.stderr?.once('data', () => child.kill('SIGTERM'));
    const begun = Date.now();
    assert.equal((await result).code, 130);
    assert.ok(Date.now() - begun < 15_000);
  });
});
