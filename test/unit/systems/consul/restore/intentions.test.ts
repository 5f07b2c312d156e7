import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { isItemised, type SnapshotReport } from '../../../../../src/core/ports';
import { createConsulAdapter } from '../../../../../src/systems/consul/adapter';
import { snapOf } from '../../../../support/snapshots/archives';
import { stateBin } from '../../../../support/snapshots/records';
import { ApiServer, type Reply, type SeenRequest } from '../../shared/apiServer';
import { consulCluster, testContext } from '../../shared/context';
import { itemisedPlan } from '../../../../support/itemisedPlan';

type Source = Record<string, string> & { ID?: string; Meta?: never };

/**
 * A mock of the intentions API of Consul 1.9 and later, based on its source: agent/intentions_endpoint.go for paths,
 * parameters and responses, agent/consul/intention_endpoint.go and agent/consul/state/intention.go for errors.
 */
class MockIntentions {
  /** Configuration entries of kind service-intentions, by `namespace/destination`. */
  readonly entries = new Map<string, { index: number; sources: Source[] }>();
  private index = 10;

  constructor(private readonly isEnterprise: boolean) {}

  readonly answer = ({ method, path, body }: SeenRequest): Reply => {
    const { pathname, searchParams: query } = new URL(path, 'http://consul');
    const rest = pathname.replace('/v1/connect/intentions', '');
    const refuse = (status: number, text: string): Reply => ({ status, body: text });
    if (query.has('ns') && !this.isEnterprise) {
      return refuse(
        400,
        'Invalid query parameter: "ns" - Namespaces are a Consul Enterprise feature',
      );
    }
    if (method === 'GET') return { body: this.list(query.get('ns') ?? 'default') };
    const given = JSON.parse(body) as Source;
    if (rest === '/exact') {
      const ends = ['source', 'destination'].map((end) => query.get(end)?.split('/') ?? []);
      const [[sourceNS = '', sourceName = ''] = [], [space = '', name = ''] = []] = ends;
      if (!sourceName || !name) return refuse(500, "required query parameter 'source' not set");
      if ('Meta' in given) return refuse(500, 'Meta must not be specified');
      // An entry that is edited by name loses all ids.
      const others = this.sources(space, name).map(({ ID: _, ...one }) => one as Source);
      const isOther = (one: Source) =>
        one['SourceName'] !== sourceName || one['SourceNS'] !== sourceNS;
      const ids = { SourceNS: sourceNS, SourceName: sourceName };
      this.set(space, name, [...others.filter(isOther), { ...given, ...ids }]);
      return { body: true };
    }
    const { DestinationNS: space = 'default', DestinationName: name = '' } = given;
    const sources = this.sources(space, name);
    if (sources.some(({ ID }) => ID === undefined)) {
      return refuse(
        500,
        `cannot use legacy intention API to edit intentions with a destination of "${name}"`,
      );
    }
    const id = method === 'POST' ? `id-${this.index}` : rest.slice(1);
    this.set(space, name, [...sources.filter(({ ID }) => ID !== id), { ...given, ID: id }]);
    return { body: method === 'POST' ? { ID: id } : {} };
  };

  sources(space: string, name: string): Source[] {
    return this.entries.get(`${space}/${name}`)?.sources ?? [];
  }

  set(space: string, name: string, sources: Source[]): void {
    this.entries.set(`${space}/${name}`, { index: ++this.index, sources });
  }

  private list(space: string): object[] {
    return [...this.entries].flatMap(([key, { index, sources }]) => {
      const [DestinationNS = '', DestinationName] = key.split('/');
      if (space !== '*' && space !== DestinationNS) return [];
      const common = { DestinationNS, DestinationName, Precedence: 9, ModifyIndex: index };
      return sources.map((source) => ({ ...source, ...common }));
    });
  }
}

const intention = (SourceName: string, Action: string, more: Record<string, string> = {}) => ({
  SourceNS: 'default',
  SourceName,
  DestinationNS: 'default',
  DestinationName: 'db',
  SourceType: 'consul',
  Action,
  ...more,
});

describe('Intentions that are restored into Consul 1.9 or later', () => {
  let server: ApiServer;
  before(async () => {
    server = await ApiServer.start();
  });
  after(() => server.close());

  /** Plans and restores all intentions. `between` runs after the plan and before the restore. */
  const restoreIntentions = async (
    consul: MockIntentions,
    records: Record<string, unknown>[],
    between: () => void = () => undefined,
  ) => {
    server.replies = [consul.answer];
    const all = records.map((record, at) => ({ type: 12, value: { ...record, ID: `old-${at}` } }));
    const snapshot = await snapOf(stateBin(all));
    const adapter = createConsulAdapter(consulCluster({ address: server.origin }), {});
    const choices = { only: [{ kind: 'intention', name: '' }] };
    assert.ok(isItemised(adapter, choices));
    const request = { content: {} as SnapshotReport, choices, payloads: {} };
    const open = () => Promise.resolve(Readable.from([snapshot]));
    try {
      const { changes, apply } = await itemisedPlan(adapter, { ...request, open }, testContext());
      between();
      const results = await apply();
      return {
        changes,
        plan: changes.map(({ id, action }) => `${action} ${id}`),
        results: results.map(({ result }) => result),
      };
    } finally {
      await adapter.close();
    }
  };
  const actions = (consul: MockIntentions, space = 'default') =>
    consul
      .sources(space, 'db')
      .map((one) => `${one['SourceNS']}/${one['SourceName']} ${one['Action']}`);

  it('are written by name if they have no IDs, several for one destination at once', async () => {
    const consul = new MockIntentions(false);
    consul.set('default', 'db', [intention('web', 'allow'), intention('x', 'deny')]);
    const wanted = [intention('api', 'deny'), { ...intention('web', 'deny'), Meta: { by: 'me' } }];
    const { changes, plan, results } = await restoreIntentions(consul, wanted);
    assert.deepEqual(plan, ['create intention/api/db', 'update intention/web/db']);
    assert.deepEqual(changes[1]?.differences, ['Action']);
    assert.match(changes[1].reason ?? '', /metadata is left out.*config\/service-intentions\/db/);
    assert.deepEqual(results, ['done', 'done']);
    assert.deepEqual(actions(consul).sort(), [
      'default/api deny',
      'default/web deny',
      'default/x deny',
    ]);
  });

  it('are written by ID while their entry has IDs, and keep their metadata', async () => {
    const consul = new MockIntentions(false);
    consul.set('default', 'db', [{ ...intention('web', 'allow'), ID: 'one' }]);
    const wanted = [intention('api', 'deny'), { ...intention('web', 'deny'), Meta: { by: 'me' } }];
    const { results } = await restoreIntentions(consul, wanted);
    assert.deepEqual(results, ['done', 'done']);
    const web = consul.sources('default', 'db').find(({ ID }) => ID === 'one');
    assert.deepEqual(web?.['Meta'], { by: 'me' });
  });

  it('are not overwritten if someone changed them after the plan', async () => {
    const consul = new MockIntentions(false);
    consul.set('default', 'db', [intention('web', 'allow')]);
    const theirs = [intention('web', 'allow', { Description: 'mine' }) as Source];
    const write = () => consul.set('default', 'db', theirs);
    const { results } = await restoreIntentions(consul, [intention('web', 'deny')], write);
    assert.deepEqual(results, ['left']);
    assert.deepEqual(actions(consul), ['default/web allow']);
  });

  it('are distinguished by their namespaces and their source peer', async () => {
    const consul = new MockIntentions(true);
    const peer = { ...intention('web', 'allow'), SourcePeer: 'other' };
    consul.set('default', 'db', [peer, intention('web', 'allow')]);
    consul.set('team', 'db', [intention('web', 'allow', { DestinationNS: 'team' })]);
    const wanted = [
      intention('web', 'allow'),
      intention('web', 'deny', { DestinationNS: 'team' }),
      intention('web', 'deny', { SourceNS: 'team', DestinationNS: 'team' }),
    ];
    const { plan, results } = await restoreIntentions(consul, wanted);
    assert.deepEqual(plan.sort(), [
      'create intention/team%2Fweb/team%2Fdb',
      'leave intention/web/db',
      'update intention/web/team%2Fdb',
    ]);
    assert.ok(results.every((result) => result !== 'failed'));
    assert.deepEqual(actions(consul, 'team'), ['default/web deny', 'team/web deny']);
    assert.deepEqual(actions(consul), ['default/web allow', 'default/web allow']);
  });

  it('with a namespace cannot be restored into a Consul without namespaces', async () => {
    const wanted = [intention('web', 'deny', { SourceNS: 'team' })];
    const { changes } = await restoreIntentions(new MockIntentions(false), wanted);
    assert.equal(changes[0]?.action, 'cannot');
    assert.match(changes[0].reason ?? '', /Enterprise/);
  });

  it('are restored with their whole configuration entry, without its legacy metadata', async () => {
    let entry: Record<string, unknown> = { Kind: 'service-intentions', Name: 'db', ModifyIndex: 7 };
    // Follows agent/structs/config_entry_intentions.go: normalize clears IDs and times, validate refuses metadata.
    server.replies = [
      ({ method, path, body }) => {
        if (!path.startsWith('/v1/config')) return { status: 404 };
        if (method === 'GET') return { body: entry };
        const given = JSON.parse(body) as { Sources: Record<string, unknown>[] };
        if (given.Sources.some((one) => 'LegacyMeta' in one)) {
          return { status: 500, body: 'Sources[0].LegacyMeta must be omitted' };
        }
        assert.match(path, /^\/v1\/config\?.*cas=7/);
        const Sources = given.Sources.map(({ LegacyID: _, LegacyCreateTime: __, ...one }) => one);
        entry = { ...given, Sources, ModifyIndex: 8 };
        return { body: true };
      },
    ];
    const Sources = [
      {
        Name: 'web',
        Action: 'deny',
        Type: 'consul',
        Precedence: 9,
        LegacyID: 'one',
        LegacyMeta: { by: 'me' },
        LegacyCreateTime: '2020-01-01T00:00:00Z',
      },
    ];
    const record = { type: 22, value: { Kind: 'service-intentions', Name: 'db', Sources } };
    const snapshot = await snapOf(stateBin([record]));
    const adapter = createConsulAdapter(consulCluster({ address: server.origin }), {});
    const choices = { only: [{ kind: 'config', name: 'service-intentions/db' }] };
    assert.ok(isItemised(adapter, choices));
    const request = { content: {} as SnapshotReport, choices, payloads: {} };
    const open = () => Promise.resolve(Readable.from([snapshot]));
    const { changes, apply } = await itemisedPlan(adapter, { ...request, open }, testContext());
    assert.match(changes[0]?.reason ?? '', /metadata of its intentions is left out/);
    const results = await apply();
    assert.deepEqual(results, [{ id: 'config/service-intentions/db', result: 'done' }]);
    const again = await itemisedPlan(adapter, { ...request, open }, testContext());
    assert.equal(again.changes[0]?.action, 'leave');
    await adapter.close();
  });
});
