import assert from 'node:assert/strict';
import { createCipheriv, randomBytes } from 'node:crypto';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { changeTexts, shownVersionOf } from '../../../../src/core/contents/changeTexts';
import { compareContents } from '../../../../src/core/contents/compare';
import { ObjectRecords } from '../../../../src/core/contents/objectRecords';
import { searchContents } from '../../../../src/core/search/search';
import { saveObjects } from '../../../../src/runtime/calls/saveObjects';
import { sumUpEntry } from '../../../../src/systems/etcd/database/database';
import { encodeMessage } from '../../../../src/systems/etcd/database/protobuf';
import { loadDecoder, rawOfKey } from '../../../../src/systems/etcd/snapshot/objects';
import { temporaryFolder } from '../../../programs/folders';
import { memoryTempFile } from '../../../support/snapshots/reading';
import { coreContext } from '../../core/mocks';

const PATH = 'namespace/shop/secrets/a';
const K3S_NAMES = [
  'aescbckey',
  'aescbckey-2026-03-01T02:10:00Z',
  'aescbckey-2026-03-01T02:10:00+05:30',
];

describe('A value that Kubernetes has encrypted', () => {
  const { signal } = new AbortController();
  const secret = randomBytes(32);
  const key = Buffer.from('/registry/secrets/shop/a');
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => (folder = await temporaryFolder('etcd')));
  after(() => folder.remove());

  /** By default, the encrypted bytes start like the rest of a time. */
  function encrypted(name: string, iv = Buffer.from('10:00Z:a:b:c:d:e')) {
    const metadata = { name: 'a', namespace: 'shop' };
    const json = JSON.stringify({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      data: { p: btoa('opened') },
    });
    const cipher = createCipheriv('aes-256-cbc', secret, iv);
    return Buffer.concat([
      Buffer.from(`k8s:enc:aescbc:v1:${name}:`),
      iv,
      cipher.update(json),
      cipher.final(),
    ]);
  }

  async function open(value: Buffer, names: string[] = []) {
    const keys = names.map((name) => ({ name, secret: secret.toString('base64') }));
    const config = join(folder.path, 'keys.json');
    await writeFile(config, JSON.stringify({ resources: [{ providers: [{ aescbc: { keys } }] }] }));
    const stored = { key, value, createRevision: 1, modRevision: 1, lease: 0n };
    const object = (await loadDecoder({ CLUSTER_BACKUP_ENCRYPTION_CONFIG: config }))(stored);
    const records = new ObjectRecords(memoryTempFile(), () => Promise.resolve(), { raw: true });
    records.object(object);
    records.raw?.(rawOfKey(object, stored));
    const contents = records.contents({});
    return { contents, object: contents.find(PATH) ?? assert.fail() };
  }

  it('opens with a key of any name, also if another name starts that name', async () => {
    const names = ['a', 'a:b', ...K3S_NAMES];
    for (const name of names) {
      const { object } = await open(encrypted(name), names);
      assert.match(String((await object.content(true)).bytes), /opened/, name);
    }
  });

  it('names the whole key of k3s without a configuration', async () => {
    for (const name of K3S_NAMES) {
      const { object } = await open(encrypted(name));
      assert.equal(
        object.unreadable?.reason,
        `It is encrypted with the aescbc key "${name}", which is missing.`,
      );
      const record = encodeMessage({ 1: key, 5: encrypted(name) });
      const value = { at: 0, size: record.length, head: () => record, keep: () => '' };
      const entry = sumUpEntry('12345678_12345678', value);
      assert.equal('name' in entry && entry.encryptedWith, `aescbc:${name}`);
    }
  });

  it('is neither searched nor saved without its key', async () => {
    const { contents } = await open(encrypted('a'));
    const found = await searchContents(contents, 'missing', { limit: 9, secrets: true }, signal);
    assert.deepEqual(found, { found: [], undecoded: [PATH] });
    const { saved, left } = await saveObjects(contents, PATH, folder.path, coreContext());
    assert.equal(saved, 0);
    assert.match(left[0]?.reason ?? '', /can't be read.*which is missing/);
    assert.deepEqual(await readdir(folder.path), ['keys.json']);
  });

  it('counts as not compared if it was written again, and its key is missing', async () => {
    const [was, is] = [await open(encrypted('a')), await open(encrypted('a', randomBytes(16)))];
    const compared = await compareContents(was.contents, is.contents, { limit: 9 }, signal);
    assert.deepEqual([compared.differences.length, compared.valuesNotCompared], [1, 1]);
    const [, text] = changeTexts(await shownVersionOf(was.object), await shownVersionOf(is.object));
    assert.match(text, /may be the same/);
    assert.doesNotMatch(text, /difference is masked/);
  });
});
