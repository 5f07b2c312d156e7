import assert from 'node:assert/strict';
import { readFile, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { startLaptop } from '../../../programs/server/laptop';
import { startServer } from '../../../programs/server/server';
import { followExample } from '../../../support/examples';
import { printedBlock } from '../../../support/printedCommands';
import type { Answer } from '../support/onTerminal';
import { PageReader } from '../support/pageReader';
import { acceptWith, copiesAt } from '../support/setupAnswers';

const CONFIGURATION = '.config/cluster-backup/cluster-backup.jsonc';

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

    await oldLaptop.type(printedBlock('docs/disaster-recovery.md', 'Pack up the old laptop'));
    assert.doesNotMatch(await crontab(), /^[^#\n]+ agent /m);
    await rename(join(oldLaptop.home, 'move.tar'), join(newLaptop.home, 'move.tar'));
    await rm(oldLaptop.folder, { recursive: true });

    assert.match(
      await newLaptop.type(printedBlock('docs/disaster-recovery.md', 'Set up the new laptop')),
      /^OK /m,
    );
    await followExample('docs/disaster-recovery.md', 'cluster-backup status prod', (command) =>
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

  describe('if the old laptop is gone', () => {
    const PASSPHRASE = 'seven green lamps';
    const CLUSTERS = ['one', 'two'];
    const passphrase: Answer = [/Passphrase (of|for) .*: /, PASSPHRASE];
    const countQuestions = (shown: string) => shown.match(/Passphrase (of|for)|again: /g)?.length;
    let recover: string;

    const adding = (...asked: Answer[]): Answer[] => [
      ...asked,
      [/Connect as the lost/, 'yes'],
      [/Add "\w+" to/, 'yes'],
    ];
    const addingAll: Answer[] = [
      [/only a test.*: /, ''],
      ...adding([/Look at/, 'yes'], passphrase),
      ...adding([/Look at/, 'yes']),
      ...CLUSTERS.map((): Answer => [/Show the plan.*: /, 'no']),
    ];

    beforeEach(async () => {
      const share = join(folder.path, 'share');
      const entry = {
        system: 'consul',
        address: (await sharedConsul()).address,
        encryption: { passphrase: { env: 'PASSPHRASE' } },
        copies: [share],
        policy: { schedules: [{ interval: '1d', count: 7 }] },
      };
      const oldLaptop = await readerAt('old');
      const clusters = Object.fromEntries(CLUSTERS.map((name) => [name, entry]));
      await oldLaptop.append(CONFIGURATION, JSON.stringify({ clusters }));
      await oldLaptop.type(`PASSPHRASE='${PASSPHRASE}' cluster-backup backup --all`);
      recover = `cluster-backup init --from ${share}`;
    });

    it('asks once for the passphrase, until the schedules run again', async () => {
      const backUpEach = CLUSTERS.map((name) => `cluster-backup backup ${name}`);
      const newLaptop = await readerAt('new');
      const shown = await newLaptop.type(
        [recover, ...backUpEach, 'cluster-backup agent start'].join('\n'),
        [...addingAll, [/Store the secrets.*: /, 'yes']],
      );
      assert.equal(countQuestions(shown), 1, shown);
      assert.equal(await newLaptop.runCron(), '');
    });

    it('asks once in each later command, because the copies prove the passphrase', async () => {
      const newLaptop = await readerAt('new');
      await newLaptop.type(recover, [...addingAll, [/Store the secrets.*: /, 'no']]);
      for (const command of ['backup --all', 'agent start']) {
        const shown = await newLaptop.type(`cluster-backup ${command}`, [passphrase]);
        assert.equal(countQuestions(shown), 1, shown);
      }
    });

    it('tries the passphrase of a cluster that an earlier command has added', async () => {
      const newLaptop = await readerAt('new');
      const addingOne = (...asked: Answer[]): Answer[] => [
        [/only a test.*: /, ''],
        ...adding(...asked),
        [/Show the plan.*: /, 'no'],
        [/Store the secrets.*: /, 'yes'],
      ];
      await newLaptop.type(`${recover} one`, addingOne(passphrase));
      assert.equal(countQuestions(await newLaptop.type(`${recover} two`, addingOne())), undefined);
    });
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
        printedBlock('docs/disaster-recovery.md', 'Add your servers again', {
          'ssh://USER@HOST': address,
        }),
      );
      assert.match(await newLaptop.type('cluster-backup verify prod'), /^OK /m);
    } finally {
      await oldLaptop.stop();
    }
  });
});
