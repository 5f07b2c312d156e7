import assert from 'node:assert/strict';
import { errorTable } from '../../../../../src/core/errors';
import { isLaterState, orderToCompare } from '../../../../../src/core/operations/undo/order';
import { undoerOf } from '../../../../../src/core/operations/undo/planUndo';
import type { Undoer } from '../../../../../src/core/ports';
import {
  choicesByPath,
  chooser,
  selectExactly,
  unseenOverwrites,
} from '../../../../../src/core/operations/undo/selection';
import { consulErrors } from '../../../../../src/systems/consul/errors';
import { sampleOf, seedsOf } from '../../../../support/random/rounds';
import { emptyTally, playHistory } from '../../../../support/random/undoHistory';
import { assertFails, coreContext } from '../../mocks';
import { MockConsul } from './mockConsul';

describe('an undo', () => {
  /** Returns a cluster in which these objects were added between two backups. */
  async function withAdded(paths: readonly string[]) {
    const cluster = new MockConsul();
    const from = await cluster.backUp();
    for (const path of paths) await cluster.write(path, 1);
    const backups: [string, string] = [from, await cluster.backUp()];
    return { cluster, backups };
  }
  const manyKeys = Array.from({ length: 100 }, (_, at) => `kv/many/${at}`);

  it('matches a model in random histories with a second writer', async function () {
    this.timeout(120_000);
    const tally = emptyTally();
    const seeds = seedsOf(sampleOf(1000));
    const versions = ['1.8', '1.9', '1.11'] as const;
    for (const seed of seeds) await playHistory(new MockConsul(versions[seed % 3]), seed, tally);
    if (seeds.length < sampleOf(1000)) return;
    for (const [name, count] of Object.entries(tally))
      assert.ok(count > seeds.length / 20, `${name}: ${count}`);
  });

  it('deletes data that an unwritable backup folder cannot save only if no safety backup is wanted', async () => {
    const { cluster, backups } = await withAdded(['kv/a']);
    const { definition, backupFolder } = cluster.deps;
    const plain = await undoerOf(cluster.deps);
    const prepare: Undoer['prepare'] = async (...args) => ({
      ...(await plain.prepare(...args)),
      deletedData: {},
    });
    Object.assign(definition.capabilities.undo ?? {}, {
      undoer: () => Promise.resolve({ ...plain, prepare }),
    });
    assert.equal((await cluster.plan(backups)).possible, true);
    const { notWritable } = errorTable('vault', { notWritable: { category: 'failed', next: '' } });
    backupFolder.assertWritable = () =>
      Promise.reject(notWritable({ message: 'It is read-only.' }));
    assert.equal((await cluster.plan(backups)).possible, false);
    assert.equal((await cluster.plan(backups, {}, false)).possible, true);
  });

  it('needs no writable backup folder to bring back what was deleted', async () => {
    const cluster = new MockConsul();
    await cluster.write('kv/a', 1);
    const from = await cluster.backUp();
    await cluster.write('kv/a', 0);
    const backups: [string, string] = [from, await cluster.backUp()];
    const { notWritable } = errorTable('vault', { notWritable: { category: 'failed', next: '' } });
    cluster.deps.backupFolder.assertWritable = () =>
      Promise.reject(notWritable({ message: 'It is read-only.' }));
    const { possible, safetyBackup } = await cluster.plan(backups);
    assert.deepEqual([possible, safetyBackup], [true, false]);
  });

  it('names objects of unsupported kinds, and counts those that a partial backup does not cover', async () => {
    const cluster = new MockConsul();
    const from = await cluster.backUp([{ prefix: 'kv/e', depth: 0, isCovered: false }]);
    for (const path of ['kv/a', 'kv/e', 'node/one']) await cluster.write(path, 1);
    const backups: [string, string] = [from, await cluster.backUp()];
    const plan = await cluster.plan(backups);
    assert.deepEqual(
      plan.changes.map(({ path, action, code }) => [path, action, code]),
      [
        ['kv/a', 'delete', undefined],
        ['node/one', 'cannot', 'otherKind'],
      ],
    );
    assert.match(JSON.stringify(plan.items), /Not compared: 1 object/);
    const [named] = (await cluster.plan(backups, { only: ['kv/e'] })).changes.filter(
      ({ chosen }) => chosen,
    );
    assert.deepEqual([named?.action, named?.code], ['cannot', 'notCovered']);
    await cluster.undo(backups, plan);
    const state = await cluster.read();
    assert.deepEqual([state['kv/a'], state['kv/e']], [0, 1]);
  });

  it('undoes the changes up to now, but none that the plan has not shown, and can be undone', async () => {
    const { cluster, backups } = await withAdded(['kv/a', 'kv/e']);
    const since: [string] = [backups[0]];
    const plan = await cluster.plan(since);
    assert.deepEqual(plan.to, { name: 'now', live: true });
    await cluster.write('kv/e', 2);
    await cluster.write('kv/f/g', 2);
    const values = async () => {
      const state = await cluster.read();
      return [state['kv/a'], state['kv/e'], state['kv/f/g']];
    };
    const { outcomes, revert } = await cluster.undo(since, plan);
    assert.deepEqual(
      outcomes.map(({ result }) => result),
      ['done', 'conflict'],
    );
    assert.deepEqual(await values(), [0, 2, 2]);
    const { from, to, ...choices } = revert ?? assert.fail('no revert');
    await cluster.undo([from, to], await cluster.plan([from, to], choices));
    assert.deepEqual(await values(), [1, 2, 2]);
  });

  it("takes its direction from the Raft log, then from our clock, and never from a server's", async () => {
    const { cluster, backups } = await withAdded(['kv/a']);
    const [first, second] = backups.map((id) => cluster.backups.get(id) ?? assert.fail(id));
    assert.ok(first?.manifest && second?.manifest);
    const { manifest } = second;
    const imported = { ...manifest, origin: { kind: 'adopted' } } as const;
    const report = (server: string, term: number, index: number, time: string) => ({
      ...first.report,
      servers: [{ id: server, address: '', voter: true }],
      identity: { term, index, time: `2026-01-01T${time}:00Z` },
    });
    const one = { manifest: first.manifest, report: report('a', 3, 50, '12:00') };
    const isLater = (other: Parameters<typeof isLaterState>[0]) => isLaterState(other, one, false);
    assert.equal(isLater({ report: report('a', 4, 60, '11:00') }), true);
    assert.equal(isLater({ manifest, report: report('a', 3, 40, '13:00') }), false);
    // Rebuilt with the same server IDs.
    assert.equal(isLater({ manifest, report: report('a', 4, 9, '11:00') }), true);
    assert.equal(isLater({ manifest, report: report('b', 2, 9, '11:00') }), true);
    assert.equal(isLater({ manifest: imported, report: report('b', 4, 60, '13:00') }), undefined);
    assert.equal(isLaterState(one, { report: report('b', 4, 60, '13:00') }, true), false);

    // A comparison also goes by a server's clock, and then by the index.
    const file = (identity: object) => ({ report: { ...first.report, identity } });
    const [early, late] = [{ time: '2026-01-01T11:00:00Z' }, { time: '2026-01-01T12:00:00Z' }];
    assert.deepEqual(orderToCompare(file(late), file(early)), {
      isLater: true,
      positions: [late, early],
    });
    assert.equal(orderToCompare(file({ index: 9 }), file({ index: 7 })).isLater, true);
    assert.equal(orderToCompare(file({}), file(early)).isLater, undefined);

    assert.equal((await cluster.plan([backups[1], backups[0]])).swapped, true);
    second.manifest = imported;
    const { swapped, items } = await cluster.plan([backups[1], backups[0]]);
    assert.deepEqual([swapped, items[0]?.code], [undefined, 'core.undoOrderUnknown']);
  });

  it('refuses a plan that was made for other backups', async () => {
    const { cluster, backups } = await withAdded(['kv/a']);
    const plan = await cluster.plan(backups);
    await assertFails(cluster.undo([backups[0], await cluster.backUp()], plan), 'core.planChanged');
  });

  it('stops when the cluster has no leader, and can revert what it has written', async () => {
    const { cluster, backups } = await withAdded(manyKeys);
    let transactions = 0;
    cluster.onTransaction = () => {
      if (++transactions === 2) throw consulErrors.noLeader({ message: 'No leader.' });
    };
    const { outcomes, error, revert } = await cluster.undo(backups, await cluster.plan(backups));
    const count = (wanted: string) => outcomes.filter(({ result }) => result === wanted).length;
    assert.deepEqual(['done', 'failed', 'notReached'].map(count), [32, 32, 36]);
    assert.equal(error?.code, 'core.restoreIncomplete');
    assert.deepEqual(revert?.only, ['kv/many/']);
  });

  it('says how far it got when it is cancelled', async () => {
    const { cluster, backups } = await withAdded(manyKeys);
    const stop = new AbortController();
    cluster.context = coreContext(stop.signal);
    cluster.onTransaction = () => stop.abort();
    const { error, revert } = await cluster.undo(backups, await cluster.plan(backups));
    assert.equal(error?.code, 'core.cancelled');
    assert.match(`${error.message} ${error.next}`, /after 32 of 100 changes.*safety backup/);
    assert.deepEqual(revert?.only, ['kv/many/']);
  });

  it('says what intentions lose since Consul 1.9, and that their metadata alone is not undone', async () => {
    const cluster = new MockConsul('1.9');
    const a = 'config/service-intentions/a';
    const b = 'config/service-intentions/b';
    for (const path of [a, b]) await cluster.write(path, 1);
    const from = await cluster.backUp();
    cluster.legacyMeta = { owner: 'me' };
    await cluster.write(a, 2);
    await cluster.write(b, 1);
    const backups: [string, string] = [from, await cluster.backUp()];
    const plan = await cluster.plan(backups);
    const [first, second] = plan.changes.map(({ action, reason }) => `${action}: ${reason}`);
    assert.match(first ?? '', /^update: .*intentions lose .*IDs .*metadata/);
    assert.match(second ?? '', /^cannot: Only the metadata/);
    assert.deepEqual((await cluster.undo(backups, plan)).revert?.only, [a]);
    assert.equal((await cluster.plan(backups)).changes[0]?.action, 'leave');
  });

  it('reports a write that was cancelled midway as possibly written', async () => {
    const { cluster, backups } = await withAdded(['kv/a']);
    const stop = new AbortController();
    cluster.context = coreContext(stop.signal);
    cluster.onTransaction = () => {
      stop.abort();
      stop.signal.throwIfAborted();
    };
    const { outcomes, error } = await cluster.undo(backups, await cluster.plan(backups));
    assert.match(outcomes[0]?.message ?? '', /may have been written/);
    assert.equal(error?.code, 'core.cancelled');
  });

  it('plans the choices of a page for exactly the objects that they name', async () => {
    const paths = ['kv/many/', 'kv/many/a', 'kv/many/b'];
    const { cluster, backups } = await withAdded(paths);
    for (const path of paths) await cluster.write(path, 2);
    const seen = await cluster.plan(backups);
    const choices = { except: ['kv/many/b'], conflicts: { 'kv/many/': 'replace' as const } };
    const edited = await cluster.plan(backups, choicesByPath(seen, choices));
    assert.deepEqual(edited.choices, choices);
    assert.deepEqual(unseenOverwrites(seen, edited), []);
    await cluster.write('kv/many/', 3);
    const newer = await cluster.plan(backups, edited.requested);
    assert.deepEqual(unseenOverwrites(seen, newer), ['kv/many/']);
  });

  it('selects many objects by their folder', () => {
    const others = ['kv/many/theirs', 'node/one'];
    const choices = selectExactly(manyKeys, others);
    assert.deepEqual(choices, { only: ['kv/many/'], except: ['kv/many/theirs'] });
    assert.deepEqual([...others, ...manyKeys].filter(chooser(choices)), manyKeys);
  });
});
