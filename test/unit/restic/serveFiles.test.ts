import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { checksumOf } from '../../../src/backupFolder/copies/data/fileLists';
import { copyErrors } from '../../../src/backupFolder/copies/errors';
import { serveLocally } from '../../../src/restic/read/remote/serveFiles';
import { VerifiedFiles } from '../../../src/restic/read/remote/verifiedFiles';

const ID = checksumOf('content');
const PACK = `data/${ID.slice(0, 2)}/${ID}`;

describe('a copy that is served to restic', () => {
  let stored: Record<string, string | Error>;
  let reads: number;
  let failures: Error[];
  let server: Awaited<ReturnType<typeof serveLocally>>;

  async function send(path: string, method = 'GET', headers: Record<string, string> = {}) {
    const { RESTIC_REPOSITORY, RESTIC_REST_PASSWORD } = server.env;
    const authorization = `Basic ${btoa(`restic:${RESTIC_REST_PASSWORD}`)}`;
    const url = RESTIC_REPOSITORY.replace('rest:', '') + path;
    const response = await fetch(url, { method, headers: { authorization, ...headers } });
    return `${response.status} ${await response.text()}`.trim();
  }

  beforeEach(async () => {
    stored = { current: 'garbage', older: 'content' };
    reads = 0;
    failures = [];
    const read = (_name: string, _signal: AbortSignal, _bytes?: number, version = 'current') => {
      reads++;
      const content = stored[version] ?? '';
      return typeof content === 'string'
        ? Promise.resolve(Readable.from([Buffer.from(content)]))
        : Promise.reject(content);
    };
    const listed = [PACK, `passwords/${ID}`].map(
      (name) => [name, { name, bytes: 7, sha256: ID, versions: [undefined, 'older'] }] as const,
    );
    const { signal } = new AbortController();
    const store = { read, close: () => undefined };
    const files = new VerifiedFiles(store, new Map(listed), 's3://copies', signal);
    server = await serveLocally(files, (error) => failures.push(error));
  });
  afterEach(() => server.close());

  it('has the version with the right checksum, and downloads it once for all its parts', async () => {
    assert.equal(await send('data/'), `200 [{"name":"${ID}","size":7}]`);
    assert.equal(await send(`data/${ID}`, 'GET', { range: 'bytes=1-3' }), '206 ont');
    assert.equal(await send(`data/${ID}`, 'GET', { range: 'bytes=4-' }), '206 ent');
    assert.equal(await send(`data/${ID}`), '200 content');
    assert.equal(reads, 2);
  });

  it("needs the password, shows only restic's files, and changes nothing", async () => {
    assert.equal(await send(`data/${ID}`, 'GET', { authorization: '' }), '401');
    for (const path of [`passwords/${ID}`, 'passwords/', `index/${ID}`])
      assert.equal(await send(path), '404');
    for (const method of ['POST', 'DELETE']) assert.equal(await send(`data/${ID}`, method), '403');
    assert.equal(reads, 0);
  });

  it('names a file of which no version is intact', async () => {
    stored['older'] = 'cont';
    assert.equal(await send(`data/${ID}`), '500');
    assert.match(failures[0]?.message ?? '', new RegExp(`${PACK} .* is missing or damaged`));
  });

  it('reports the error of the location, which is no damage', async () => {
    stored['older'] = copyErrors.denied({ message: 'The key may not read versions.' });
    assert.equal(await send(`data/${ID}`), '500');
    assert.deepEqual(failures, [stored['older']]);
  });
});
