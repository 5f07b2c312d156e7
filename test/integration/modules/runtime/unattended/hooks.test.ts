import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createHooks } from '../../../../../src/runtime/unattended/hooks';
import { callWebhook, requestPath } from '../../../../../src/runtime/hooks/webhook';
import type { AgentCluster, AgentEvent } from '../../../../../src/core/agent/ports';
import type { ClusterConfig } from '../../../../../src/core/config/parse';
import type { PolicyConfig } from '../../../../../src/core/config/policy';
import { isClusterBackupError, toErrorInfo } from '../../../../../src/core/errors';
import { VERSION } from '../../../../../src/core/version';
import { event, memoryLog } from '../../../../unit/runtime/unattended/fixtures';
import { startProxy } from '../../../../support/httpProxy';
import { webhookContent } from '../../../../../src/runtime/hooks/webhookFormats';

const never = new AbortController().signal;

describe('hooks and notifications', function () {
  this.timeout(60_000);
  let server: Server;
  let origin: string;
  let answer: RequestListener;
  let bodies: Record<string, unknown>[];
  let folder: string;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'hooks-'));
    bodies = [];
    answer = (_request, response) => response.end();
    server = createServer((request, response) => {
      let text = '';
      request.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
      request.on('end', () => {
        if (request.method === 'POST') bodies.push(JSON.parse(text) as Record<string, unknown>);
        answer(request, response);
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

  describe('a webhook', () => {
    const call = (path: string, options: { timeout?: number; signal?: AbortSignal } = {}) =>
      callWebhook(
        `${origin}${path}`,
        event(),
        { timeoutMs: options.timeout ?? 20_000, env: {} },
        options.signal ?? never,
      );
    const failing = async (promise: Promise<void>) => {
      const error = toErrorInfo(
        await promise.then(
          () => undefined,
          (thrown: unknown) => thrown,
        ),
      );
      // No part of the error may show more of the URL than its origin.
      assert.doesNotMatch(`${error.message} ${error.next} ${error.detail ?? ''}`, /T0|geheim/);
      return error;
    };

    it('receives the event as JSON, and succeeds with any 2xx status', async () => {
      let type: string | undefined;
      let path: string | undefined;
      answer = (request, response) => {
        type = request.headers['content-type'];
        path = request.url;
        response.writeHead(202).end('taken');
      };
      const error = { code: 'http.unreachable', message: 'Gone.', next: 'Look.' };
      const told = event({ schedule: '1d', backupId: 'B', error });
      await callWebhook(`${origin}/T0?x=1&y`, told, { timeoutMs: 20_000, env: {} }, never);
      assert.equal(type, 'application/json');
      assert.equal(path, '/T0?x=1&y');
      const { kind, ...rest } = told;
      assert.deepEqual(bodies, [{ event: kind, ...rest, next: 'Look.', version: VERSION }]);
    });

    it('fails if its reply says so, with the reason but without the address', async () => {
      for (const [flag, field] of [
        ['ok', 'msg'],
        ['success', 'error'],
      ] as const) {
        answer = ({ url }, response) =>
          response.end(JSON.stringify({ [flag]: false, [field]: `Not active: ${url} geheim` }));
        const { code, message } = await failing(call('/T0/geheim'));
        assert.equal(code, 'agent.webhookFailed');
        assert.match(message, /Not active/);
      }
    });

    it('of Discord gets the format of Slack at the path for that', () => {
      for (const end of ['', '/', '/slack']) {
        const url = new URL(`https://discord.com/api/webhooks/1/a${end}?thread_id=2`);
        assert.equal(requestPath(url, 'slack'), '/api/webhooks/1/a/slack?thread_id=2');
      }
    });

    it('adds a card for a workflow of Teams, and for no other host', () => {
      const sent = { ...event(), text: 'It failed: [a](https://b)' };
      for (const format of [undefined, 'slack'] as const) {
        const bodyFor = (host: string) =>
          JSON.parse(webhookContent(sent, format, host).body) as Record<string, unknown>;
        const usual = bodyFor('logic.azure.com.example.com');
        assert.equal(usual['attachments'], undefined);
        for (const host of [
          'prod-1.westus.logic.azure.com',
          'a.b.environment.api.powerplatform.com',
        ]) {
          const { type, attachments, ...others } = bodyFor(host);
          assert.deepEqual([type, others], ['message', usual]);
          assert.match(
            JSON.stringify(attachments),
            /^\[\{"contentType":"application\/vnd\.microsoft\.card\.adaptive".*"type":"AdaptiveCard".*"TextRun","text":"It failed: \[a\]/,
          );
        }
      }
    });

    it('sends the user and password in its address as basic authentication', async () => {
      let given: string | undefined;
      answer = (request, response) => {
        given = request.headers.authorization;
        response.end();
      };
      const address = origin.replace('://', '://me:p%40ss@');
      await callWebhook(address, event(), { timeoutMs: 20_000, env: {} }, never);
      assert.equal(given, `Basic ${Buffer.from('me:p@ss').toString('base64')}`);
    });

    it('fails with any other status, without repeating the response body', async () => {
      answer = (_request, response) => response.writeHead(500).end('geheim');
      const error = await failing(call('/T0'));
      assert.equal(error.code, 'agent.webhookFailed');
      assert.match(error.message, new RegExp(`webhook at ${origin} .*status 500`));
      assert.match(error.next, /^The service has a problem/);
    });

    it('advises to check the address too if the message is refused', async () => {
      answer = (_request, response) => response.writeHead(400).end();
      assert.match((await failing(call('/'))).next, /address is complete/);
    });

    it('does not follow a redirect', async () => {
      answer = (request, response) => {
        if (request.url === '/elsewhere') response.end();
        else response.writeHead(307, { location: '/elsewhere?geheim' }).end();
      };
      const error = await failing(call('/T0'));
      assert.equal(error.code, 'agent.webhookFailed');
      assert.match(error.message, /redirects/);
      assert.equal(bodies.length, 1);
    });

    it('times out without a response or with an endless one, and can be cancelled', async () => {
      answer = () => undefined;
      assert.equal((await failing(call('/T0', { timeout: 300 }))).code, 'agent.hookTimeout');
      answer = (_request, response) => {
        response.write('a');
        const more = setInterval(() => response.write('a'), 50);
        response.on('close', () => clearInterval(more));
      };
      assert.equal((await failing(call('/T0', { timeout: 500 }))).code, 'agent.hookTimeout');
      const controller = new AbortController();
      const waiting = failing(call('/T0', { signal: controller.signal }));
      setTimeout(() => controller.abort(), 100);
      assert.equal((await waiting).code, 'core.cancelled');
    });

    it('is called through the proxy of the environment, which its errors name', async () => {
      const proxy = await startProxy();
      const address = `${origin.replace('127.0.0.1', 'hook.test')}/T0`;
      const options = { timeoutMs: 20_000, env: { http_proxy: `me:geheim@${proxy.host}` } };
      try {
        await callWebhook(address, event(), options, never);
        assert.deepEqual([proxy.requests, bodies.length], [[`POST ${address}`], 1]);
        for (const status of [407, 502]) {
          proxy.refusal = status;
          const error = await failing(callWebhook(address, event(), options, never));
          assert.equal(error.code, 'agent.webhookFailed');
          assert.ok(error.message.includes(`proxy http://${proxy.host}`), error.message);
          assert.match(error.next, /add hook\.test to NO_PROXY/);
        }
      } finally {
        await proxy.close();
      }
    });

    it('fails if nothing listens or the address is invalid', async () => {
      const error = await failing(
        callWebhook('http://127.0.0.1:1/T0', event(), { timeoutMs: 5_000, env: {} }, never),
      );
      assert.match(error.message, /not connect .*webhook at http:\/\/127\.0\.0\.1:1: /);
      for (const wrong of ['geheim', 'file:///T0', 'ftp://geheim/T0']) {
        const refused = await failing(
          callWebhook(wrong, event(), { timeoutMs: 5_000, env: {} }, never),
        );
        assert.equal(refused.code, 'agent.webhookFailed', wrong);
      }
    });
  });

  const hooks = (
    policy: PolicyConfig,
    options: {
      env?: Record<string, string>;
      signal?: AbortSignal;
      grace?: number;
    } = {},
  ) => {
    const log = memoryLog();
    const env: Record<string, string | undefined> = { PATH: process.env.PATH, ...options.env };
    const tells = createHooks({
      configuration: {
        find: () =>
          ({
            name: 'prod',
            backupFolder: folder,
            file: join(folder, 'cluster-backup.jsonc'),
          }) as ClusterConfig,
        secretVariables: () => new Set(['TOKEN', 'CHAT']),
      },
      lookup: ({ reference }) =>
        Promise.resolve('env' in reference ? env[reference.env] : undefined),
      env,
      log,
      signal: options.signal ?? never,
      state: join(folder, 'state'),
      pauseMs: 1,
      graceMs: options.grace ?? 200,
    });
    const cluster: AgentCluster = { key: 'k', name: 'prod', policy };
    return { hooks: tells, cluster, log };
  };
  const noting = (name: string, exit = 0) => ({
    command: [
      process.execPath,
      '-e',
      `require('node:fs').appendFileSync('noted', '${name} ' + process.env.CLUSTER_BACKUP_EVENT + ' ' + process.env.TOKEN + '\\n'); process.exit(${exit})`,
    ],
  });
  const noted = async () =>
    (await readFile(join(folder, 'noted'), 'utf8').catch(() => '')).split('\n').filter(Boolean);

  it('run in order before a backup, and stop at the first failure', async () => {
    const { hooks: tells, cluster } = hooks(
      { before: [noting('one'), noting('two', 4), noting('three')] },
      { env: { TOKEN: 'geheim' } },
    );
    await assert.rejects(tells.before(cluster, event({ kind: 'before' }), never), (error) => {
      assert.ok(isClusterBackupError(error));
      assert.equal(error.code, 'agent.hookFailed');
      assert.match(error.message, /^The hook policy\.before\.1 failed, so no backup was made\. /);
      return true;
    });
    assert.deepEqual(await noted(), ['one before undefined', 'two before undefined']);
  });

  it('all run after a backup, and a failure is only reported', async () => {
    const {
      hooks: tells,
      cluster,
      log,
    } = hooks({
      after: [noting('one', 4), noting('two')],
    });
    const told: AgentEvent[] = [];
    const done = event({ kind: 'done', text: 'Made.' });
    await tells.after(cluster, done, never, (one) => told.push(one));
    assert.deepEqual(await noted(), ['one done undefined', 'two done undefined']);
    assert.match(log.lines.join('\n'), /^warn prod: after the backup: .*\[agent\.hookFailed\]$/m);
    assert.deepEqual(
      told.map(({ kind, error }) => [kind, error?.code]),
      [['hookFailed', 'agent.hookFailed']],
    );
  });

  it('run after a backup only for their events, and are never repeated', async () => {
    answer = (_request, response) => response.writeHead(503).end();
    const { hooks: tells, cluster } = hooks({
      after: [
        { webhook: `${origin}/T0`, on: ['done'] },
        { ...noting('bad'), on: ['failed', 'incomplete'] },
      ],
    });
    for (const kind of ['failed', 'incomplete', 'done'] as const)
      await tells.after(cluster, event({ kind }), never, () => undefined);
    await tells.resend(cluster);
    assert.deepEqual(
      bodies.map((body) => body['event']),
      ['done'],
    );
    assert.deepEqual(await noted(), ['bad failed undefined', 'bad incomplete undefined']);
  });

  it('give a webhook a second attempt, without logging its secret address', async () => {
    let asked = 0;
    answer = (_request, response) => response.writeHead(++asked < 2 ? 503 : 200).end();
    const {
      hooks: tells,
      cluster,
      log,
    } = hooks(
      {
        notices: [
          { webhook: { env: 'CHAT' } },
          { webhook: { secret: 'not.there' } },
          noting('told'),
        ],
      },
      { env: { CHAT: `${origin}/T0-geheim` } },
    );
    await tells.notice(cluster, event());
    assert.equal(asked, 2);
    assert.deepEqual(await noted(), ['told failed undefined']);
    const text = log.lines.join('\n');
    assert.doesNotMatch(text, /T0|geheim/);
    assert.equal(text.match(/\[config\.secretMissing\]/g)?.length, 1);
  });

  it('deliver notifications in order, and a hanging target delays no other', async () => {
    const controller = new AbortController();
    answer = (request, response) => {
      if (request.url === '/T0') response.end();
    };
    const { hooks: tells, cluster } = hooks(
      { notices: [{ webhook: `${origin}/hangs` }, { webhook: `${origin}/T0` }] },
      { signal: controller.signal, grace: 10 },
    );
    const texts = ['one', 'two', 'three'];
    const telling = texts.map((text) => tells.notice(cluster, event({ text })));
    const toAll = [...texts, texts[0]].sort();
    for (let tries = 0; bodies.length < toAll.length && tries < 3000; tries++) await delay(10);
    assert.deepEqual(bodies.map(({ text }) => text).sort(), toAll);
    const others = [...bodies];
    others.splice(
      others.findIndex(({ text }) => text === 'one'),
      1,
    );
    assert.deepEqual(
      others.map(({ text }) => text),
      texts,
    );
    controller.abort();
    await Promise.all(telling);
  });

  it('end soon when the agent stops, and keep what was not delivered', async () => {
    const controller = new AbortController();
    answer = () => undefined;
    const { hooks: tells, cluster } = hooks(
      { notices: [{ webhook: `${origin}/hangs` }] },
      { signal: controller.signal, grace: 300 },
    );
    const telling = Array.from({ length: 90 }, () => tells.notice(cluster, event()));
    controller.abort();
    const began = performance.now();
    await Promise.all(telling);
    // A separate grace period for each would take half a minute.
    assert.ok(performance.now() - began < 20_000);
    assert.match(tells.undelivered().join(), /^90 notifications of "prod"/);
  });

  it('use a new abort signal for each attempt, so that the agent does not leak memory', async () => {
    const any = AbortSignal.any.bind(AbortSignal);
    const followed: AbortSignal[] = [];
    AbortSignal.any = (signals) => {
      followed.push(...signals);
      return any(signals);
    };
    try {
      let asked = 0;
      answer = (_request, response) => response.writeHead(++asked === 2 ? 503 : 200).end();
      const { hooks: tells, cluster } = hooks({
        notices: [{ webhook: `${origin}/T0` }, noting('told')],
      });
      for (let times = 0; times < 3; times++) await tells.notice(cluster, event());
      assert.deepEqual([asked, (await noted()).length], [4, 3]);
    } finally {
      AbortSignal.any = any;
    }
    // Two signals, its own and that of its timeout, for each attempt and each record in the backup folder.
    assert.ok(followed.length >= 2 * (4 + 3));
    assert.equal(new Set(followed).size, followed.length, 'none is followed twice');
  });
});
