import assert from 'node:assert/strict';
import type { RestoreSource } from '../../../../../../src/systems/docker/changes/model';
import { suggestDumps } from '../../../../../../src/systems/docker/restore/dumps/suggestDumps';
import {
  planOf,
  service,
  sourceWith,
  targetWith,
  volume,
} from '../../../../../support/swarm/restoring';

const shop = {
  volumes: [volume('rows'), volume('logs')],
  services: [service('db', { volumes: ['rows', 'logs'] })],
};
const dump = { id: 'dump/db/dump', service: 'db', name: 'dump', folder: 'dumps/db/dump' };

/** A backup with a dump that lacks the content of some volumes. */
function backup(lacking: readonly string[], more: Partial<RestoreSource> = {}): RestoreSource {
  const source = sourceWith(shop);
  return {
    ...source,
    manifest: { ...source.manifest, dumps: [dump] },
    dumps: new Map([[dump.id, { folder: dump.folder, sha256: 'ab'.repeat(32), bytes: 9 }]]),
    contents: new Map([...source.contents].filter(([id]) => !lacking.includes(id))),
    ...more,
  };
}

function offered(source: RestoreSource, choices = {}) {
  return suggestDumps(source, Object.values(planOf(source, targetWith({}), choices)));
}

describe('A restore of a backup with dumps', () => {
  it('offers no dump if the volumes of the service are restored', () => {
    assert.deepEqual(offered(backup([])), []);
  });

  it('offers the dump if the restored files were read live', () => {
    const live = [...backup([]).contents].map(
      ([id, one]) => [id, { ...one, isReadLive: true }] as const,
    );
    const [item] = offered(backup([], { contents: new Map(live) }));
    assert.equal(item?.severity, 'warning');
    assert.match(item.detail ?? '', /volume\/node1\/rows .*were read while db ran.*dump\/db\/dump/);
  });

  it('offers the dump if a volume is not in the backup, and says that it is not loaded now', () => {
    const [item, ...others] = offered(backup(['volume/node1/rows']));
    assert.deepEqual(others, []);
    assert.deepEqual([item?.severity, item?.code], ['warning', 'swarm.dumpInstead']);
    assert.match(item?.title ?? '', /\bdb\b.* load the dump afterwards/);
    assert.match(item?.detail ?? '', /volume rows can't be restored.* dump\/db\/dump/);
    assert.match(item?.detail ?? '', /not load .*when the service runs/);
    assert.deepEqual(item?.afterwards, {
      action: 'Load Dump…',
      only: [{ kind: 'dump', name: 'db/dump' }],
    });
  });

  it('offers the dump if a volume is incomplete or its node is gone', () => {
    const whole = backup([]);
    const [id = '', content] = [...whole.contents][0] ?? [];
    const cut = {
      folder: '',
      sha256: undefined,
      bytes: 1,
      ...content,
      refused: { code: 'snapshot.incomplete', message: 'x' },
    };
    const contents = new Map([...whole.contents, [id, cut]]);
    assert.equal(offered(backup([], { contents })).length, 1);
    const away = targetWith({}, { nodes: [] });
    assert.equal(suggestDumps(whole, Object.values(planOf(whole, away))).length, 1);
  });

  it('offers no incomplete dump, and no dump of a service that was not selected', () => {
    const folder = dump.folder;
    const dumps = new Map([
      [
        dump.id,
        { folder, sha256: 'a', bytes: 9, refused: { code: 'snapshot.incomplete', message: 'x' } },
      ],
    ]);
    assert.deepEqual(offered(backup(['volume/node1/rows'], { dumps })), []);
    const choices = { only: [{ kind: 'volume', name: 'node1/logs' }] };
    assert.deepEqual(offered(backup(['volume/node1/rows']), choices), []);
  });
});
