import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { IncrementalSite } from './support/incrementalSite';

const ENV = { KEY: 'a passphrase for tests' };

describe('An incremental cluster that is renamed in the configuration @repeatable', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  before(async () => (site = await IncrementalSite.make()));
  after(() => site.remove());

  it('goes on with its repository, and comes back from its copies on a new machine', async () => {
    const { folder } = site.fixture;
    const { host, docker } = site.engine;
    const at = new CliWorkspace(join(folder, 'old'), ENV);
    const copies = join(folder, 'copies');
    const encryption = { passphrase: { env: 'KEY' } };
    const entry = { system: 'docker', host, incremental: true, encryption, copies: [copies] };
    await site.inVolume('data', 'echo first > file');
    await at.configure({ prod: entry });
    const { id } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest;
    const repositories = await readdir(join(at.backupFolder, 'prod', 'restic'));

    await at.configure({ live: entry });
    await at.json(['backup', 'live']);
    assert.deepEqual(await readdir(join(at.backupFolder, 'live', 'restic')), repositories);
    await at.json(['verify', id]);

    await docker('volume', 'rm', 'data');
    const empty = new CliWorkspace(join(folder, 'new'), ENV);
    await mkdir(empty.folder);
    await empty.json([
      'init',
      '--from',
      copies,
      '--passphrase-env=KEY',
      '--same-connection',
      '--yes',
    ]);
    await empty.json(['restore', id, '--yes']);
    assert.equal(
      await docker('run', '--rm', '-v', 'data:/v', 'shell:1', 'cat', '/v/file'),
      'first\n',
    );
  });
});
