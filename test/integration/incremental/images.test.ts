import assert from 'node:assert/strict';
import { join } from 'node:path';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { IncrementalSite } from './support/incrementalSite';

describe('A large image that no registry has', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  before(async () => (site = await IncrementalSite.make()));
  after(() => site.remove());

  it('is stored once by incremental backups, and comes back from them and from an export', async () => {
    const { host, docker } = site.engine;
    const at = new CliWorkspace(join(site.fixture.folder, 'cli'), {
      KEY: 'a passphrase for tests',
    });
    const encryption = { passphrase: { env: 'KEY' } };
    await at.configure({ prod: { system: 'docker', host, incremental: true, encryption } });
    await docker(
      'run',
      '--name=base',
      'shell:1',
      'sh',
      '-c',
      'head -c 12000000 /dev/urandom >/big',
    );
    await docker('commit', 'base', 'built:1');
    await docker('rm', 'base');
    await docker('create', '--name=app', 'built:1', 'wc', '-c', '/big');

    await at.json(['backup', 'prod']);
    const { manifest } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
    assert.equal(manifest.version, 13);
    // The times in the first headers of the tar change, and a chunk of restic has up to 8 MiB.
    assert.ok(manifest.bytes + (manifest.incremental?.added ?? Infinity) < 9e6);

    const exported = join(at.folder, 'exported.docker.tar.gpg');
    await at.json(['export', manifest.id, exported]);
    for (const backup of [manifest.id, exported]) {
      await docker('rm', 'app');
      await docker('rmi', 'built:1');
      const options = ['--to=prod', '--yes', '--no-safety-backup', '--passphrase-env=KEY'];
      await at.json(['restore', backup, ...options]);
      assert.match(await docker('start', '--attach', 'app'), /^12000000 /);
    }
  });
});
