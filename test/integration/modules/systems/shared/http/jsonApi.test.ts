import assert from 'node:assert/strict';
import * as z from 'zod';
import { hasHttpStatus, JsonApi } from '../../../../../../src/systems/shared/http/jsonApi';
import { TokenCache } from '../../../../../../src/systems/shared/http/tokenCache';
import { errorTable } from '../../../../../../src/core/errors';
import { assertFails } from '../../../../../unit/core/mocks';
import { ApiServer } from '../../../../../unit/systems/shared/apiServer';

const forever = new AbortController().signal;
const kind = { category: 'failed', next: 'Look.' } as const;
const errors = errorTable('thing', {
  denied: kind,
  unknown: kind,
  limited: kind,
  refused: kind,
  failed: kind,
  notApi: kind,
});
const answer = z.object({ name: z.string() });
const GOOD = { body: { name: 'x' } };

describe('the client for a platform’s JSON API', () => {
  let server: ApiServer;
  let api: JsonApi;
  /** Logins so far. */
  let logins: number;

  beforeEach(async () => {
    server = await ApiServer.start();
    logins = 0;
    api = new JsonApi({
      http: {
        origin: server.origin,
        pathPrefix: '/v1',
        headers: {},
        timeouts: { connect: 5000, headers: 30_000, idle: 30_000 },
        where: 'Thing "a"',
      },
      errors,
      parseErrorMessage: (text) => /"error":"([^"]*)"/.exec(text)?.[1],
      who: '"admin"',
      login: {
        tokens: new TokenCache(() => Promise.resolve({ value: `token-${++logins}` }), 0),
        header: (token) => ({ authorization: `token=${token}` }),
      },
      secrets: ['the password'],
    });
  });
  afterEach(async () => {
    await api.close();
    await server.close();
  });

  const question = { path: '/things?a=b', purpose: 'list its things', signal: forever };
  const get = () => api.get(question, answer);
  const send = (more: object = {}) =>
    api.send({ ...question, path: '/make', method: 'POST', body: { a: 1 }, ...more }, answer);
  const tokens = () => server.seen.map(({ headers }) => headers.authorization);

  it('logs in once, and sends the token with each request', async () => {
    server.replies = [GOOD];
    assert.deepEqual(await get(), { name: 'x' });
    await get();
    assert.deepEqual(tokens(), ['token=token-1', 'token=token-1']);
    assert.deepEqual(server.lines, ['GET /v1/things?a=b', 'GET /v1/things?a=b']);
  });

  it('sends a public request without logging in', async () => {
    server.replies = [GOOD];
    await api.get({ ...question, open: true }, answer);
    assert.deepEqual(tokens(), [undefined]);
    assert.equal(logins, 0);
  });

  it('renews a token that was refused, once', async () => {
    for (const ask of [get, send]) {
      server.seen.length = 0;
      server.replies = [{ status: 401 }, GOOD];
      const before = Math.max(1, logins);
      assert.deepEqual(await ask(), { name: 'x' });
      assert.deepEqual(tokens(), [`token=token-${before}`, `token=token-${before + 1}`]);
    }
  });

  it('fails if the new token is refused as well', async () => {
    server.replies = [{ status: 401, body: '<html>who?</html>' }];
    const error = await assertFails(get(), 'thing.denied', /"admin" is not logged in/);
    assert.equal(server.seen.length, 2);
    assert.equal(logins, 2);
    assert.ok(hasHttpStatus(error, 401));
    assert.ok(!hasHttpStatus(error, 403));
  });

  it('does not log in again after a 403', async () => {
    server.replies = [{ status: 403, body: { error: 'no right' } }];
    await assertFails(
      send(),
      'thing.denied',
      /"admin" does not have permission \(status 403: .*no right/,
    );
    assert.equal(logins, 1);
    assert.equal(server.seen.length, 1);
  });

  for (const [what, later] of [
    ['seconds', () => '1'],
    ['a date', () => new Date(Date.now() + 2000).toUTCString()],
  ] as const) {
    it(`waits for Retry-After in ${what}, even for a request that changes something`, async () => {
      const times: number[] = [];
      const limited = () => {
        times.push(Date.now());
        return { status: 429, headers: { 'retry-after': later() } };
      };
      const good = () => {
        times.push(Date.now());
        return GOOD;
      };
      server.replies = [limited, good];
      assert.deepEqual(await send(), { name: 'x' });
      assert.deepEqual(server.lines, ['POST /v1/make', 'POST /v1/make']);
      const [first = 0, second = 0] = times;
      // The header's date has a resolution of one second. Without it, the retry would come after 250 ms.
      assert.ok(second - first >= 900, `${second - first} ms`);
    });
  }

  it('fails instead of waiting if Retry-After is more than half a minute', async () => {
    server.replies = [{ status: 429, headers: { 'retry-after': '3600' }, body: { error: 'slow' } }];
    await assertFails(
      send(),
      'thing.limited',
      /did not list its things .*slow.* wait 3600 seconds/,
    );
    await assertFails(get(), 'thing.limited');
    assert.equal(server.seen.length, 2);
  });

  it('can be cancelled while it waits', async () => {
    const stop = new AbortController();
    server.replies = [
      () => {
        setImmediate(() => stop.abort());
        return { status: 429, headers: { 'retry-after': '29' } };
      },
    ];
    await assertFails(send({ signal: stop.signal }), 'core.cancelled');
    assert.equal(server.seen.length, 1);
  });

  it('never repeats a failed request that changes something', async () => {
    for (const status of [500, 502, 503, 504]) {
      server.seen.length = 0;
      server.replies = [{ status, headers: { 'retry-after': '0' }, body: { error: 'broken' } }];
      await assertFails(send(), 'thing.failed', new RegExp(`status ${status}: broken`));
      assert.equal(server.seen.length, 1);
    }
  });

  it('repeats such a request for statuses that are declared safe to retry', async () => {
    server.replies = [{ status: 503, headers: { 'retry-after': '0' } }, GOOD];
    assert.deepEqual(await send({ retryStatuses: [503] }), { name: 'x' });
    assert.equal(server.seen.length, 2);
  });

  it('repeats a read request after a temporary failure', async () => {
    server.replies = [{ status: 502, headers: { 'retry-after': '0' } }, GOOD];
    assert.deepEqual(await get(), { name: 'x' });
    assert.equal(server.seen.length, 2);
    server.replies = [{ status: 500 }];
    await assertFails(get(), 'thing.failed');
    assert.equal(server.seen.length, 3);
  });

  it('never shows an HTML page or a secret in an error', async () => {
    server.replies = [{ status: 500, body: ' <!DOCTYPE html><p>secret lore</p>' }];
    const page = await assertFails(send(), 'thing.failed', /status 500: a page of HTML/);
    assert.doesNotMatch(page.message, /lore/);
    const text = 'the password and token-1,\n\n both';
    server.replies = [{ status: 400, body: { error: text } }, GOOD];
    const told = await assertFails(send(), 'thing.refused', /both/);
    assert.doesNotMatch(told.message, /the password|token-1|\n/);
    server.replies = [{ status: 400, body: { error: 'abc def is too short' } }];
    const own = await assertFails(send({ secrets: ['abc def'] }), 'thing.refused', /is too short/);
    assert.doesNotMatch(own.message, /abc def/);
    server.replies = [{ status: 418, body: 'x'.repeat(5000) }];
    const long = await assertFails(get(), 'thing.refused');
    assert.ok(long.message.length < 500);
  });

  it('refuses HTML, invalid JSON and JSON in an unknown format', async () => {
    for (const [body, words] of [
      ['<html></html>', /list its things.* page of HTML/],
      ['nonsense', /not JSON/],
      [{ title: 'x' }, /JSON in an unknown format/],
    ] as const) {
      server.replies = [{ body }];
      await assertFails(get(), 'thing.notApi', words);
      await assertFails(send(), 'thing.notApi', words);
    }
  });

  it('distinguishes a 404 from other refusals', async () => {
    server.replies = [{ status: 404 }];
    await assertFails(get(), 'thing.unknown', /not found \(status 404/);
    server.replies = [{ status: 409, body: { error: 'busy' } }];
    await assertFails(send(), 'thing.refused', /status 409: busy/);
  });

  it('sends Content-Length for a DELETE with a body and for an empty POST', async () => {
    server.replies = [{ body: '' }];
    assert.equal(await send({ method: 'DELETE', body: { id: 'é' } }), undefined);
    assert.equal(await send({ body: undefined }), undefined);
    const [full, empty] = server.seen;
    assert.ok(full !== undefined && empty !== undefined);
    assert.equal(full.method, 'DELETE');
    assert.equal(full.body, '{"id":"é"}');
    assert.equal(full.headers['content-length'], String(Buffer.byteLength('{"id":"é"}')));
    assert.equal(full.headers['content-type'], 'application/json');
    assert.equal(empty.headers['content-length'], '0');
    for (const { headers } of server.seen) assert.equal(headers['transfer-encoding'], undefined);
  });

  it('causes no listener leak warning with many concurrent requests', async () => {
    const warnings: string[] = [];
    const listen = ({ message }: Error) => void warnings.push(message);
    process.on('warning', listen);
    const { signal } = new AbortController();
    server.replies = [GOOD];
    await Promise.all(Array.from({ length: 32 }, () => api.get({ ...question, signal }, answer)));
    await new Promise((resolve) => setImmediate(resolve));
    process.off('warning', listen);
    assert.deepEqual(warnings, []);
    assert.equal(logins, 1);
  });
});
