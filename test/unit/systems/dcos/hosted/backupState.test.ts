import assert from 'node:assert/strict';
import {
  findBusyBackup,
  toHostedBackup,
  labelOf,
} from '../../../../../src/systems/dcos/hosted/backupState';
import { versionLines } from '../../../../../src/systems/dcos/hosted/plans';
import { RestoreWatch } from '../../../../../src/systems/dcos/hosted/hostedBackups';
import {
  backupSchema,
  backupsSchema,
  dcosErrorText,
} from '../../../../../src/systems/dcos/api/apiSchemas';

const UUID = '0f8fad5b-d9cb-469f-a165-70867728950e';
const ID = `nightly-${UUID}`;
const wire = (more: Record<string, unknown> = {}) =>
  backupSchema.parse({
    id: ID,
    dcos_version: '2.1',
    timestamp: '2019-03-18T23:06:41.836197172Z',
    status: 'STATUS_READY',
    component_status: { marathon: { status: 'STATUS_READY' } },
    ...more,
  });

describe('DC/OS: a backup as the service reports it', () => {
  it('is named by its label, and keeps all fields of the response', () => {
    const told = toHostedBackup(wire({ size: 12, owner: { uid: 'me' }, empty: null }));
    assert.equal(told.id, ID);
    assert.equal(told.name, 'nightly');
    assert.equal(told.state, 'ready');
    assert.equal(told.restore, true);
    assert.equal(told.created, '2019-03-18T23:06:41.836197172Z');
    assert.deepEqual(told.parts, [{ name: 'marathon', state: 'ready', stateText: 'STATUS_READY' }]);
    assert.equal(told.restores, undefined);
    assert.deepEqual(told.facts, [
      ['DC/OS version', '2.1'],
      ['Timestamp', '2019-03-18T23:06:41.836197172Z'],
      ['size', '12'],
      ['owner', '{"uid":"me"}'],
    ]);
  });

  it('may have only an ID, or an unknown status', () => {
    const bare = toHostedBackup(backupSchema.parse({ id: 'foo' }));
    assert.equal(bare.name, 'foo');
    assert.equal(bare.state, 'unknown');
    assert.equal(bare.stateText, 'not reported');
    assert.match(String(bare.restore), /unknown/);
    const odd = toHostedBackup(
      wire({ status: 'STATUS_PURGING', component_status: { marathon: 'STATUS_ERROR', x: 3 } }),
    );
    assert.equal(odd.state, 'unknown');
    assert.equal(odd.stateText, 'STATUS_PURGING');
    assert.deepEqual(
      odd.parts?.map(({ name, state }) => [name, state]),
      [
        ['marathon', 'failed'],
        ['x', 'unknown'],
      ],
    );
    assert.deepEqual(backupsSchema.parse(null), []);
    assert.equal(backupsSchema.safeParse({ errors: [] }).success, false);
  });

  it('has its failure reason, whichever field contains it', () => {
    for (const key of ['error', 'message', 'failureReason', 'whatever']) {
      const failed = toHostedBackup(
        wire({
          status: 'STATUS_ERROR',
          component_status: { marathon: { status: 'STATUS_ERROR', [key]: 'no leader' } },
        }),
      );
      assert.equal(failed.state, 'failed');
      assert.equal(failed.error, 'marathon: no leader');
      assert.equal(failed.parts?.[0]?.error, 'no leader');
      assert.match(String(failed.restore), /failed/);
      // The failure does not hide any facts.
      assert.ok(failed.facts.some(([name]) => name === `marathon: ${key}`));
    }
    const above = toHostedBackup(wire({ status: 'STATUS_ERROR', errors: ['disk full', 'x'] }));
    assert.equal(above.error, 'disk full; x');
    assert.equal(toHostedBackup(wire({ status: 'STATUS_ERROR' })).error, undefined);
  });

  it('has restores, reported as an object, a list or a map', () => {
    const marathon = { component_status: { marathon: { status: 'STATUS_RESTORING' } } };
    const [one] = toHostedBackup(wire({ restores: marathon })).restores ?? [];
    assert.equal(one?.state, 'restoring');
    assert.equal(one.stateText, 'marathon STATUS_RESTORING');
    assert.deepEqual(one.parts, [
      { name: 'marathon', state: 'restoring', stateText: 'STATUS_RESTORING' },
    ]);
    const list = toHostedBackup(
      wire({
        restores: [
          { ...marathon, timestamp: '2020-01-01T00:00:00.2Z' },
          {
            component_status: { marathon: { status: 'STATUS_ERROR', error: 'gone' } },
            timestamp: '2020-01-01T00:00:00.10Z',
          },
          { status: 'STATUS_READY', timestamp: '2020-01-01T00:00:00.3Z' },
        ],
      }),
    );
    assert.deepEqual(
      list.restores?.map(({ state }) => state),
      ['ready', 'restoring', 'failed'],
    );
    assert.equal(list.restores[2]?.error, 'marathon: gone');
    // Without times, the last one in the list counts as the newest.
    const untimed = wire({ restores: [{ status: 'STATUS_ERROR' }, { status: 'STATUS_READY' }] });
    assert.equal(toHostedBackup(untimed).restores?.[0]?.state, 'ready');
    const byKey = toHostedBackup(wire({ restores: { r1: { status: 'STATUS_READY', by: 'me' } } }));
    assert.equal(byKey.restores?.[0]?.state, 'ready');
    assert.ok(byKey.facts.some(([name, value]) => name === 'restore r1: by' && value === 'me'));
    for (const odd of [null, 'x', 7, [], {}, ['x'], { a: 1 }]) {
      assert.equal(
        toHostedBackup(wire({ restores: odd })).restores,
        undefined,
        JSON.stringify(odd),
      );
    }
  });

  it('counts as busy even if only its restores say so', () => {
    const marathon = { component_status: { marathon: { status: 'STATUS_RESTORING' } } };
    const restoring = wire({ restores: marathon });
    assert.equal(findBusyBackup([wire(), restoring])?.id, restoring.id);
    assert.match(String(toHostedBackup(restoring).restore), /being restored/);
    assert.equal(findBusyBackup([wire(), wire({ status: 'STATUS_ERROR' })]), undefined);
    assert.notEqual(findBusyBackup([wire({ status: 'STATUS_BACKING_UP' })]), undefined);
  });

  it('has a label that may itself contain dashes', () => {
    assert.equal(labelOf(`a-b-${UUID}`), 'a-b');
    assert.equal(labelOf(UUID), UUID);
    assert.equal(labelOf('foo'), 'foo');
  });
});

describe('DC/OS: the result of a restore', () => {
  const restores = (status: string, more: object = {}) => ({
    restores: { component_status: { marathon: { status, ...more } } },
  });

  it('comes from the restores field if present, although the backup stays ready', () => {
    const watch = new RestoreWatch(wire());
    assert.equal(watch.poll(wire()), undefined);
    assert.equal(watch.hasStarted, false);
    assert.equal(watch.poll(wire(restores('STATUS_RESTORING'))), undefined);
    assert.equal(watch.hasStarted, true);
    assert.equal(watch.poll(wire(restores('STATUS_READY'))), 'ready');
  });

  it('is not taken from an earlier restore', () => {
    const before = wire(restores('STATUS_READY'));
    const watch = new RestoreWatch(before);
    assert.equal(watch.poll(before), undefined);
    assert.equal(watch.hasStarted, false);
    assert.equal(watch.poll(wire(restores('STATUS_RESTORING'))), undefined);
    // The same response as before, but it now describes another restore.
    assert.equal(watch.poll(before), 'ready');
  });

  it('comes from the backup’s own status if there is no restores field', () => {
    const watch = new RestoreWatch(wire());
    assert.equal(watch.poll(wire({ status: 'STATUS_RESTORING' })), undefined);
    assert.equal(watch.poll(wire()), 'ready');
    const failing = new RestoreWatch(wire());
    failing.poll(wire({ status: 'STATUS_RESTORING' }));
    assert.equal(failing.poll(wire({ status: 'STATUS_ERROR' })), 'failed');
  });

  it('is pending while either status says restoring', () => {
    const watch = new RestoreWatch(wire());
    const both = { status: 'STATUS_RESTORING', ...restores('STATUS_READY') };
    assert.equal(watch.poll(wire(both)), undefined);
    assert.equal(watch.poll(wire(restores('STATUS_RESTORING'))), undefined);
    assert.equal(watch.poll(wire(restores('STATUS_ERROR', { error: 'x' }))), 'failed');
  });

  it('is blocked if another release made the backup', () => {
    assert.deepEqual(versionLines('1.10', '1.10.4'), []);
    assert.deepEqual(versionLines('2.1.0', '2.1.0'), []);
    assert.deepEqual(versionLines('2.1.0', '2.1.3'), []);
    assert.deepEqual(versionLines('', '2.1.0'), []);
    assert.deepEqual(versionLines('2.1', undefined), []);
    assert.deepEqual(
      versionLines('1.1', '1.10').map(({ severity, code }) => [severity, code]),
      [['blocker', 'dcos.version']],
    );
  });
});

describe('DC/OS: error messages', () => {
  it('are extracted from each service’s JSON format, and never from HTML', () => {
    assert.equal(dcosErrorText('{"errors":["no such id","and more"]}'), 'no such id; and more');
    assert.equal(dcosErrorText('{"title":"Unauthorized","description":"no"}'), 'Unauthorized; no');
    assert.equal(dcosErrorText('{"message":"not found"}'), 'not found');
    assert.equal(dcosErrorText('<html>'), undefined);
    assert.equal(dcosErrorText('{}'), undefined);
    assert.equal(dcosErrorText('[]'), undefined);
  });
});
