import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAgentConfiguration } from '../../../../../src/runtime/setup/agentConfiguration';
import { createHooks } from '../../../../../src/runtime/unattended/hooks';
import { backupFolderOptions } from '../../../../../src/runtime/storage/backupFolderOptions';
import { backupsOfCluster } from '../../../../../src/runtime/cluster/clusterBackups';
import { testNotifications } from '../../../../../src/runtime/notifications/testNotifications';
import { openBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { readUndelivered, writeUndelivered } from '../../../../../src/backupFolder/undelivered';
import { verdictOf } from '../../../../../src/core/verdict/verdict';
import type { SecretLookup } from '../../../../../src/core/config/secrets';
import { repositoryRoot } from '../../../../programs/folders';
import { event, memoryLog } from '../../../../unit/runtime/unattended/fixtures';

const { signal } = new AbortController();
const lookup: SecretLookup = ({ reference }) =>
  Promise.resolve(secrets[Object.values(reference).join()]);
let secrets: Record<string, string>;

describe('notifications', function () {
  this.timeout(120_000);
  let server: Server;
  let origin: string;
  let folder: string;
  let log: ReturnType<typeof memoryLog>;
  let requests: { path: string; body: string; headers: IncomingHttpHeaders; status: number }[];
  let respond: (path: string, body: string) => number;
  let retryAfter: string | undefined;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'notifications-'));
    [requests, secrets, log, retryAfter] = [[], {}, memoryLog(), undefined];
    respond = (path) => (path.startsWith('/wrong') ? 404 : 200);
    server = createServer((request, response) => {
      let body = '';
      request.setEncoding('utf8').on('data', (chunk: string) => (body += chunk));
      request.on('end', () => {
        const { url: path = '', headers } = request;
        const status = respond(path, body);
        requests.push({ path, body, headers, status });
        response.writeHead(status, retryAfter ? { 'retry-after': retryAfter } : {}).end();
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterEach(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    await rm(folder, { recursive: true, force: true });
  });

  const backupFolder = () => join(folder, 'backups');
  const state = () => join(folder, 'state');
  const to = (...paths: string[]) => ({
    notices: paths.map((path) => ({ webhook: origin + path })),
  });
  const arrived = (path = '/chat') =>
    requests
      .filter((one) => one.path === path && one.status === 200)
      .map(({ body }) => JSON.parse(body) as { event: string; text: string; at: string });
  const texts = (path?: string) => arrived(path).map(({ text }) => text);

  /** Each call stands for a new process. @param policy an object, or the text of one */
  async function start(policy: object | string, names = ['prod']) {
    const file = join(folder, 'cluster-backup.jsonc');
    const clusters = JSON.stringify(
      Object.fromEntries(names.map((name) => [name, { system: 'consul' }])),
    );
    const text = typeof policy === 'string' ? policy : `"policy": ${JSON.stringify(policy)}`;
    await writeFile(file, `{"clusters": ${clusters}, ${text}}`);
    const defaultBackupFolder = backupFolder();
    const configuration = createAgentConfiguration({
      files: () => [file],
      defaultBackupFolder,
      log,
    });
    const all = await configuration.clusters();
    const [cluster = assert.fail('no cluster')] = all;
    const configs = all.flatMap(({ key }) => configuration.find(key) ?? []);
    const options = {
      lookup,
      env: {},
      log,
      signal: new AbortController().signal,
      state: state(),
      pauseMs: 1,
    };
    const hooks = createHooks({ ...options, configuration });
    return {
      hooks,
      cluster,
      send: async (...sent: string[]) => {
        await Promise.all(sent.map((one) => hooks.notice(cluster, event({ text: one }))));
      },
      resend: () => hooks.resend(cluster),
      test: () => testNotifications(configs, { ...options, defaultBackupFolder }),
    };
  }

  /** As another user sees it, who has only the backup folder. */
  async function undeliveredReason() {
    const cluster = { name: 'prod', system: 'consul', backupFolder: backupFolder() };
    const clock = { now: () => new Date() };
    const opened = openBackupFolder({ folder: backupFolder(), clock });
    const list = await backupsOfCluster(
      cluster,
      'never',
      { signal, clock, log },
      { backupFolder: opened },
    );
    const { reasons } = verdictOf(list, { name: 'prod', key: '' }, new Date());
    return reasons.find(({ code }) => code === 'undelivered');
  }

  it('are kept, shown in the verdict, and sent by the next process in order and with their time', async () => {
    respond = () => 503;
    const first = await start(to('/chat'));
    await first.send('one', 'two', 'three');
    assert.match(first.hooks.undelivered().join(), /^3 notifications of "prod".* status 503/);
    const reason = await undeliveredReason();
    assert.match(
      reason?.text ?? '',
      /^3 notifications could not be delivered to policy\.notices\.0\./,
    );
    assert.match(reason?.next ?? '', /run "cluster-backup manage notify prod"/);
    respond = () => 200;
    const second = await start(to('/chat'));
    await Promise.all([second.resend(), second.send('four')]);
    assert.deepEqual(texts(), ['one', 'two', 'three', 'four']);
    assert.equal(arrived()[0]?.at, event().at);
    assert.deepEqual([second.hooks.undelivered(), await undeliveredReason()], [[], undefined]);
  });

  it('are shown in the verdict with the mail address that they wait for', async () => {
    server.on('connection', (socket) => socket.end('421 try later\r\n'));
    const notices = [{ mail: 'ops@example.com', server: origin.replace('http', 'smtp') }];
    await (await start({ notices })).send('one');
    const reason = await undeliveredReason();
    assert.match(reason?.text ?? '', /policy\.notices\.0 \(ops@example\.com\)/);
  });

  it('are stored without their address', async () => {
    await (await start(to('/wrong/geheim'))).send('one');
    const entries = await readdir(folder, { recursive: true, withFileTypes: true });
    const stored = entries.filter((one) => one.isFile() && one.name.endsWith('.json'));
    assert.equal(stored.length, 2);
    for (const { parentPath, name } of stored)
      assert.doesNotMatch(await readFile(join(parentPath, name), 'utf8'), /geheim|127\.0\.0\.1/);
  });

  it('go to a corrected address, and not again to the others', async () => {
    await (await start(to('/other', '/wrong'))).send('one');
    await (await start(to('/chat', '/other'))).resend();
    assert.deepEqual([texts(), texts('/other')], [['one'], ['one']]);
    assert.equal(await undeliveredReason(), undefined);
  });

  it('are dropped with their hook, but not while the policy has an error', async () => {
    await (await start(to('/wrong', '/chat'))).send('one');
    const { hooks, cluster } = await start({});
    await hooks.resend({
      ...cluster,
      unread: true,
      problem: { code: 'config.invalid', message: '', next: '' },
    });
    assert.notEqual(await undeliveredReason(), undefined);
    await (await start(to('/chat'))).resend();
    assert.deepEqual([texts(), await undeliveredReason()], [['one'], undefined]);
    assert.match(log.lines.join('\n'), /dropped, because its hook was removed\. Its text: one/);
  });

  it('pass a refused one, which is dropped only after another has arrived', async () => {
    respond = (_, body) => (body.includes('large') ? 413 : 200);
    const agent = await start(to('/chat'));
    await agent.send('large');
    assert.notEqual(await undeliveredReason(), undefined);
    await agent.send('small');
    assert.deepEqual([texts(), await undeliveredReason()], [['small'], undefined]);
    assert.match(log.lines.join('\n'), /dropped, because .* refuses it .* 413\. Its text: large/);
  });

  it('wait as long as Retry-After says, also in the next process and in a test', async () => {
    [respond, retryAfter] = [() => 429, '3600'];
    await (await start(to('/chat'))).send('one');
    const next = await start(to('/chat'));
    await next.send('two');
    const [report] = await next.test();
    assert.equal(requests.length, 1);
    assert.match(report?.error?.message ?? '', /asked to wait until/);
  });

  it('are limited to the newest hundred, and the recipient is told', async () => {
    const sent = Array.from({ length: 103 }, (_, at) => `n${at}`);
    await (await start(to('/wrong'))).send(...sent);
    await (await start(to('/chat'))).resend();
    const notice = 'Dropped 3 earlier notifications, because more than 100 were waiting. n3';
    assert.deepEqual(texts(), [notice, ...sent.slice(4)]);
  });

  it('are sent once by overlapping processes', async () => {
    await (await start(to('/wrong'))).send('one', 'two');
    const agents = [await start(to('/chat')), await start(to('/chat'))];
    await Promise.all(agents.map((agent) => agent.resend()));
    assert.deepEqual(texts(), ['one', 'two']);
  });

  it('are sent, and kept in memory, if the state folder can’t be written', async () => {
    await writeFile(state(), '');
    respond = () => 503;
    const agent = await start(to('/chat'));
    await agent.send('one');
    respond = () => 200;
    await agent.send('two');
    assert.deepEqual(texts(), ['one', 'two']);
    assert.match(log.lines.join('\n'), /Notifications can't be kept in/);
  });

  it('are kept while the backup folder is not mounted, and write nothing there', async () => {
    await openBackupFolder(backupFolderOptions(backupFolder(), log, { state: state() })).begin();
    await rename(backupFolder(), join(folder, 'away'));
    await mkdir(backupFolder());
    await (await start(to('/wrong'))).send('one');
    assert.deepEqual(await readdir(backupFolder()), []);
    await (await start(to('/chat'))).resend();
    assert.deepEqual(texts(), ['one']);
  });

  it('of a sender that is gone leave the verdict when another runs the schedules', async () => {
    const entry = (sender: string, at: string) => ({
      sender,
      user: 'u',
      host: 'h',
      count: 1,
      fields: [],
      since: at,
      at,
    });
    const cluster = join(backupFolder(), 'prod');
    await writeUndelivered(cluster, [
      entry('gone', '2020-01-01T00:00:00.000Z'),
      entry('alive', new Date().toISOString()),
    ]);
    const agent = await start(to('/chat'));
    await agent.test();
    assert.equal((await readUndelivered(cluster)).length, 2);
    await agent.resend();
    assert.deepEqual(
      (await readUndelivered(cluster)).map(({ sender }) => sender),
      ['alive'],
    );
  });

  it('go only to the hooks of their event, and once to each address', async () => {
    const hook = (path: string, on: string) => ({ webhook: origin + path, on: [on] });
    const notices = [
      hook('/other', 'damaged'),
      hook('/chat', 'missed'),
      hook('/chat', 'failed'),
      ...to('/chat').notices,
    ];
    await (await start({ notices })).send('one');
    assert.deepEqual(
      requests.map(({ path }) => path),
      ['/chat'],
    );
  });

  it('go once to an address that two secrets contain', async () => {
    secrets = { first: `${origin}/chat`, second: `${origin}/chat` };
    const notices = Object.keys(secrets).map((secret) => ({ webhook: { secret } }));
    await (await start({ notices })).send('a', 'b');
    assert.deepEqual(texts(), ['a', 'b']);
  });

  it('go once to a corrected address, which is also a new recipient', async () => {
    for (const path of ['/wrong', '/chat']) {
      const { hooks, cluster, resend } = await start(to(path));
      const routing = { problem: 'backup', except: [], isForNewRecipients: path === '/chat' };
      await resend();
      await hooks.notice(cluster, event({ routing }));
    }
    assert.equal(arrived().length, 1);
  });

  it('of a solved problem go only to the hooks of that problem, or of no problem', async () => {
    const ons = [
      ['failed', 'recovered'],
      ['copyFailed', 'recovered'],
      ['recovered'],
      ['copyFailed'],
    ];
    const notices = ons.map((on, at) => ({ webhook: `${origin}/${at}`, on }));
    const { hooks, cluster } = await start({ notices });
    await hooks.notice(cluster, event({ kind: 'recovered', solves: ['copyFailed'] }));
    assert.deepEqual(requests.map(({ path }) => path).sort(), ['/1', '/2']);
    assert.match(requests[0]?.body ?? '', /"solves":\["copyFailed"\]/);
  });

  it('are tested once for all clusters, after the waiting ones, without other hooks and without keeping the test', async () => {
    const pings = to('/ping').notices;
    const policy = { ...to('/chat', '/wrong'), before: pings, after: pings };
    respond = () => 503;
    const agent = await start(policy, ['prod', 'test']);
    await agent.send('one');
    respond = (path) => (path === '/wrong' ? 404 : 200);
    const reports = await agent.test();
    assert.deepEqual(
      reports.map((one) => [
        one.clusters.join(),
        one.arrived,
        one.delivered,
        one.waiting,
        one.error?.code,
      ]),
      [
        ['prod,test', true, 1, 0, undefined],
        ['prod,test', false, 0, 1, 'agent.webhookFailed'],
      ],
    );
    assert.deepEqual(
      arrived().map((one) => one.event),
      ['failed', 'test'],
    );
    assert.ok(requests.every(({ path }) => path !== '/ping'));
  });

  describe('as docs/notifications.md prints them', () => {
    async function startExample(heading: string) {
      const page = await readFile(join(repositoryRoot, 'docs', 'notifications.md'), 'utf8');
      const [, example = ''] =
        /```jsonc\n(.*?)```/s.exec(page.slice(page.indexOf(`## ${heading}`))) ?? [];
      await start(example);
      assert.deepEqual(log.lines, [], 'no warning about the configuration');
      return start(example.replace(/https:\/\/[^/"]+/g, origin));
    }
    const next = 'Free some space.';
    const hostile = event({
      schedule: '1d',
      text: `<!channel> @all \`\`\` <https://x.test|Größe> ${'€'.repeat(5000)}`,
      error: { code: 'vault.diskFull', message: '', next },
      verdict: { state: 'notRestorable', reasons: [] },
    });

    it('reach Slack as plain text that fits, with the next step', async () => {
      secrets = { slack: `${origin}/T0` };
      const { hooks, cluster } = await startExample('Post to Slack');
      await hooks.notice(cluster, hostile);
      const { text } = JSON.parse(requests[0]?.body ?? '') as { text: string };
      assert.match(text, /^`prod`: backup failed\n```\n[^`<>@]+\n```$/);
      assert.ok(text.includes(`…\nVerdict: Not restorable.\nNext: ${next}\nTime: ${hostile.at}`));
      assert.ok(text.length < 2000);
    });

    it('reach ntfy with a title, a priority and the token', async () => {
      secrets = { ntfy: 'tk_1' };
      const { hooks, cluster } = await startExample('Notify a phone');
      await hooks.notice(cluster, hostile);
      const { headers, body } = requests[0] ?? assert.fail('no request');
      assert.deepEqual(
        ['title', 'priority', 'tags', 'authorization'].map((name) => headers[name]),
        ['prod: backup failed', 'urgent', 'rotating_light,failed', 'Bearer tk_1'],
      );
      assert.ok(body.includes('Größe') && body.includes(next) && Buffer.byteLength(body) < 4096);
    });

    it('do not call a problem of the agent a failed backup', async () => {
      secrets = { ntfy: 'tk_1' };
      const { hooks, cluster } = await startExample('Notify a phone');
      await hooks.notice(cluster, event());
      assert.equal(requests[0]?.headers['title'], 'prod: the agent has a problem');
    });

    it('call Healthchecks', async () => {
      const { hooks, cluster } = await startExample('Notice a dead machine');
      await hooks.heartbeat(cluster, event({ kind: 'done' }), [], signal);
      assert.equal(requests[0]?.path, '/YOUR-UUID');
    });

    it('call a hook after a backup only for the results in "on"', async () => {
      const after = [
        { webhook: origin, on: ['done'] },
        { webhook: `${origin}/fail`, on: ['failed', 'incomplete'] },
      ];
      const { hooks, cluster } = await start(`"policy": ${JSON.stringify({ after })}`);
      for (const kind of ['done', 'incomplete', 'failed'] as const)
        await hooks.after(cluster, event({ kind }), signal, () => assert.fail('a hook failed'));
      assert.deepEqual(
        requests.map(({ path }) => path.endsWith('/fail')),
        [false, true, true],
      );
    });
  });

  it('warn of a dead man’s switch that a failure would feed', async () => {
    const ping = (path: string) => ({ webhook: `https://hc-ping.com/${path}` });
    await start({ after: [ping('id/fail'), ping('id')] });
    assert.equal(log.lines.length, 1);
    assert.match(log.lines.join(), /"policy\.after\.1".* Add "on": \["done"\]/);
  });
});
