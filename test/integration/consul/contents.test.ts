import assert from 'node:assert/strict';
import { compareContents } from '../../../src/core/contents/compare';
import type { Contents } from '../../../src/core/ports';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { seed } from '../../sandbox/seed';
import { contentsOf } from '../../support/snapshots/reading';
import { MASTER_TOKEN, requestOk } from './support';

type Json = Record<string, unknown>;

const ODD_KEYS = ['/', '/a', 'a', 'a/', 'a//b', 'a/b', 'with %41 and 100%', 'empty', '\u0007bell'];

describe('The tree of a snapshot and the APIs of its cluster', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  let contents: Contents;

  const get = async (path: string) => (await requestOk(consul, 'GET', path)) as Json[];

  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    const put = (path: string, body: unknown, method = 'PUT') =>
      requestOk(consul, method, path, body);
    await seed(async (path, body) => {
      await requestOk(consul, 'PUT', path, Buffer.from(body));
    });
    // Uses a transaction, because a URL can't express all these keys.
    const written = ODD_KEYS.map((Key) => {
      const value = Buffer.from(Key === 'empty' ? '' : `of ${Key}`);
      return { KV: { Verb: 'set', Key, Value: value.toString('base64'), Flags: 7 } };
    });
    await put('/v1/txn', written);
    await put('/v1/kv/no%ff%feUTF-8', Buffer.of(0, 0xff, 1));
    await put('/v1/acl/policy', { Name: 'reader', Rules: 'key_prefix "" { policy = "read" }' });
    const policies = [{ Name: 'reader' }];
    await put('/v1/acl/role', {
      Name: 'web',
      Policies: policies,
      ServiceIdentities: [{ ServiceName: 'web' }],
    });
    await put('/v1/acl/token', { Description: 't', Policies: policies, ExpirationTTL: '20h' });
    await put('/v1/config', {
      Kind: 'proxy-defaults',
      Name: 'global',
      Config: { rate: 1.5, off: false, none: 0, list: ['', 'a'], deep: { b: 1, a: '' } },
    });
    await put('/v1/config', { Kind: 'service-defaults', Name: 'web', Protocol: 'http' });
    await put('/v1/config', { Kind: 'service-resolver', Name: 'web', ConnectTimeout: '1m30s' });
    const intention = { SourceName: 'web', DestinationName: 'orders', Action: 'allow' };
    await put('/v1/connect/intentions', intention, 'POST');
    await put('/v1/query', { Name: 'near', Service: { Service: 'web' } }, 'POST');
    await put('/v1/catalog/register', {
      Node: 'outside/1',
      Address: '10.9.9.9',
      NodeMeta: { 'external-node': 'true' },
      Service: { Service: 'db', Port: 5432, Tags: ['main'] },
      Check: {
        CheckID: 'tcp',
        Name: 'up',
        Status: 'passing',
        ServiceID: 'db',
        Definition: { TCP: '10.9.9.9:5432', Interval: '10s' },
      },
    });
    contents = await contentsOf((await consul.request('GET', '/v1/snapshot')).body);
  });
  after(() => consul.stop());

  /** Returns the objects in a folder of the tree, by path. */
  const objectsIn = async (folder: string) => {
    const found = new Map<string, Json>();
    for await (const thing of contents.walk(folder)) {
      if (!thing.path.startsWith(folder)) break;
      const { bytes, facts } = await thing.content(true);
      found.set(thing.path, { ...(JSON.parse(bytes.toString()) as Json), ...facts });
    }
    return found;
  };

  /** Asserts that the folder contains exactly the API's records, each under its path. */
  const same = async (folder: string, records: [path: string, record: Json][]) => {
    assert.ok(records.length > 0, folder);
    const found = await objectsIn(`${folder}/`);
    assert.deepEqual([...found.keys()].sort(), records.map(([path]) => `${folder}/${path}`).sort());
    for (const [path, record] of records) {
      assert.deepEqual(omitEmpty(found.get(`${folder}/${path}`) ?? {}), omitEmpty(record), path);
    }
  };

  it('have the same keys, values and flags', async () => {
    const reply = await consul.request('GET', '/v1/kv/?recurse');
    const keys = JSON.parse(reply.body.toString()) as (Json & {
      Key: string;
      Value: string | null;
    })[];
    const paths = new Map([
      // JSON can't represent bytes that are not text.
      ['no\ufffd\ufffdUTF-8', 'no%FF%FEUTF-8'],
      ['with %41 and 100%', 'with %2541 and 100%'],
      ['\u0007bell', '%07bell'],
    ]);
    for (const { Key, Value, ...facts } of keys) {
      const content = await contents.find(`kv/${paths.get(Key) ?? Key}`)?.content(false);
      assert.equal(content?.bytes.toString('base64'), Value ?? '', Key);
      assert.deepEqual(content.facts, omitEmpty(facts), Key);
    }
    const { entries } = contents.list('', { limit: 100 });
    assert.equal(entries.find(({ path }) => path === 'kv/')?.objectCount, keys.length);
  });

  it('have the same nodes, services and checks', async () => {
    const nodes = await get('/v1/catalog/nodes');
    const part = (name: unknown) => String(name).replace('/', '%2F');
    await same(
      'node',
      nodes.map((node) => [part(node['Node']), node]),
    );
    const services: [string, Json][] = [];
    for (const { Node } of nodes) {
      const path = `/v1/catalog/node/${encodeURIComponent(String(Node))}`;
      const { Services } = (await requestOk(consul, 'GET', path)) as {
        Services: Record<string, Json>;
      };
      for (const one of Object.values(Services)) {
        const id = `${String(one['Service'])}/${part(Node)}/${String(one['ID'])}`;
        services.push([id, { Node, ...one }]);
      }
    }
    await same('service', services);
    const checks = await get('/v1/health/state/any');
    await same(
      'check',
      checks.map(({ Output: _, ...one }) => [
        `${part(one['Node'])}/${String(one['CheckID'])}`,
        one,
      ]),
    );
  });

  it('have the same policies, roles and tokens', async () => {
    const each = async (kind: string, list: string, id: string, name: string) => {
      const records: [string, Json][] = [];
      for (const one of await get(`/v1/acl/${list}`)) {
        const record = (await requestOk(
          consul,
          'GET',
          `/v1/acl/${kind}/${String(one[id])}`,
        )) as Json;
        // The API omits this field.
        if (record['SecretID'] === MASTER_TOKEN) record['Type'] = 'management';
        records.push([String(one[name]), record]);
      }
      await same(`acl/${kind}`, records);
    };
    await each('policy', 'policies', 'ID', 'Name');
    await each('role', 'roles', 'ID', 'Name');
    await each('token', 'tokens', 'AccessorID', 'AccessorID');
  });

  it('have the same configuration entries, intentions, queries and sessions', async () => {
    const entries: [string, Json][] = [];
    for (const kind of ['proxy-defaults', 'service-defaults', 'service-resolver']) {
      for (const entry of await get(`/v1/config/${kind}`)) {
        entries.push([`${kind}/${String(entry['Name'])}`, entry]);
      }
    }
    await same('config', entries);
    await same(
      'intention',
      (await get('/v1/connect/intentions')).map((one) => [
        `${String(one['SourceName'])}/${String(one['DestinationName'])}`,
        one,
      ]),
    );
    await same(
      'query',
      (await get('/v1/query')).map((query) => [String(query['Name']), query]),
    );
    await same(
      'session',
      (await get('/v1/session/list')).map((session) => [
        String(session['ID']),
        { ...session, LockDelay: `${Number(session['LockDelay']) / 1e9}s` },
      ]),
    );
  });

  it('differ only in what was written after the snapshot', async () => {
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('another'));
    await requestOk(consul, 'PUT', '/v1/kv/maintenance', Buffer.from('off'));
    await requestOk(consul, 'DELETE', '/v1/kv/a/b');
    const after = await contentsOf((await consul.request('GET', '/v1/snapshot')).body);
    const { signal } = new AbortController();
    const { differences } = await compareContents(contents, after, { limit: 10 }, signal);
    assert.deepEqual(differences, [
      { change: 'changed', path: 'kv/a', kind: 'key' },
      { change: 'removed', path: 'kv/a/b', kind: 'key' },
    ]);
  });
});

/** Removes empty values recursively, except in fields that users write themselves. */
function omitEmpty(record: Json): Json {
  const free = ['Config', 'Meta', 'TaggedAddresses'];
  const says = (value: unknown): boolean => {
    if (Array.isArray(value)) return value.length > 0;
    if (typeof value === 'object' && value !== null) return Object.keys(value).length > 0;
    return Boolean(value);
  };
  const inner = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(inner);
    return typeof value === 'object' && value !== null ? omitEmpty(value as Json) : value;
  };
  return Object.fromEntries(
    Object.entries(record)
      .map(([name, value]) => [name, free.includes(name) ? value : inner(value)] as const)
      .filter(([, value]) => says(value)),
  );
}
