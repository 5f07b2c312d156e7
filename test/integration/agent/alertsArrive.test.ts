import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeAuthority } from '../../programs/authority';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { MAIL_PASSWORD, type MailServer, startMailServer } from '../../programs/mailServer';
import { CLI } from '../cli/support/cliWorkspace';
import type { Answer } from '../cli/support/onTerminal';
import { PageReader } from '../cli/support/pageReader';

const CONFIG = '.config/cluster-backup/cluster-backup.jsonc';
const BACK_UP = 'cluster-backup backup prod';
const NO_CONSUL = 'http://127.0.0.1:1';

describe('An alert', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let smtp: MailServer;
  let reader: PageReader;

  before(async () => {
    consul = await startConsul();
    await consul.request('PUT', '/v1/kv/a', { body: 'a' });
  });
  after(() => consul.stop());
  beforeEach(async () => {
    folder = await temporaryFolder('alerts');
    reader = await new PageReader(folder.path).install();
    await reader.append(CONFIG, '');
  });
  afterEach(() => Promise.all([smtp.stop(), folder.remove()]));

  function configure(policy: object, address = consul.address, fields = {}) {
    const schedules = [{ interval: '1y', count: 2 }];
    const prod = { system: 'consul', address, policy: { schedules, ...policy }, ...fields };
    return writeFile(join(reader.home, CONFIG), JSON.stringify({ clusters: { prod } }));
  }
  const subjects = () => smtp.mails.splice(0).map((mail) => /^Subject: .*: (.*)/m.exec(mail)?.[1]);

  describe('to a mail server with a private CA', () => {
    // It reaches the test's server, but counts as another machine.
    const HOST = '0.0.0.0';
    let caFile: string;
    beforeEach(async () => {
      const authority = await makeAuthority(folder.path, [`IP:${HOST}`], noLog);
      const { certFile, keyFile } = await authority.issue('mail');
      smtp = await startMailServer({
        cert: await readFile(certFile),
        key: await readFile(keyFile),
      });
      caFile = authority.caFile;
      await configure({});
    });
    const withCa = (command: string) => `NODE_EXTRA_CA_CERTS=${caFile} cluster-backup ${command}`;
    const mailAnswers = (...last: Answer[]): Answer[] => [
      [/who is told/, '3'],
      [/send to/, 'ops@example.com'],
      [/SMTP server/, `${HOST}:${smtp.port}`],
      [/the user/, 'backup'],
      [/password of/, MAIL_PASSWORD],
      [/sender/, ''],
      ...last,
    ];
    const arrives = () => mailAnswers([/arrive\?/, ''], [/who else/, '']);

    it('is tested by cron, which has the CA only after the schedules were started again', async () => {
      await reader.type('cluster-backup agent start');
      const skips = mailAnswers([/how to continue/, '3'], [/who is told/, '']);
      const refused = await reader.type(withCa('manage notify prod --add'), skips);
      assert.match(refused, /run\s+"cluster-backup\s+agent\s+start"\s+again[^]*Nobody is told/);
      assert.deepEqual(subjects(), []);

      await reader.type(withCa('agent start'));
      await reader.type('cluster-backup manage notify prod --add', arrives());
      await reader.type('cluster-backup manage notify prod');
      assert.deepEqual(subjects(), ['test notification', 'test notification']);
      const files = await readdir(reader.home, { recursive: true });
      assert.deepEqual(
        files.filter((file) => file.includes('notification-test')),
        [],
      );
    });

    it('is tested by a running agent, which then has the password', async () => {
      const env = { HOME: reader.home, NODE_EXTRA_CA_CERTS: caFile };
      const agent = spawn(process.execPath, [CLI, 'agent', '--no-listen'], { env });
      const ended = once(agent, 'exit');
      try {
        await reader.type('until cluster-backup list prod -q | grep -q .; do sleep 1; done');
        await reader.type('cluster-backup manage notify prod --add', arrives());
        await reader.type('cluster-backup manage notify prod');
        assert.deepEqual(subjects(), ['test notification', 'test notification']);
      } finally {
        agent.kill();
        await ended;
      }
    });
  });

  describe('about a manual backup', () => {
    let notices: object[];
    beforeEach(async () => {
      smtp = await startMailServer();
      notices = [{ mail: 'ops@example.com', server: `smtp://127.0.0.1:${smtp.port}` }];
    });

    it('is sent once, not for a mistake or a dry run, and is solved by the next one', async () => {
      await configure({ notices }, NO_CONSUL);
      await reader.type(`${BACK_UP} --part nothing`, [], 2);
      await reader.type(`${BACK_UP} --dry-run || true`);
      assert.deepEqual(subjects(), []);
      await reader.type(`${BACK_UP} || ${BACK_UP}`, [], 1);
      assert.match(smtp.mails.join(), /A manual backup of "prod" failed: Could not connect/);
      assert.deepEqual(subjects(), ['backup failed']);
      await configure({ notices });
      await reader.type(`${BACK_UP}; ${BACK_UP}`);
      assert.deepEqual(subjects(), ['problem solved']);
    });

    it('is sent if a key file is missing', async () => {
      await configure({ notices }, consul.address, { encryption: { publicKeys: ['gone.asc'] } });
      await reader.type(BACK_UP, [], 2);
      assert.deepEqual(subjects(), ['backup failed']);
    });

    it('is sent if its copy fails, until a copy is made', async () => {
      const to = join(folder.path, 'nas');
      await writeFile(to, 'no folder');
      await configure({ notices }, consul.address, { copies: [to] });
      await reader.type(`${BACK_UP} || ${BACK_UP}`, [], 4);
      assert.match(smtp.mails.join(), /Copying the backups of "prod" to /);
      assert.equal(subjects().length, 1);
      await reader.type(`rm ${to}; mkdir ${to}; ${BACK_UP}`);
      assert.deepEqual(subjects(), ['problem solved']);
    });

    it('is solved by a scheduled backup, and fails no run of the agent until then', async () => {
      for (const expected of [['backup failed', 'problem solved'], ['backup failed']]) {
        await configure({ notices }, NO_CONSUL);
        await reader.type(BACK_UP, [], 1);
        await configure({ notices });
        // A backup is due only the first time.
        await reader.type('cluster-backup agent --once');
        assert.deepEqual(subjects(), expected);
      }
    });

    it('is not sent while the recipients know that scheduled backups fail', async () => {
      await configure({ notices }, NO_CONSUL);
      await reader.type(`cluster-backup agent --once || ${BACK_UP}`, [], 1);
      assert.doesNotMatch(smtp.mails.join(), /manual/);
      assert.deepEqual(subjects(), ['backup failed']);
    });
  });
});
