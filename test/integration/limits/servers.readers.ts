import { readFile } from 'node:fs/promises';
import { createServer } from 'node:tls';
import * as z from 'zod';
import { callWebhook } from '../../../src/runtime/hooks/webhook';
import { makeEngineCertificates } from '../../programs/docker/certificates';
import { loadHttpSettings, resolveTarget } from '../../../src/systems/consul/api/connection';
import { findConsul } from '../../../src/systems/consul/find';
import { ConsulClient } from '../../../src/systems/consul/api/client';
import { isServerReady } from '../../../src/systems/consul/rehearsal';
import { pingController, pingResultText } from '../../../src/systems/ucp/health/ping';
import { LOG_TIMEOUTS, streamActivityOutput } from '../../../src/systems/upsun/api/activityOutput';
import { listSetupOptions } from '../../../src/systems/upsun/setupOptions';
import {
  MIB,
  collectGarbage,
  drain,
  json,
  jsonLines,
  listen,
  mockServer,
  mockUpsun,
  objects,
  refusal,
  request,
  send,
  sendWithLength,
  signal,
  timeoutsOf,
  tooMuch,
} from './mockServers';
import { faulty, type Reader, type Trial } from './reader';

async function consulAt(address: string, trial: Trial, short: 'headers' | 'idle') {
  const target = resolveTarget(
    { name: 'mock', system: 'consul', connection: { address }, secrets: {} },
    {},
  );
  return new ConsulClient(target, {
    ...(await loadHttpSettings(target, {})),
    timeouts: timeoutsOf(trial, short),
  });
}

const list = z.array(z.looseObject({ id: z.string() }));

export const readers: Reader[] = [
  {
    name: 'JSON of DC/OS, Upsun and UCP',
    usual: '10,000 objects',
    expected: {
      truncated: /^http.cut/,
      slow: /^http.timeout/,
      duplicated: /^upsun.notApi/,
      ...tooMuch(/^http.tooLarge.* 65536 KiB/),
    },
    async prepare(trial) {
      const valid = json(objects(trial, 10_000));
      const upsun = await mockUpsun(
        (_, to) => sendWithLength(to, faulty(valid, trial, 64 * MIB), trial),
        timeoutsOf(trial, 'headers'),
      );
      const api = await upsun.api();
      return async () =>
        `${(await api.get('/list', list, request.purpose, signal)).length} objects`;
    },
  },
  {
    name: 'JSON of Consul',
    usual: '10,000 objects',
    expected: {
      truncated: /^consul.notConsul/,
      slow: /^http.timeout/,
      duplicated: /^consul.notConsul/,
      ...tooMuch(/^http.tooLarge.* 65536 KiB/),
    },
    async prepare(trial) {
      const valid = json(objects(trial, 10_000));
      const address = await mockServer((_, to) => send(to, faulty(valid, trial, 64 * MIB)));
      const consul = await consulAt(address, trial, 'headers');
      return async () => `${(await consul.json('/v1/acl/tokens', list, request)).length} objects`;
    },
  },
  {
    name: 'error message of Consul or a platform',
    usual: '1,000 characters',
    expected: {
      truncated: /^consul.serverError: .{1,500}$/,
      slow: /^http.timeout/,
      duplicated: /^consul.serverError: .{1,500}$/,
      ...tooMuch(/^http.tooLarge.* 64 KiB/),
    },
    async prepare(trial) {
      const valid = Buffer.alloc(1000 * trial.scale, 'rpc error: ');
      const address = await mockServer((_, to) =>
        send(to.writeHead(500), faulty(valid, trial, 64 << 10)),
      );
      const consul = await consulAt(address, trial, 'headers');
      return () => refusal(consul.getText('/v1/kv/key', request), trial);
    },
  },
  {
    name: 'counted list of Consul',
    usual: '100,000 keys',
    expected: {
      truncated: /^consul.notConsul/,
      slow: /^http.stalled/,
      duplicated: /^consul.notConsul/,
      ...tooMuch(/^http.tooLarge.* 8388608 KiB/),
    },
    async prepare(trial) {
      const valid = json(objects(trial, 100_000).map(({ name }) => name));
      const filler = trial.fault === 'slow' ? ' ' : `,"${'k'.repeat(4000)}"`;
      const address = await mockServer((_, to) =>
        send(to, faulty(valid, trial, 8192 * MIB, filler)),
      );
      const consul = await consulAt(address, trial, 'idle');
      return async () => `${(await consul.count('/v1/kv/', request)).count} keys`;
    },
  },
  {
    name: 'download of a snapshot',
    usual: '8 MiB',
    // The format's checker refuses what follows the end of a snapshot.
    expected: {
      truncated: /^http.cut/,
      endless: /^read: still streaming/,
      slow: /^http.stalled/,
      duplicated: /^read: 16 MiB/,
      oversized: /^http.cut/,
    },
    async prepare(trial) {
      const valid = Buffer.alloc(8 * MIB * trial.scale);
      const address = await mockServer((_, to) =>
        sendWithLength(to, faulty(valid, trial, 64 * MIB), trial),
      );
      const consul = await consulAt(address, trial, 'idle');
      return async () => drain((await consul.stream('/v1/snapshot', request)).body);
    },
  },
  {
    name: 'search for a Consul',
    usual: '15 characters',
    expected: {
      truncated: /^read: 0/,
      slow: /^read: 0/,
      duplicated: /^read: 0/,
      ...tooMuch(/^read: 0/),
    },
    async prepare(trial) {
      const valid = json(['a'.repeat(10 * trial.scale)]);
      const address = await mockServer((_, to) => send(to, faulty(valid, trial, 64 * 1024)));
      return async () => `${(await findConsul({ CONSUL_HTTP_ADDR: address })).length} found`;
    },
  },
  {
    name: 'readiness of the Consul of a rehearsal',
    usual: '500 settings',
    timeFactor: 10,
    expected: {
      truncated: /^read: false/,
      slow: /^read: false/,
      duplicated: /^read: true/,
      ...tooMuch(/^read: false/),
    },
    async prepare(trial) {
      const valid = json({ DebugConfig: objects(trial, 500), NodeName: 'rehearsal' });
      const address = await mockServer(({ url }, to) => {
        if (url === '/v1/status/leader') to.end(json('127.0.0.1:8300'));
        else send(to, faulty(valid, trial, 64 * MIB));
      });
      return async () => String(await isServerReady({ address }, 'rehearsal', signal));
    },
  },
  {
    name: 'pages of an Upsun list',
    usual: '10 pages',
    timeFactor: 500,
    expected: {
      truncated: /^upsun.notApi.*not JSON/,
      endless: /^upsun.notApi.*too many pages/,
      slow: /^http.timeout.*5 minutes/,
      duplicated: /^read: 100 options/,
      oversized: /^http.tooLarge.*64 MiB/,
    },
    async prepare(trial) {
      const { fault, draw, scale } = trial;
      const last = fault === undefined || fault === 'duplicated' ? 10 * scale : Infinity;
      const label = 'a'.repeat(fault === 'oversized' ? draw.between(10_000, 20_000) : 10);
      const cut = fault === 'truncated' ? draw.between(1, 10) : undefined;
      let page = 0;
      const upsun = await mockUpsun((_, to) => {
        const first = fault === 'duplicated' ? 0 : page * 100;
        const items = draw.times(100, 100, (at) => ({ id: String(first + at), label }));
        const _links = ++page < last ? { next: { href: `/organizations?page=${page}` } } : {};
        const valid = json({ items, _links });
        if (fault === 'slow') setTimeout(() => to.end(valid), 20_000);
        else send(to, page === cut ? faulty(valid, trial, 0) : [valid]);
      });
      return async () =>
        `${(await listSetupOptions(upsun, 'organization', request)).length} options`;
    },
  },
  {
    name: 'log of an Upsun activity',
    usual: '5,000 lines',
    timeFactor: 100,
    expected: {
      truncated: /^read: 5000 lines/,
      slow: /^read: \d+ lines/,
      duplicated: /^read: 5000 lines/,
      ...tooMuch(/^read: 5001 lines.*too long/),
    },
    async prepare(trial) {
      const lines = objects(trial, 5000).map(({ id }) => ({
        _id: id,
        data: { message: `Step ${id}` },
      }));
      const valid = Buffer.concat([jsonLines(lines), Buffer.from('\n')]);
      // A log without a seal is requested again.
      const bodies = [faulty(valid, trial, 64 * MIB)];
      const upsun = await mockUpsun((_, to) =>
        send(to, bodies.pop() ?? [valid, jsonLines([{ seal: true }])]),
      );
      const api = await upsun.api();
      return async () => {
        const shown: string[] = [];
        const activityEnd = AbortSignal.timeout(60_000);
        const options = { signal: activityEnd, idle: 60, timeouts: { ...LOG_TIMEOUTS, pause: 1 } };
        await streamActivityOutput(api, '/log', (line) => shown.push(line), options);
        if (activityEnd.aborted && trial.fault !== 'slow') return 'no end';
        return `${shown.length} lines, the last: ${shown.at(-1) ?? ''}`;
      };
    },
  },
  {
    name: 'ping of a UCP controller',
    usual: '1,000 bytes of headers',
    timeFactor: 20,
    expected: {
      truncated: /^read: does not respond/,
      slow: /no response in 10 s/,
      duplicated: /^read: healthy/,
      ...tooMuch(/^read: does not respond.*overflow/),
    },
    async prepare(trial) {
      const { caFile, server } = await makeEngineCertificates(
        trial.folder,
        ['IP:127.0.0.1'],
        () => undefined,
      );
      const ca = await readFile(caFile, 'utf8');
      const tls = { cert: await readFile(server.certFile), key: await readFile(server.keyFile) };
      const isComplete = trial.fault === undefined || trial.fault === 'duplicated';
      const valid = Buffer.from(
        `HTTP/1.1 200 OK\r\nServer: ${'a'.repeat(1000 * trial.scale)}${isComplete ? '\r\n\r\n' : ''}`,
      );
      const port = await listen(
        createServer(tls, (socket) => send(socket.resume(), faulty(valid, trial, 16 << 10, 'a'))),
      );
      collectGarbage(trial);
      return async () =>
        pingResultText(await pingController({ address: '127.0.0.1', port }, [ca], signal));
    },
  },
  {
    name: 'response of a webhook',
    usual: '100 objects',
    timeFactor: 100,
    expected: {
      truncated: /^agent.webhookFailed.*early/,
      slow: /^agent.hookTimeout/,
      duplicated: /^read: delivered/,
      ...tooMuch(/^agent.webhookFailed.* 65536 KiB/),
    },
    async prepare(trial) {
      const valid = json(objects(trial, 100));
      const address = await mockServer((_, to) =>
        sendWithLength(to, faulty(valid, trial, 64 * MIB), trial),
      );
      const event = {
        kind: 'done',
        cluster: 'mock',
        at: '2026-01-01T00:00:00Z',
        text: 'Done.',
      } as const;
      return () =>
        callWebhook(address, event, { timeoutMs: 60_000, env: {} }, signal).then(() => 'delivered');
    },
  },
];
