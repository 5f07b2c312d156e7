import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir } from 'node:fs/promises';
import { createServer, type Http2ServerResponse } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import type { WholeAdapter } from '../../../src/core/ports';
import { etcd as definition } from '../../../src/systems/etcd/definition';
import { EtcdChecker } from '../../../src/systems/etcd/snapshot/checker';
import { encodeMessage } from '../../../src/systems/etcd/database/protobuf';
import { adapterContract, type AdapterSubject } from '../../contract/adapter';
import { type RunningEtcd, startEtcd } from '../../programs/etcd/server';
import { freePort } from '../../programs/ports';
import { storedEtcdSnapshot } from '../../support/snapshots/etcd';
import { EtcdSite } from './etcdSite';

function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** The reply to a ping shows that the part has arrived. */
function sendPart(to: Http2ServerResponse, bytes: Buffer, then: () => void): void {
  to.write(framed(encodeMessage({ 3: bytes.subarray(0, 8192) })), () =>
    to.stream.session?.ping(then),
  );
}

function send(
  response: Http2ServerResponse,
  fields: Parameters<typeof encodeMessage>[0],
  status = '0',
): void {
  if (status !== '') response.addTrailers({ 'grpc-status': status, 'grpc-message': 'stopped' });
  response.end(framed(encodeMessage(fields)));
}

describe('A backup of a mock of etcd stores nothing', () => {
  const sockets: Socket[] = [];
  const faults: Record<
    string,
    [string, (response: Http2ServerResponse, bytes: Buffer, stop: AbortController) => unknown]
  > = {
    'lacks its hash': [
      'snapshot.truncated',
      (to, bytes) => send(to, { 3: bytes.subarray(0, -32) }),
    ],
    'has a changed byte': [
      'snapshot.badChecksum',
      (to, bytes) => send(to, { 3: bytes.fill(1, 100, 101) }),
    ],
    'ends with an error': ['etcd.serverError', (to, bytes) => send(to, { 3: bytes }, '14')],
    'ends without a status': ['http.cut', (to, bytes) => send(to, { 3: bytes }, '')],
    'announces a huge message': ['http.tooLarge', (to) => to.write(Buffer.of(0, 255, 0, 0, 0))],
    'loses its member at the start': ['http.cut', () => sockets.at(-1)?.destroy()],
    'loses its member halfway': [
      'http.cut',
      (to, bytes) => sendPart(to, bytes, () => sockets.at(-1)?.resetAndDestroy()),
    ],
    'is cancelled at the start': ['core.cancelled', (_to, _bytes, stop) => stop.abort()],
    'is cancelled halfway': [
      'core.cancelled',
      (to, bytes, stop) => sendPart(to, bytes, () => stop.abort()),
    ],
    stalls: ['http.stalled', (to) => to.write(Buffer.of(0))],
  };
  for (const [fault, [code, respond]] of Object.entries(faults)) {
    it(`if the snapshot ${fault}`, async () => {
      const bytes = await storedEtcdSnapshot();
      const stop = new AbortController();
      const mock = createServer(({ url }, response) => {
        response.setHeader('content-type', 'application/grpc');
        if (url.endsWith('/Snapshot')) respond(response, bytes, stop);
        else send(response, { 4: 1 });
      });
      mock.on('connection', (socket: Socket) => sockets.push(socket));
      await once(mock.listen(0, '127.0.0.1'), 'listening');
      const site = await EtcdSite.make({
        address: `http://127.0.0.1:${(mock.address() as AddressInfo).port}`,
        ...(code === 'http.stalled' && { timeouts: { idle: 2 } }),
      });
      try {
        await assert.rejects(site.backUp({}, { signal: stop.signal }), { code });
        assert.doesNotMatch((await readdir(site.folder, { recursive: true })).join(), /\.db/);
      } finally {
        mock.close();
        await site.remove();
      }
    });
  }
});

describe('A mock of etcd 3.6 with a password and no leader', () => {
  it('gets the advice for a login without a leader', async () => {
    const mock = createServer(({ url }, response) => {
      const [status, message] = url.endsWith('/Authenticate')
        ? [14, 'request timed out']
        : [3, 'user name is empty'];
      response
        .writeHead(200, {
          'content-type': 'application/grpc',
          'grpc-status': status,
          'grpc-message': `etcdserver: ${message}`,
        })
        .end();
    });
    await once(mock.listen(0, '127.0.0.1'), 'listening');
    const ports = [await freePort(), (mock.address() as AddressInfo).port];
    const address = ports.map((port) => `http://127.0.0.1:${port}`);
    const site = await EtcdSite.make(
      { address, user: 'root', password: { env: 'ROOT' } },
      { ROOT: 'hush' },
    );
    try {
      const expected = { code: 'etcd.noLeader', next: /copy member\/snap\/db/ };
      await assert.rejects(site.backUp({ mode: 'stale' }), expected);
      await assert.rejects(site.status(), expected);
    } finally {
      mock.close();
      await site.remove();
    }
  });
});

describe('etcd: the adapter contract', () => {
  let etcd: RunningEtcd;
  let subject: AdapterSubject;
  before(async () => {
    etcd = await startEtcd();
    const create = await definition.load();
    const at = (address: unknown) => () =>
      create(
        { name: 'prod', system: 'etcd', connection: { address }, secrets: {} },
        {},
        { state: etcd.folder },
      ) as WholeAdapter;
    const check = async (bytes: Buffer) => {
      const checker = new EtcdChecker();
      await checker.push(bytes);
      return checker.finish();
    };
    subject = {
      adapter: at(etcd.addresses),
      unreachable: at(`http://127.0.0.1:${await freePort()}`),
      secrets: [],
      check,
    };
  });
  after(() => etcd.stop());

  adapterContract(definition, () => subject, { hasCounts: false });
});
