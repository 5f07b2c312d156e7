import assert from 'node:assert/strict';
import { type Comparison, compareContents } from '../../../src/core/contents/compare';
import type { CoverageRule, DatabaseChange } from '../../../src/core/ports';
import { hasUncomparedData, unlistedLossTexts } from '../../../src/sheets/missing';
import { consulCapabilities } from '../../../src/systems/consul/capabilities';

const textsOf = (compared: Partial<Comparison>) =>
  unlistedLossTexts({ differences: [], notCompared: 0, ...compared }, consulCapabilities);

const server = (change: Partial<DatabaseChange>): DatabaseChange => ({
  id: 'dump/db/postgres',
  place: 'volume/one/data',
  state: 'same',
  tables: [],
  ...change,
});

function treeOf(kinds: Record<string, string>, coverage?: CoverageRule[]) {
  return {
    coverage,
    async *walk(): AsyncGenerator<{ path: string; kind: string; fingerprint: string }, undefined> {
      for (const [path, kind] of Object.entries(kinds)) yield { path, kind, fingerprint: 'a' };
    },
  };
}

describe('What the list of missing objects leaves out', () => {
  it('is nothing if all was compared', () => {
    assert.deepEqual(textsOf({ databases: [server({})] }), []);
  });

  it('names a node that was not read, but not the files that are never read', async () => {
    const saved = treeOf({
      'volume/one/a': 'volume',
      'volume/one/a/file': 'file',
      'volume/two/b': 'volume',
    });
    const now = treeOf({ 'volume/one/a': 'volume' }, [
      { prefix: 'volume/two/', depth: 0, isCovered: false },
      { prefix: 'volume/', depth: 4, isCovered: false },
    ]);
    const { signal } = new AbortController();
    const compared = await compareContents(saved, now, { limit: Infinity }, signal);
    assert.deepEqual(textsOf(compared), [
      'volume/two/: 1 object not known, because that part of the cluster was not read',
    ]);
    assert.ok(hasUncomparedData(compared));
  });

  it('names a server that was not read, and tables that were not listed', () => {
    assert.deepEqual(
      textsOf({ databases: [server({ state: 'unknown' }), server({ unlisted: 3 })] }),
      [
        'db: tables not known, because the server was not read',
        'db: 3 small tables not known, because only the largest are listed',
      ],
    );
  });

  it('counts what is missing, but can’t be restored alone', () => {
    const tables = [{ database: 'main', name: 'notes', before: { rows: 2 } }];
    const texts = textsOf({
      differences: [
        { change: 'removed', path: 'kv/gone', kind: 'key' },
        { change: 'removed', path: 'acl/method/login', kind: 'method' },
        { change: 'removed', path: 'session/1', kind: 'session' },
      ],
      databases: [server({ id: 'dump/app/sqlite', state: 'changed', tables })],
    });
    assert.deepEqual(texts, [
      "1 object missing that can't be restored alone",
      "app: 1 table missing that can't be restored alone",
    ]);
  });
});
