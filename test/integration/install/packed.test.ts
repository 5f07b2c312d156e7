import assert from 'node:assert/strict';
import { readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { startConsul } from '../../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { plainEnvironment, run } from '../../programs/processes';
import { printedIn } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe("The command line, with the README's commands", function () {
  this.timeout(900_000);
  const ends: (() => Promise<void>)[] = [];
  after(async () => {
    for (const end of ends.reverse()) await end();
  });

  it('is installed from what npm pack makes of a clone, and backs up', async () => {
    const folder = await temporaryFolder('packed');
    ends.push(() => folder.remove());
    const clone = join(folder.path, 'clone');
    // Only committed files, as in a user's clone. server.test.ts installs from one without packages.
    await run('git', ['clone', '--quiet', repositoryRoot, clone]);
    await symlink(join(repositoryRoot, 'node_modules'), join(clone, 'node_modules'));

    const prefix = join(folder.path, 'packed');
    const pack = printedIn('README.md', 'npm pack');
    const install = printedIn('README.md', 'npm install --global --ignore-scripts ./cluster-*.tgz');
    const output = await run(
      'sh',
      ['-ec', `${pack} && ${install} --prefix ${prefix} --loglevel warn 2>&1`],
      // A server has no compiler, and none is needed.
      { cwd: clone, env: { ...plainEnvironment(), CC: 'false', CXX: 'false' } },
    );
    assert.doesNotMatch(output, /npm warn install-scripts/);
    assert.equal(
      await readFile(join(prefix, 'lib/node_modules/cluster-backup/README.md'), 'utf8'),
      await readFile(join(clone, 'README.md'), 'utf8'),
    );

    const consul = await startConsul();
    ends.push(() => consul.stop());
    const at = new CliWorkspace(join(folder.path, 'place'));
    await at.configure({ prod: { system: 'consul', address: consul.address } });
    const program = join(prefix, 'bin/cluster-backup');
    const said = await run(program, ['backup', 'prod'], { env: at.environment() });
    assert.match(said, /^Backed up "prod"/m);
  });
});
