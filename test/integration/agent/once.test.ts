import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { backupListSchema } from './support/backupListSchema';
import { startWebhookReceiver } from './support/webhookReceiver';

const clockAhead = (days: number) => ({
  NODE_OPTIONS: `--require ${JSON.stringify(require.resolve('./support/clockAhead'))}`,
  DAYS_AHEAD: String(days),
});

describe('The agent with --once', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let places = 0;

  before(async () => {
    consul = await startConsul();
    folder = await temporaryFolder('once');
  });
  after(async () => {
    await consul.stop();
    await folder.remove();
  });
  beforeEach(() => {
    at = new CliWorkspace(join(folder.path, String(++places)));
  });

  const configure = (policy: Record<string, unknown>, more: Record<string, unknown> = {}) =>
    at.configure({ prod: { system: 'consul', address: consul.address, policy }, ...more });
  const backups = async () => backupListSchema.parse(await at.json(['list'])).backups;
  // A yearly schedule, so that no scheduled time falls between two runs.
  const once = (env: Record<string, string> = {}) => at.run(['agent', '--once', '--json'], env);

  it('makes the backups that are due, prunes, and exits', async () => {
    await configure({
      schedules: [{ interval: '1y', count: 2 }],
      manualCount: 1,
    });
    for (let i = 0; i < 3; i++) assert.equal((await at.run(['backup', 'prod'])).code, 0);
    const { code, out, err } = await once();
    assert.equal(code, 0, err);
    assert.equal(out, '');
    for (const line of err.trim().split('\n')) {
      const { type, at: time } = JSON.parse(line) as { type: string; at: string };
      assert.equal(type, 'log');
      assert.ok(!Number.isNaN(Date.parse(time)));
    }
    const kinds = (await backups()).map(({ manifest }) => manifest.origin.kind).sort();
    assert.deepEqual(kinds, ['manual', 'schedule']);
    assert.equal((await once()).code, 0);
    assert.equal((await backups()).length, 2, 'a second run makes no second backup');
  });

  it('deletes no backup and no copy after the clock has jumped, says so once, and goes on when a later run confirms it', async () => {
    const receiver = await startWebhookReceiver();
    try {
      const to = join(folder.path, 'nas');
      await mkdir(to);
      const policy = {
        schedules: [{ interval: '1d', count: 1 }],
        keepManual: '2w',
        notices: [{ webhook: `${receiver.origin}/told`, on: ['pruneFailed'] }],
      };
      await at.configure({
        prod: { system: 'consul', address: consul.address, copies: [to], policy },
      });
      const countsOfFiles = () =>
        Promise.all(
          [at.backupFolder, to].map(async (root) => {
            const names = await readdir(join(root, 'prod'));
            return names.filter((name) => name.endsWith('.snap')).length;
          }),
        );
      const runAhead = async (days: number) => {
        const { code, err } = await once(clockAhead(days));
        assert.equal(code, 0, err);
      };
      await at.run(['backup', 'prod']);
      await runAhead(0);
      await runAhead(365);
      await runAhead(365);
      assert.deepEqual(await countsOfFiles(), [3, 3]);
      at.usesProcesses = true;
      const dryRun = await at.run(['prune', 'prod', '--dry-run', '--json'], clockAhead(365));
      assert.match(dryRun.out, /"clockJumped"/);
      assert.deepEqual(
        receiver.received.map(({ body }) => body['event']),
        ['pruneFailed'],
      );
      await runAhead(367);
      assert.deepEqual(await countsOfFiles(), [1, 1]);
    } finally {
      await receiver.close();
    }
  });

  it('exits with 1 if an after hook fails, and keeps the backup', async () => {
    await configure({
      schedules: [{ interval: '1y', count: 2 }],
      after: [{ command: [process.execPath, '-e', 'process.exit(3)'] }],
    });
    const { code, err } = await once();
    assert.equal(code, 1);
    assert.match(err, /"agent\.hookFailed"|\[agent\.hookFailed\]/);
    assert.equal((await backups()).length, 1);
  });

  it('notifies a failure once and its end, and exits with 1 as long as it lasts', async () => {
    const receiver = await startWebhookReceiver();
    try {
      const policy = {
        schedules: [{ interval: '1y', count: 2 }],
        before: [{ command: [process.execPath, '-e', 'process.exit(Number(process.env.CODE))'] }],
        notices: [{ webhook: `${receiver.origin}/told` }],
      };
      await configure(policy);
      const cron = (CODE: string) => at.run(['agent', '--once', '--quiet'], { CODE });
      for (const { code, err } of [await cron('3'), await cron('3')]) {
        assert.equal(code, 1);
        assert.match(err, /Some of the due tasks failed\. The scheduled backup of "prod" failed/);
        assert.doesNotMatch(err, /The agent will try again/);
      }
      const { code, out, err } = await cron('0');
      assert.deepEqual([code, out, err], [0, '', '']);
      assert.deepEqual(
        receiver.received.map(({ body }) => body['event']),
        ['failed', 'recovered'],
      );
    } finally {
      await receiver.close();
    }
  });

  it('exits with 1 while a notification is not delivered, which the verdict shows until "notify" delivers it', async () => {
    const receiver = await startWebhookReceiver();
    try {
      await configure({
        schedules: [{ interval: '1y', count: 2 }],
        after: [{ command: [process.execPath, '-e', 'process.exit(3)'] }],
        notices: [{ webhook: { env: 'CHAT' } }],
      });
      await once();
      const again = await once();
      assert.equal(again.code, 1);
      assert.match(again.err, /1 notification of .*prod.* could not be delivered/);
      assert.match((await at.run(['status'])).out, /1 notification could not be delivered/);
      const notified = await at.run(['manage', 'notify'], { CHAT: `${receiver.origin}/told` });
      assert.equal(notified.code, 0, notified.err);
      assert.deepEqual(
        receiver.received.map(({ body }) => body['event']),
        ['hookFailed', 'test'],
      );
      assert.doesNotMatch((await at.run(['status'])).out, /At risk/i);
    } finally {
      await receiver.close();
    }
  });

  it('exits with 1 if a cluster fails, after backing up the others', async () => {
    await configure(
      { schedules: [{ interval: '1y', count: 2 }] },
      {
        gone: {
          system: 'consul',
          address: 'http://127.0.0.1:1',
          policy: { schedules: [{ interval: '1y', count: 2 }] },
        },
      },
    );
    const { code, err } = await once();
    assert.equal(code, 1);
    assert.match(err, /"agent\.runsFailed"/);
    assert.match(err, /http\.unreachable/);
    const made = await backups();
    assert.deepEqual(
      made.map(({ manifest }) => manifest.cluster),
      ['prod'],
    );
    assert.deepEqual(
      (await readdir(at.backupFolder, { recursive: true })).filter((name) =>
        name.includes('.partial'),
      ),
      [],
    );
  });
});
