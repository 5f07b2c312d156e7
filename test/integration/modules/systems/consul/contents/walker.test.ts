import assert from 'node:assert/strict';
import { compareContents, countByKind } from '../../../../../../src/core/contents/compare';
import { searchContents } from '../../../../../../src/core/search/search';
import type { Contents } from '../../../../../../src/core/ports';
import { snapOf } from '../../../../../support/snapshots/archives';
import { contentsOf } from '../../../../../support/snapshots/reading';
import {
  check,
  kv,
  mixedRecords,
  node,
  service,
  stateBin,
  type TestRecord,
} from '../../../../../support/snapshots/records';

const signal = new AbortController().signal;

async function holding(...records: TestRecord[]): Promise<Contents> {
  return contentsOf(await snapOf(stateBin(records)));
}

const listed = (contents: Contents, path: string, limit = 1000) =>
  contents
    .list(path, { limit })
    .entries.map((entry) => [entry.path, entry.objectCount ?? entry.size]);

async function text(contents: Contents, path: string, secrets = false): Promise<string> {
  const content = await contents.find(path)?.content(secrets);
  assert.ok(content, path);
  return content.bytes.toString();
}

describe('the tree of a Consul snapshot', () => {
  it('lists each kind of object under its own path', async () => {
    const contents = await holding(...mixedRecords());
    const paths: string[] = [];
    for await (const thing of contents.walk()) {
      paths.push(thing.path);
      assert.equal(contents.find(thing.path)?.fingerprint, thing.fingerprint);
    }
    assert.deepEqual(paths, [
      'acl/token/00000000-0000-0000-0000-000000000002',
      'acl/token/926ae7a2-feef-1c49-289a-fe34f0667c94',
      'check/n1/serfHealth',
      'config/proxy-defaults/proxy-defaults',
      'kv/a',
      'kv/app/config/one',
      'kv/app/config/two',
      'kv/app/ünïcode/𝄞',
      'kv/b%FF/%E2%82',
      'node/n1',
      'peer/other/service/web/n2/web-1',
      'service/api/n1/api-1',
      'service/web/n1/web-1',
      'session/a-session',
    ]);
    assert.equal(await text(contents, 'kv/b%FF/%E2%82'), 'a key that is no UTF-8');
    const { facts } = (await contents.find('kv/app/config/two')?.content(false)) ?? {};
    assert.deepEqual(facts, { CreateIndex: 5, ModifyIndex: 300, Flags: String(2n ** 64n - 1n) });
  });

  it('masks the values of keys that are named like passwords, also in a search', async () => {
    const secret = ['db/password', 'DB_PASS', 'secrets/db', 'ci/apiKey', 'tls/site.key', 'token'];
    const plain = ['db/url', 'keycloak/url', 'proxy/bypass', 'search/tokenizer', 'cache/key'];
    const keys = [...secret, ...plain];
    const contents = await holding(...keys.map((key) => kv(key, 'hunter2')), kv('pwd', ''));
    for (const key of keys) {
      const path = `kv/${key}`;
      const isSecret = secret.includes(key);
      const object = contents.find(path);
      assert.equal(object?.secret, isSecret, key);
      assert.equal(await text(contents, path), isSecret ? '********' : 'hunter2');
      assert.equal(await text(contents, path, true), 'hunter2');
      assert.equal(object.contains(Buffer.from('hunter'), false), !isSecret);
      assert.ok(object.contains(Buffer.from('hunter'), true));
    }
    assert.equal(await text(contents, 'kv/pwd'), '');
  });

  it('distinguishes a key from a folder of the same name, wherever its slashes are', async () => {
    const keys = ['/', '//x', '/a', 'a', 'a/', 'a//', 'a/b', 'a/b/', 'a0'];
    const contents = await holding(...keys.map((key) => kv(key, `<${key}>`)));
    for (const key of keys) assert.equal(await text(contents, `kv/${key}`), `<${key}>`);
    assert.deepEqual(listed(contents, 'kv'), [
      ['kv//', 3],
      ['kv/a', 3],
      ['kv/a/', 4],
      ['kv/a0', 4],
    ]);
    assert.deepEqual(listed(contents, 'kv/a/'), [
      ['kv/a/', 4],
      ['kv/a//', 1],
      ['kv/a/b', 5],
      ['kv/a/b/', 1],
    ]);
    assert.deepEqual(listed(contents, 'kv/a/b/'), [['kv/a/b/', 6]]);
    // A path without a trailing slash means the folder, or else the object.
    assert.deepEqual(listed(contents, 'kv/a'), listed(contents, 'kv/a/'));
    assert.deepEqual(listed(contents, 'kv/a0'), [['kv/a0', 4]]);
    assert.deepEqual(listed(contents, 'kv/b'), []);
    assert.equal(contents.find('kv/b'), undefined);
  });

  it('lists a folder of 100,000 keys page by page, including subfolders', async () => {
    const keys = Array.from({ length: 100_000 }, (_, i) => String(i).padStart(6, '0'));
    const records = keys.map((key) => kv(`many/${key}`, key));
    const contents = await holding(kv('many/000007/below', ''), ...records);
    assert.deepEqual(listed(contents, 'kv/'), [['kv/many/', 100_001]]);
    const found: string[] = [];
    let from: string | undefined;
    do {
      const page = contents.list('kv/many/', { from, limit: 997 });
      assert.ok(page.entries.length === 997 || page.next === undefined);
      found.push(...page.entries.map(({ path }) => path));
      from = page.next;
    } while (from !== undefined);
    const expected = keys.map((key) => `kv/many/${key}`);
    expected.splice(8, 0, 'kv/many/000007/');
    assert.deepEqual(found, expected);
  });

  it('masks secrets unless they are requested, and never puts one in a path', async () => {
    const secret = '5ec2e700-0000-0000-0000-000000000001';
    const contents = await holding(
      { type: 17, value: { AccessorID: 'one', SecretID: secret, Description: 'd' } },
      { type: 17, value: { AccessorID: '', SecretID: secret } },
      { type: 4, value: { ID: secret, Name: 'old', Type: 'client', Rules: '' } },
      { type: 27, value: { Name: 'm', Config: { OIDCClientSecret: secret, BoundIssuer: 'b' } } },
      { type: 7, value: { ID: 'q', Name: '', Token: secret } },
    );
    const seen: string[] = [];
    for await (const thing of contents.walk()) {
      seen.push(thing.path);
      assert.ok(thing.secret && !thing.path.includes(secret));
      assert.doesNotMatch(await text(contents, thing.path), new RegExp(secret));
      assert.match(await text(contents, thing.path, true), new RegExp(secret));
    }
    assert.equal(seen.length, 4, 'two are the same token');
    const query = { limit: 10, by: 'value' as const };
    assert.deepEqual(
      (await searchContents(contents, secret, { ...query, secrets: false }, signal)).found,
      [],
    );
    const { found } = await searchContents(contents, secret, { ...query, secrets: true }, signal);
    assert.deepEqual(
      found.map(({ path }) => path),
      seen,
    );
  });

  it('keeps the partitions and namespaces of Enterprise apart', async () => {
    const inside = (Partition: string, Namespace: string): TestRecord => {
      const record = kv('a', `${Partition} ${Namespace}`);
      return { ...record, value: { ...(record.value as object), Partition, Namespace } };
    };
    const contents = await holding(
      inside('default', 'default'),
      inside('default', 'team'),
      inside('east', 'default'),
      inside('east', 'team/1'),
      node('n1', { Partition: 'east' }),
    );
    assert.equal(await text(contents, 'kv/a'), 'default default');
    assert.equal(await text(contents, 'namespace/team/kv/a'), 'default team');
    assert.equal(await text(contents, 'partition/east/kv/a'), 'east default');
    assert.equal(await text(contents, 'partition/east/namespace/team%2F1/kv/a'), 'east team/1');
    assert.match(await text(contents, 'partition/east/node/n1'), /"Node": "n1"/);
  });
});

describe('a search in the tree of a Consul snapshot', () => {
  it('matches any part of a path, ignoring case, and the bytes of a value', async () => {
    const contents = await holding(
      kv('app/Limits', '{"burst":50}'),
      kv('app/burst', ''),
      // The text occurs in the record, but not in its value.
      kv('ModifyIndex', 'x'),
    );
    const found = async (wanted: string, by?: 'path' | 'value') => {
      const query = { limit: 10, by, secrets: false };
      return (await searchContents(contents, wanted, query, signal)).found;
    };
    assert.deepEqual(await found('burst'), [
      { path: 'kv/app/Limits', kind: 'key', by: 'value' },
      { path: 'kv/app/burst', kind: 'key', by: 'path' },
    ]);
    assert.deepEqual(await found('LIMITS'), [{ path: 'kv/app/Limits', kind: 'key', by: 'path' }]);
    assert.deepEqual(await found('Modify', 'value'), []);
    const first = await searchContents(contents, 'kv', { limit: 2, secrets: false }, signal);
    assert.equal(first.next, 'kv/app/burst');
  });
});

describe('a comparison of two Consul snapshots', () => {
  const differencesOf = async (before: Contents, after: Contents) =>
    (await compareContents(before, after, { limit: Infinity }, signal)).differences;

  it('names what was added, removed and changed, with counts by kind', async () => {
    const before = await holding(
      node('n1'),
      service('n1', 'web'),
      kv('a', '1'),
      kv('b', '1'),
      kv('c', '1'),
      kv('flagged', '1', 1n),
    );
    const after = await holding(
      service('n1', 'web', { Address: '10.0.0.2' }),
      kv('a', '1'),
      kv('b', '2'),
      kv('b/', '1'),
      kv('flagged', '1', 2n),
    );
    const differences = await differencesOf(before, after);
    assert.deepEqual(
      differences.map(({ change, path }) => `${change} ${path}`),
      ['changed kv/b', 'added kv/b/', 'removed kv/c', 'changed kv/flagged', 'removed node/n1'],
    );
    assert.deepEqual(countByKind(differences), {
      key: { added: 1, removed: 1, changed: 2 },
      node: { added: 0, removed: 1, changed: 0 },
    });
    const first = await compareContents(before, after, { limit: 2 }, signal);
    const rest = await compareContents(before, after, { limit: 9, from: first.next }, signal);
    assert.deepEqual([...first.differences, ...rest.differences], differences);
  });

  it('ignores Consul’s bookkeeping fields, and empty fields that a later version adds', async () => {
    const entry = (Config: Record<string, number>, more = {}): TestRecord => ({
      type: 22,
      value: { Kind: 'proxy-defaults', Name: 'global', Config, ...more },
    });
    const touched = kv('a', '1');
    const before = await holding(check('n1', 'c'), kv('a', '1'), entry({ x: 1, y: 0 }));
    const after = await holding(
      node('n1', {
        Check: { CheckID: 'c', Node: 'n1', Status: 'passing', Output: 'now', Exposed: 0 },
      }),
      { ...touched, value: { ...(touched.value as object), ModifyIndex: 301, Session: 'held' } },
      entry({ y: 0, x: 1 }, { ModifyIndex: 9, Later: null }),
    );
    assert.deepEqual(await differencesOf(before, after), []);
    const zero = await holding(check('n1', 'c'), kv('a', '1'), entry({ x: 1 }));
    assert.equal((await differencesOf(before, zero)).length, 1);
  });
});
