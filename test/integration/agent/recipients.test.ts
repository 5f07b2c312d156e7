import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join, relative } from 'node:path';
import { addRecoveredCluster } from '../../../src/core/config/recoveredEntry';
import { type MockHeartbeats, startMockHeartbeats } from '../../mocks/heartbeat';
import { makeAuthority } from '../../programs/authority';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { MAIL_PASSWORD, type MailServer, startMailServer } from '../../programs/mailServer';
import { run } from '../../programs/processes';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { type Answer, onTerminal } from '../cli/support/onTerminal';

/** Yearly, so that no scheduled time falls between two runs. */
const schedules = [{ interval: '1y', count: 2 }];

describe('Who is told, with runs as cron starts them', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let smtp: MailServer;
  let heartbeats: MockHeartbeats;
  let at: CliWorkspace;

  before(async () => {
    consul = await startConsul();
    await consul.request('PUT', '/v1/kv/a', { body: 'a' });
  });
  after(() => consul.stop());
  beforeEach(async () => {
    folder = await temporaryFolder('recipients');
    at = new CliWorkspace(folder.path);
    smtp = await startMailServer();
    heartbeats = await startMockHeartbeats();
  });
  afterEach(async () => {
    heartbeats.stop();
    await smtp.stop();
    await folder.remove();
  });

  const cluster = (policy: object = {}) => ({
    system: 'consul',
    address: consul.address,
    policy: { schedules, ...policy },
  });
  const byMail = () => [{ mail: 'ops@example.com', server: `smtp://127.0.0.1:${smtp.port}` }];
  async function cron(expected: number, env: Record<string, string> = {}) {
    const { code, err } = await at.run(['agent', '--once'], env);
    assert.equal(code, expected, err);
  }
  async function addRecipient(answers: Answer[]) {
    const { code, text } = await onTerminal(at, 'cluster-backup manage notify prod --add', answers);
    assert.equal(code, 0, text);
    return text;
  }

  it('calls a shared heartbeat only when each of its clusters has its copy', async () => {
    const share = join(folder.path, 'share');
    await writeFile(share, 'not a folder');
    const env = { PING: `${heartbeats.origin}/shared` };
    await at.configure({
      late: { ...cluster({ heartbeat: { env: 'PING' } }), copies: [share] },
      good: cluster({ heartbeat: env.PING }),
      own: cluster({ heartbeat: `${heartbeats.origin}/api/push/own?status=up` }),
    });
    await cron(1, env);
    assert.deepEqual(heartbeats.counted.splice(0), ['/api/push/own?status=up']);
    await rm(share);
    await mkdir(share);
    await cron(0, env);
    assert.deepEqual([...new Set(heartbeats.counted)], ['/shared']);
  });

  it('notifies a heartbeat that is not counted, and calls the corrected address', async () => {
    await at.configure({ prod: cluster({ heartbeat: { env: 'PING' }, notices: byMail() }) });
    await cron(1, { PING: `${heartbeats.origin}/unknown` });
    await cron(0, { PING: `${heartbeats.origin}/prod` });
    assert.deepEqual(heartbeats.counted, ['/prod']);
    assert.match(smtp.mails.join(), /not found[^]*heartbeat of "prod" works again/);
  });

  it('sends one mail about a full disk, also if the first attempt fails', async () => {
    await run('mount', ['-t', 'tmpfs', '-o', 'size=2m', 'tmpfs', folder.path]);
    try {
      const heartbeat = `${heartbeats.origin}/prod`;
      await at.configure({ prod: cluster({ heartbeat, notices: byMail() }) });
      assert.equal((await at.run(['backup', 'prod'])).code, 0);
      const filler = join(folder.path, 'filler');
      await assert.rejects(writeFile(filler, Buffer.alloc(2 << 20)), { code: 'ENOSPC' });
      const env = { TMPDIR: folder.path };
      smtp.isDown = true;
      await cron(1, env);
      smtp.isDown = false;
      await cron(1, env);
      await cron(1, env);
      const [mail = '', ...others] = smtp.mails.splice(0);
      assert.ok(mail.includes(`prod (consul) on ${hostname()}: backup failed`), mail);
      assert.match(mail, /(full|space)[^]*^Next: \w/m);
      assert.deepEqual([others, heartbeats.counted], [[], []]);
      await rm(filler);
      await cron(0, env);
      assert.match(smtp.mails.join(), /problem solved/);
      assert.deepEqual(heartbeats.counted, ['/prod']);
    } finally {
      await run('umount', [folder.path]);
    }
  });

  it('adds a mail after a correction, and a heartbeat, without showing their secrets', async () => {
    await at.configure({ prod: cluster() });
    const text = await addRecipient([
      [/who is told/, '3'],
      [/send to/, 'ops@example.com'],
      [/SMTP server/, `127.0.0.1:${smtp.port}`],
      [/the user/, 'backup'],
      [/password of/, 'mistyped'],
      [/sender/, ''],
      [/how to continue/, ''],
      [/send to/, ''],
      [/SMTP server/, ''],
      [/the user/, ''],
      [/password of/, MAIL_PASSWORD],
      [/sender/, ''],
      [/arrive\?/, ''],
      [/who else/, '2'],
      [/push address/, `${heartbeats.origin}/hidden`],
      [/arrive\?/, ''],
      [/who else/, ''],
    ]);
    assert.deepEqual([smtp.mails.length, heartbeats.counted], [1, ['/hidden']]);
    const config = await readFile(at.config, 'utf8');
    assert.match(config, /"prod\.mail"[^]*"prod\.heartbeat"/);
    assert.doesNotMatch(config + text, new RegExp(`${MAIL_PASSWORD}|mistyped|hidden`));
  });

  it('mails each address once, by the server that works, also after another is added', async () => {
    const before = [{ command: ['false'] }];
    const [working] = byMail();
    const notices = [
      { ...working, user: 'backup', password: { env: 'OLD' } },
      working,
      { ...working, from: 'backup@example.com' },
    ];
    for (const added of [[], [{ ...working, mail: 'new@example.com' }]]) {
      await at.configure({ prod: cluster({ before, notices: [...notices, ...added] }) });
      await cron(1, { OLD: 'outdated' });
    }
    assert.deepEqual(
      smtp.mails.map((mail) => /^To: (\w+)/m.exec(mail)?.[1]),
      ['ops', 'new'],
    );
  });

  it('calls the heartbeat of another machine only after it was added again', async () => {
    const heartbeat = `${heartbeats.origin}/prod`;
    await at.configure({ original: cluster({ heartbeat }) });
    await cron(0);
    const files = await readdir(folder.path, { recursive: true });
    const record = files.find((file) => /heartbeats.\w+\.json$/.test(file)) ?? assert.fail();
    const machine = { name: 'backup@original', id: '0123abcd' };
    await writeFile(join(folder.path, record), JSON.stringify({ version: 1, machine }));
    await at.configure({ prod: cluster({ heartbeat, notices: byMail() }) });
    await cron(1);
    assert.equal(heartbeats.counted.length, 1);
    assert.match(smtp.mails.join(), /backup@original[^]*cluster-backup manage notify prod --add/);
    await addRecipient([
      [/who else/, '2'],
      [/push address/, heartbeat],
      [/arrive\?/, ''],
      [/who else/, ''],
    ]);
    await cron(0, { CLUSTER_BACKUP_SECRET_PROD_HEARTBEAT: heartbeat });
    assert.equal(heartbeats.counted.length, 3);
  });

  it('asks for a CA file if the certificate of the mail server is refused', async () => {
    // It reaches the test's server, but counts as another machine.
    const host = '0.0.0.0';
    const authority = await makeAuthority(folder.path, [`IP:${host}`], noLog);
    const { certFile, keyFile } = await authority.issue('mail');
    await smtp.stop();
    smtp = await startMailServer({ cert: await readFile(certFile), key: await readFile(keyFile) });
    await at.configure({ prod: cluster() });
    await addRecipient([
      [/who is told/, '3'],
      [/send to/, 'ops@example.com'],
      [/SMTP server/, `${host}:${smtp.port}`],
      [/the user/, ''],
      [/sender/, ''],
      [/how to continue/, ''],
      [/path of the CA/, 'mistyped.pem'],
      [/how to continue/, ''],
      [/path of the CA/, relative(folder.path, authority.caFile)],
      [/arrive\?/, ''],
      [/who else/, ''],
    ]);
    assert.equal((await at.run(['manage', 'notify', 'prod'])).code, 0);
    assert.equal(smtp.mails.length, 2);
  });

  it('names the recipients that are off after a recovery, and turns none on', async () => {
    const notices = [...byMail(), { webhook: { secret: 'prod.ntfy' }, format: 'ntfy' }];
    const off = [
      { path: ['policy', 'notices'], value: notices },
      { path: ['policy', 'heartbeat'], value: `${heartbeats.origin}/former` },
    ];
    await writeFile(at.config, addRecoveredCluster('{}', 'prod', cluster(), off));
    const text = await addRecipient([
      [/who is told/, '2'],
      [/push address/, `${heartbeats.origin}/new`],
      [/arrive\?/, ''],
      [/who else/, ''],
    ]);
    assert.match(text, /recovery: ops@example.com, ntfy, heartbeat\.[^]*who is told/);
    assert.match(text, /who else[^]*stay off: ops@example.com, ntfy\./);
    assert.deepEqual([smtp.mails, heartbeats.counted], [[], ['/new']]);
  });

  it('proposes the recipient of another cluster, and Enter gets past it if it fails', async () => {
    await at.configure({ other: cluster({ notices: byMail() }), prod: cluster() });
    const enterAt = (...prompts: RegExp[]) => addRecipient(prompts.map((prompt) => [prompt, '']));
    smtp.isDown = true;
    assert.match(await enterAt(/who is told/, /how to continue/, /who is told/), /Nobody is told/);
    smtp.isDown = false;
    assert.match(await enterAt(/who is told/, /arrive\?/, /who else/), /now go to ops@/);
  });
});
