import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningConsul } from '../../../programs/consul/server';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { MAIL_PASSWORD, type MailServer, startMailServer } from '../../../programs/mailServer';
import { freePort } from '../../../programs/ports';
import { followExample, showsExample } from '../../../support/examples';
import { addConsulHistory } from '../../../support/history/consulHistory';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { safetyBackupIn } from '../support/docsCommands';
import type { Answer } from '../support/onTerminal';
import { blocksOf, PageReader } from '../support/pageReader';

const CONFIG = '.config/cluster-backup/cluster-backup.jsonc';
const CONFIRM: Answer = [/to confirm: /, 'prod'];

describe('The pages on daily work, with a Consul', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let reader: PageReader;
  let consul: RunningConsul;
  let smtp: MailServer;
  let backupFolder: string;
  let oldId: string;
  const type = (command: string) => reader.type(command);
  const confirm = (command: string) => reader.type(command, [CONFIRM]);
  const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });
  const valueOf = async (key: string) =>
    (await consul.request('GET', `/v1/kv/${key}?raw`)).body.toString();

  async function configure(someone: PageReader, more: object): Promise<void> {
    const [policy = ''] = (await blocksOf('docs/policy.md', {}))('jsonc');
    const clusters = { prod: { system: 'consul', address: consul.address, ...more } };
    await someone.append(CONFIG, `{ ${policy}, "clusters": ${JSON.stringify(clusters)} }`);
    await someone.type('cluster-backup agent start');
  }

  before(async () => {
    [folder, consul, smtp] = await Promise.all([
      temporaryFolder('daily'),
      sharedConsul(),
      startMailServer(),
    ]);
    backupFolder = join(folder.path, 'backups');
    const share = join(folder.path, 'nas');
    await mkdir(share);
    await put('app/mode', 'live');
    await put('app/db', 'db.internal');
    const past = { name: 'prod', backupFolder, address: consul.address, days: 1, endedDaysAgo: 2 };
    oldId = (await addConsulHistory(past))[0]?.id ?? '';
    await consul.request('DELETE', '/v1/kv/app/db');
    reader = await new PageReader(folder.path).install({ consul: consul.program });
    await configure(reader, { backupFolder, copies: [share] });
    assert.equal(await reader.runCron(), '');
  });
  after(() => Promise.all([folder.remove(), smtp.stop()]));

  it('show a green status, and what the policy keeps', async () => {
    // At 80 columns, a longer age would turn the table into a list.
    await followExample('docs/status.md', 'cluster-backup status', (command) =>
      type(`stty cols 120; ${command}`),
    );
    await followExample('docs/policy.md', 'cluster-backup prune prod --dry-run', type);
  });

  it('find a deleted key, and get it back', async () => {
    const found = await followExample(
      'docs/history.md',
      'cluster-backup find --all db.internal',
      type,
    );
    assert.match(found, new RegExp(`prod +kv/app/db [^]*only .*${oldId}`));
    assert.match(await type('cluster-backup ls prod'), /\bkv\//);
    const history = await followExample(
      'docs/history.md',
      'cluster-backup history prod kv/app/db',
      type,
    );
    const restore = `cluster-backup restore ${oldId} --only kv/app/db`;
    assert.ok(history.trimEnd().endsWith(restore), history);
    await confirm(restore);
    assert.equal(await valueOf('app/db'), 'db.internal');
  });

  it('show what has changed since a time, and undo it', async () => {
    await put('app/mode', 'test');
    const diff = await followExample(
      'docs/history.md',
      'cluster-backup diff prod --at "2 hours ago" --patch',
      (command) => reader.type(command, [], 1),
    );
    await followExample(
      'docs/history.md',
      'cluster-backup undo prod --at "2 hours ago" now',
      confirm,
    );
    assert.match(diff, /~ kv\/app\/mode/);
    assert.equal(await valueOf('app/mode'), 'live');
  });

  it('undo a restore of the whole cluster', async () => {
    await put('app/late', 'newer');
    await confirm(printedBlock('docs/restore.md', 'Restore everything'));
    assert.equal(await valueOf('app/late'), '');
    const [list = '', goBack = ''] = linesOf(printedBlock('docs/restore.md', 'Undo a restore'));
    await confirm(goBack.replace('SAFETY', safetyBackupIn(await type(list))));
    assert.equal(await valueOf('app/late'), 'newer');
  });

  it('prove that a backup restores', async () => {
    const shown = await followExample(
      'docs/rehearsals.md',
      'cluster-backup verify prod --restore',
      type,
    );
    assert.match(shown, /restored and compared/);
  });

  it('say why a cluster is not green, and fix it', async () => {
    await rm(join(backupFolder, 'prod'), { recursive: true });
    const status = await followExample('docs/status.md', 'cluster-backup status prod', (command) =>
      reader.type(command, [], 4),
    );
    assert.match(status, /At risk[^]*cluster-backup\s+repair\s+prod/);
    await followExample('docs/status.md', 'cluster-backup repair prod', (command) =>
      reader.type(command, [[/type its number.*: /, '1']]),
    );
    assert.match(await type('cluster-backup status prod'), /\bRestorable/);
  });

  it('lead to a mail when a backup fails', async () => {
    const other = await new PageReader(join(folder.path, 'other')).install();
    await configure(other, {});
    const server = `127.0.0.1:${smtp.port}`;
    const answers: Answer[] = [
      [/who is told/, '3'],
      [/send to/, 'ops@example.com'],
      [/Enter the SMTP server/, server],
      [/the user/, 'backup@example.com'],
      [/password of/, MAIL_PASSWORD],
      [/sender/, ''],
      [/arrive\?/, ''],
      [/who else/, ''],
    ];
    await followExample(
      'docs/notifications.md',
      'cluster-backup manage notify prod --add',
      (command) => other.type(command, answers),
    );
    await followExample('docs/notifications.md', 'cluster-backup manage notify prod', (command) =>
      other.type(command),
    );
    assert.equal(smtp.mails.splice(0).length, 2);

    // Makes the next backup due, and lets it fail.
    const closed = `http://127.0.0.1:${await freePort()}`;
    await other.type(
      `sed -i '/"at"/d; s/"1d"/"1s"/; s|${consul.address}|${closed}|' ${CONFIG}; sleep 1`,
    );
    await assert.rejects(other.runCron());
    const mails = smtp.mails.join('\n');
    const [example] = (await blocksOf('docs/notifications.md', {}))('text');
    assert.ok(example !== undefined && showsExample(mails, example), mails);
  });
});
