import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { PageReader, blocksOf } from './support/pageReader';

describe('The README’s first backup and the guide, with their commands as printed', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let reader: PageReader;
  let exports: string;
  const share = () => join(folder.path, 'mnt/nas');
  const copies = async () =>
    (await readdir(join(share(), 'backups/prod'))).filter((name) => name.endsWith('.snap.gpg'));

  before(async () => {
    folder = await temporaryFolder('guide');
    await mkdir(share(), { recursive: true });
  });
  after(() => folder.remove());

  it('lead to an encrypted backup, its copy and a restore plan', async () => {
    const consul = await sharedConsul();
    await consul.request('PUT', '/v1/kv/app/config', { body: 'a value' });
    reader = await new PageReader(folder.path).install({ consul: consul.program });
    const values = { 'http://127.0.0.1:8500': consul.address, '/mnt/nas': share() };
    const blocks = await blocksOf('README.md', values, 'Your first backup');
    const commands = blocks('sh').join('');
    exports = commands.match(/^export .*\n/gm)?.join('') ?? '';

    await reader.append('.config/cluster-backup/cluster-backup.jsonc', blocks('jsonc').join(''));
    assert.match(
      await reader.type(commands),
      /\bRestorable[^]*Nothing runs the schedules[^]*Restore plan/,
    );
    assert.equal((await copies()).length, 1);
  });

  it('lead to a backup by cron, and prove it', async () => {
    const blocks = await blocksOf('docs/guide.md', {});
    assert.equal(await reader.runCron(blocks('crontab').join('')), '');
    assert.equal((await copies()).length, 2);
    const shown = await reader.type(exports + blocks('sh').join(''));
    assert.match(shown, /intact[^]*restored and compared[^]*\bRestorable/);
  });
});
