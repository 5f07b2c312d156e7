import assert from 'node:assert/strict';
import {
  dumpCommands,
  misnamedDumps,
} from '../../../../../../src/systems/docker/data/dumps/dumpCommands';
import { definitionsOf } from '../../../../../support/swarm/definitions';
import { service } from '../../../../../support/swarm/restoring';

const dumpsOf = (labels: Record<string, string>) => {
  const definitions = definitionsOf({ services: [service('db', { labels })] });
  return { dumps: dumpCommands(definitions), misnamed: misnamedDumps(definitions) };
};

describe('Labels with dump commands', () => {
  it('define dumps', () => {
    const { dumps, misnamed } = dumpsOf({
      'cluster-backup.dump': 'one',
      'cluster-backup.load': 'read',
      'cluster-backup.dump.orders_2': 'two',
      'cluster-backup.dumps': 'something else',
    });
    assert.deepEqual(
      dumps.map(({ id, command, load }) => [id, command, load]),
      [
        ['dump/db/dump', 'one', 'read'],
        ['dump/db/orders_2', 'two', undefined],
      ],
    );
    assert.deepEqual(misnamed, { left: [], incomplete: [] });
  });

  it('make the backup incomplete if their names are invalid, and a valid name is suggested', () => {
    for (const [given, better] of [
      ['a/b', 'a-b'],
      ['.hidden', 'hidden'],
      ['', 'dump'],
      ['x'.repeat(70), 'x'.repeat(63)],
    ] as const) {
      const { dumps, misnamed } = dumpsOf({ [`cluster-backup.dump.${given}`]: 'one' });
      assert.deepEqual(dumps, []);
      assert.deepEqual(misnamed.incomplete, [`dump/db/${given}`]);
      const [left] = misnamed.left;
      assert.deepEqual([left?.kind, left?.name, left?.reason], ['dump', `db/${given}`, 'notKept']);
      assert.ok(left?.message.endsWith(` to cluster-backup.dump.${better}.`), left?.message);
    }
  });
});
