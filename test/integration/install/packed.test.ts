import assert from 'node:assert/strict';
import { access, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { startConsul } from '../../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { printedIn } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runNpmQuietly } from './quietNpm';

/** server.test.ts packs in a clone. */
describe("The command line, with the README's commands", function () {
  this.timeout(900_000);
  const ends: (() => Promise<void>)[] = [];
  after(async () => {
    for (const end of ends.reverse()) await end();
  });

  it('is installed quietly from a git address, and backs up', async () => {
    const folder = await temporaryFolder('packed');
    ends.push(() => folder.remove());
    const prefix = join(folder.path, 'packed');
    const ADDRESS = pathToFileURL(repositoryRoot).href;
    const pack = printedIn('README.md', 'npm pack --quiet git+ADDRESS', { ADDRESS });
    const install = printedIn('README.md', 'npm install --global --ignore-scripts ./cluster-*.tgz');
    await runNpmQuietly(`${pack} && ${install} --prefix ${prefix}`, folder.path);
    const installed = join(prefix, 'lib/node_modules/cluster-backup');
    assert.match(await readFile(join(installed, 'README.md'), 'utf8'), /npm pack/);
    for (const file of [
      'LICENSE',
      'dist/NOTICES.txt',
      'docs/copies.md',
      'media/readme/inspect.png',
    ])
      await access(join(installed, file));

    const consul = await startConsul();
    ends.push(() => consul.stop());
    const at = new CliWorkspace(join(folder.path, 'place'));
    await at.configure({ prod: { system: 'consul', address: consul.address } });
    const program = join(prefix, 'bin/cluster-backup');
    const said = await run(program, ['backup', 'prod'], { env: at.environment() });
    assert.match(said, /^Backed up "prod"/m);
  });
});
