import assert from 'node:assert/strict';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { makeEngineCertificates } from '../../programs/docker/certificates';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { waitFor } from '../../programs/wait';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { outputSchemas } from '../cli/support/outputSchemas';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { backupListSchema } from './support/backupListSchema';
import { AGENT_WAIT, type RunningAgent, startAgent } from './support/runningAgent';
import { startWebhookReceiver, type WebhookReceiver } from './support/webhookReceiver';

const SECRET = 'T0-very-secret';

describe('The agent as a process', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let receiver: WebhookReceiver;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let agent: RunningAgent | undefined;
  let places = 0;

  before(async () => {
    consul = await startConsul();
    proxy = await startFaultProxy(consul.address);
    folder = await temporaryFolder('agent');
  });
  after(async () => {
    await proxy.close();
    await consul.stop();
    await folder.remove();
  });
  beforeEach(async () => {
    proxy.inject(undefined);
    receiver = await startWebhookReceiver();
    at = new CliWorkspace(join(folder.path, String(++places)));
  });
  afterEach(async () => {
    await agent?.end('SIGKILL');
    agent = undefined;
    await receiver.close();
  });

  const configure = (policy: Record<string, unknown>, more: Record<string, unknown> = {}) =>
    at.configure({ prod: { system: 'consul', address: proxy.address, policy }, ...more });
  const everySeconds = (seconds: number) => ({
    schedules: [{ interval: `${seconds}s`, count: 3 }],
  });
  const noting = (name: string) => ({
    command: [
      process.execPath,
      '-e',
      `require('node:fs').appendFileSync('noted', ['${name}', process.env.CLUSTER_BACKUP_EVENT, process.env.CLUSTER_BACKUP_CLUSTER, process.env.CLUSTER_BACKUP_BACKUP_ID || '-', process.env.CHAT || 'unset', process.env.CLUSTER_BACKUP_SECRET_STORED || 'unset'].join(' ') + '\\n'); console.log('hook ${name} saw the${receiver.origin}/${SECRET}')`,
    ],
  });
  const noted = async () =>
    (await readFile(join(at.folder, 'noted'), 'utf8').catch(() => '')).split('\n').filter(Boolean);
  const backups = async () => backupListSchema.parse(await at.json(['list'])).backups;

  it('makes scheduled backups, runs hooks in order, prunes, and serves metrics', async () => {
    await configure({
      ...everySeconds(2),
      before: [noting('first'), noting('second')],
      after: [noting('third'), { webhook: { env: 'CHAT' } }],
    });
    const env = { CHAT: `${receiver.origin}/${SECRET}`, CLUSTER_BACKUP_SECRET_STORED: 'stored' };
    agent = startAgent(at, { env });
    const done = await receiver.event(`/${SECRET}`, 'done');
    assert.equal(done['cluster'], 'prod');
    assert.equal(done['schedule'], '2s');
    const lines = await noted();
    assert.deepEqual(lines.slice(0, 3), [
      'first before prod - unset unset',
      'second before prod - unset unset',
      `third done prod ${String(done['backupId'])} unset unset`,
    ]);
    await waitFor(
      'something to be pruned',
      async () => ((await agent?.metric('pruned_total')) ?? 0) > 0 || undefined,
      AGENT_WAIT,
    );
    const runs = await agent.metric('runs_total', '{cluster="prod",result="done"}');
    assert.ok(runs !== undefined && runs >= 4, String(runs));
    assert.equal(await agent.metric('failures_in_a_row'), 0);
    const success = await agent.metric('last_success_timestamp_seconds');
    assert.ok(success !== undefined && Math.abs(success - Date.now() / 1000) < 60);
    const healthy = await agent.request('/healthz');
    assert.equal(healthy.status, 200);
    assert.ok('prod' in (JSON.parse(healthy.text) as { clusters: object }).clusters);
    const { activities } = outputSchemas.activities.parse(await at.json(['manage', 'activities']));
    assert.ok(activities.length > 0);
    assert.ok(activities.every(({ by }) => by.endsWith('(agent)')));
    assert.ok(activities.some(({ kind, state }) => kind === 'backup' && state === 'done'));
    for (const { origin } of await backups().then((all) => all.map(({ manifest }) => manifest))) {
      assert.deepEqual(origin, { kind: 'schedule', schedule: '2s' });
    }
    assert.equal(await agent.end(), 0);
    assert.doesNotMatch(agent.output(), new RegExp(`${SECRET}|\\bstored\\b`));
    assert.match(agent.output(), /node: hook first saw \S+•••/);
  });

  it('notifies reachable webhooks of a failure and a recovery, and never logs their address', async () => {
    await configure({});
    const tls = await makeEngineCertificates(at.folder, ['IP:127.0.0.1'], noLog);
    const untrusted = await startWebhookReceiver({
      cert: await readFile(tls.server.certFile),
      key: await readFile(tls.server.keyFile),
    });
    try {
      const short = { timeout: '2s' };
      await configure({
        ...everySeconds(3),
        notices: [
          { webhook: `${receiver.origin}/failing`, ...short },
          { webhook: `${receiver.origin}/slow`, ...short },
          { webhook: `${receiver.origin}/redirect`, ...short },
          { webhook: { env: 'UNTRUSTED' }, ...short },
          { webhook: { secret: 'chat' } },
        ],
      });
      const env = {
        UNTRUSTED: `${untrusted.origin}/${SECRET}`,
        CLUSTER_BACKUP_SECRET_CHAT: `${receiver.origin}/${SECRET}`,
      };
      agent = startAgent(at, { env });
      await waitFor('a backup', async () => (await backups()).length > 0 || undefined, AGENT_WAIT);
      await consul.stopServer(0);
      const failed = await receiver.event(`/${SECRET}`, 'failed');
      assert.match((failed['error'] as { code: string }).code, /^(http|consul)\./);
      await agent.waitForOutput(/notification "failed": .*webhook at \S+ .*status 500/);
      await agent.waitForOutput(
        /notification "failed": .*webhook at \S+ .*not respond .*\b2 seconds/,
      );
      await agent.waitForOutput(/notification "failed": The webhook at \S+ redirects/);
      await agent.waitForOutput(
        /notification "failed": .*webhook at https:\S+ .*certificate .*not .*trusted/,
      );
      assert.ok(((await agent.metric('failures_in_a_row')) ?? 0) > 0);
      assert.equal((await agent.request('/healthz')).status, 200);
      await consul.startServer(0);
      await consul.waitForLeader();
      await receiver.event(`/${SECRET}`, 'recovered');
      assert.equal(await agent.metric('failures_in_a_row'), 0);
      assert.equal(untrusted.received.length, 0);
      assert.ok(receiver.received.every(({ path }) => path !== '/elsewhere'));
      assert.equal(await agent.end(), 0);
      assert.doesNotMatch(agent.output(), new RegExp(SECRET));
    } finally {
      await untrusted.close();
    }
  });

  it('trusts a CA that its environment names', async () => {
    await configure({});
    const tls = await makeEngineCertificates(at.folder, ['IP:127.0.0.1'], noLog);
    const trusted = await startWebhookReceiver({
      cert: await readFile(tls.server.certFile),
      key: await readFile(tls.server.keyFile),
    });
    try {
      await configure({ ...everySeconds(2), after: [{ webhook: `${trusted.origin}/ca` }] });
      agent = startAgent(at, { env: { NODE_EXTRA_CA_CERTS: tls.caFile } });
      await trusted.event('/ca', 'done');
    } finally {
      await trusted.close();
    }
  });

  it('makes no backup if a before hook fails, and reports why', async () => {
    await configure({
      ...everySeconds(2),
      before: [{ command: [process.execPath, '-e', 'process.exit(7)'] }],
      notices: [{ webhook: `${receiver.origin}/told` }],
    });
    agent = startAgent(at);
    const failed = await receiver.event('/told', 'failed');
    assert.equal((failed['error'] as { code: string }).code, 'agent.hookFailed');
    assert.deepEqual(await backups(), []);
    assert.equal(await agent.end(), 0);
  });

  it('applies configuration changes, and keeps running when the configuration is invalid', async () => {
    await configure({ manualCount: 3 });
    agent = startAgent(at);
    await agent.waitForOutput(/prod: no schedules/);
    await configure(everySeconds(2));
    await waitFor('a backup', async () => (await backups()).length > 0 || undefined, AGENT_WAIT);
    // Written in place, the file is empty for a moment, which is a valid configuration without clusters.
    await writeFile(`${at.config}.new`, '{ "clusters": [');
    await rename(`${at.config}.new`, at.config);
    agent.child.kill('SIGHUP');
    await agent.waitForOutput(/error The configuration can't be read: .*\[config\.invalid\]/);
    const before = await agent.metric('runs_total', '{cluster="prod",result="done"}');
    await waitFor(
      'a further backup by what was read before',
      async () =>
        ((await agent?.metric('runs_total', '{cluster="prod",result="done"}')) ?? 0) >
          (before ?? 0) || undefined,
      AGENT_WAIT,
    );
    await configure({ manualCount: 3 }, { other: { system: 'nonsense' } });
    agent.child.kill('SIGHUP');
    await agent.waitForOutput(/The configuration can be read again/);
    await agent.waitForOutput(/warn {2}\S+: .*"other".* valid "system"/);
    assert.equal(agent.child.exitCode, null);
  });

  it('warns at startup about missing secrets, and backs up the other clusters', async () => {
    await configure(everySeconds(2), {
      locked: {
        system: 'consul',
        address: proxy.address,
        token: { secret: 'locked.token' },
        policy: { ...everySeconds(2), notices: [{ webhook: { env: 'CHAT' } }] },
      },
    });
    agent = startAgent(at);
    await agent.waitForOutput(/warn {2}locked: .*token.*CLUSTER_BACKUP_SECRET_LOCKED_TOKEN/);
    await agent.waitForOutput(/warn {2}locked: .*webhook.*Set CHAT/);
    await waitFor('a backup', async () => (await backups()).length > 0 || undefined, AGENT_WAIT);
  });

  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    it(`leaves the backup folder clean when ${signal} comes in the middle of a backup`, async () => {
      proxy.inject(
        { kind: 'stall', after: 300 },
        { when: (method, path) => method === 'GET' && path.startsWith('/v1/snapshot') },
      );
      await configure(everySeconds(2));
      agent = startAgent(at);
      await waitFor(
        'a partial file',
        async () =>
          (await at.backupFolderFiles()).some((name) => name.includes('.partial')) || undefined,
        AGENT_WAIT,
      );
      assert.equal(await agent.metric('running'), 1);
      assert.equal(await agent.end(signal), 0);
      assert.deepEqual(await at.backupFolderFiles(), []);
      proxy.inject(undefined);
      assert.equal((await at.run(['backup', 'prod'])).code, 0, 'no lock may be left');
      const { activities } = outputSchemas.activities.parse(
        await at.json(['manage', 'activities']),
      );
      assert.ok(activities.some(({ state }) => state === 'cancelled'));
    });
  }

  it('exits with a next step if its address is in use or there is no configuration', async () => {
    await configure({ manualCount: 3 });
    agent = startAgent(at);
    const [, address = ''] = await agent.waitForOutput(/Metrics and health: http:\/\/(\S+)/);
    const second = await at.run(['agent', '--listen', address]);
    assert.equal(second.code, 1);
    assert.match(second.err, /\[agent\.addressInUse\]\nNext: .*--no-listen/);
    assert.match(
      (await at.run(['agent', '--help'])).out,
      /--listen [^]*default:\s+127\.0\.0\.1:9745/,
    );
    const without = await at.run(['agent', '--config', 'nowhere.jsonc']);
    assert.equal(without.code, 2);
    assert.match(without.err, /\[cli\.noConfiguration\]/);
    const wrong = await at.run(['agent', '--listen', '9745']);
    assert.equal(wrong.code, 2);
  });

  it('warns only if it listens on an address that other machines can reach', async () => {
    const WARNING = /warn {2}Anyone .*can read .*states and names/;
    await configure({ manualCount: 3 });
    agent = startAgent(at, { args: ['--listen', '0.0.0.0:0'] });
    const [, port = ''] = await agent.waitForOutput(
      /Metrics and health: http:\/\/0\.0\.0\.0:(\d+)/,
    );
    await agent.waitForOutput(WARNING);
    // When listening on all interfaces, the agent accepts any host name.
    const reply = await fetch(`http://127.0.0.1:${port}/healthz`);
    assert.equal(reply.status, 200);
    assert.equal(await agent.end(), 0);
    agent = startAgent(at);
    // This line is printed after the warning would have been.
    await agent.waitForOutput(/prod: no schedules/);
    assert.doesNotMatch(agent.output(), WARNING);
  });
});
