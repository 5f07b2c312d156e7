import assert from 'node:assert/strict';
import { readFile, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { startLaptop } from '../../../programs/server/laptop';
import { startServer } from '../../../programs/server/server';
import { followExample } from '../../../support/examples';
import { printedBlock } from '../../../support/printedCommands';
import { PageReader } from '../support/pageReader';
import { acceptWith, copiesAt } from '../support/setupAnswers';

describe('The page "Move to a new laptop"', function () {
  this.timeout(300_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const readerAt = (name: string, programs?: Record<string, string>) =>
    new PageReader(join(folder.path, name), { CLUSTER_BACKUP_MACHINE: name }).install(programs);

  beforeEach(async () => (folder = await temporaryFolder('new-laptop')));
  afterEach(() => folder.remove());

  it('moves the configuration, the secrets, the backups and the schedules', async () => {
    const consul = await sharedConsul();
    await consul.request('PUT', '/v1/kv/moved/key', { body: 'from before the move' });
    const [oldLaptop, newLaptop] = await Promise.all([readerAt('old'), readerAt('new')]);
    const share = join(folder.path, 'share');
    await oldLaptop.type(
      `cluster-backup init prod --system consul --set address=${consul.address}`,
      [...copiesAt(share), ...acceptWith('seven green lamps'), [/Start the schedule[^]*: /, '']],
    );
    const crontab = () => readFile(join(oldLaptop.folder, 'crontab'), 'utf8');
    assert.match(await crontab(), /^[^#\n]+ agent /m);

    await oldLaptop.type(printedBlock('docs/new-laptop.md', 'Pack up the old laptop'));
    assert.doesNotMatch(await crontab(), /^[^#\n]+ agent /m);
    await rename(join(oldLaptop.home, 'move.tar'), join(newLaptop.home, 'move.tar'));
    await rm(oldLaptop.folder, { recursive: true });

    assert.match(
      await newLaptop.type(printedBlock('docs/new-laptop.md', 'Set up the new laptop')),
      /^OK /m,
    );
    await followExample('docs/new-laptop.md', 'cluster-backup status prod', (command) =>
      newLaptop.type(command),
    );
    assert.equal(await newLaptop.runCron(), '');

    await consul.request('DELETE', '/v1/kv/moved/key');
    await newLaptop.type('cluster-backup restore prod --only kv/moved/key --yes');
    const { body } = await consul.request('GET', '/v1/kv/moved/key?raw');
    assert.equal(body.toString(), 'from before the move');

    const copied = await readdir(join(share, 'prod'));
    await newLaptop.type('cluster-backup backup prod\ncluster-backup status prod');
    assert.ok((await readdir(join(share, 'prod'))).length > copied.length);
  });

  it('adds a server again, with its backups', async () => {
    const oldLaptop = await startLaptop();
    try {
      const { address } = await startServer(oldLaptop, { consul: true });
      const cluster = ['prod', '--system', 'consul', '--set', 'address=http://127.0.0.1:8500'];
      await oldLaptop.run('init', ...cluster, '--server', address, '--no-encrypt', '--yes');
      await oldLaptop.run('backup', 'prod');

      const newLaptop = await readerAt('new', { ssh: join(oldLaptop.home, '../bin/ssh') });
      await newLaptop.type(
        printedBlock('docs/new-laptop.md', 'Add your servers again', {
          'ssh://USER@HOST': address,
        }),
      );
      assert.match(await newLaptop.type('cluster-backup verify prod'), /^OK /m);
    } finally {
      await oldLaptop.stop();
    }
  });
});
