import assert from 'node:assert/strict';
import type { RestoreChoices } from '../../../../../src/core/model/model';
import type {
  RestoreSource,
  RestoreTarget,
  VolumeState,
} from '../../../../../src/systems/docker/changes/model';
import {
  nameUnnamedVolumes,
  servicesToName,
} from '../../../../../src/systems/docker/restore/volumes/nameVolumes';
import { planObjects } from '../../../../../src/systems/docker/restore/plan/planner';
import { serviceMounts } from '../../../../../src/systems/docker/changes/unnamed';
import {
  taskSlotOf,
  type MountedBy,
} from '../../../../../src/systems/docker/inventory/unnamedVolumes';
import { node, service, sourceWith, targetWith, volume } from '../../../../support/swarm/restoring';

const A = 'a'.repeat(64);
const B = 'b'.repeat(64);

/** A backup of the service `store`, whose tasks had unnamed volumes at /data/db. */
function backupOf(users: Record<string, MountedBy>, replicas = 1): RestoreSource {
  const source = sourceWith({
    nodes: [node('node1')],
    volumes: Object.keys(users).map((name) =>
      volume(name, { Labels: { 'com.docker.volume.anonymous': '' } }),
    ),
    services: [service('store', { mode: { Replicated: { Replicas: replicas } } })],
  });
  const volumes = Object.entries(users).map(([name, mountedBy]) => ({
    id: `volume/node1/${name}`,
    node: 'node1',
    name,
    driver: 'local',
    folder: name,
    services: ['store'],
    mountedBy,
  }));
  return { ...source, manifest: { ...source.manifest, volumes } };
}

const db = (slot?: number): MountedBy => ({
  service: 'store',
  path: '/data/db',
  ...(slot === undefined ? {} : { slot }),
});

/** Like `planWith`, but without requests to engines. */
function plan(
  source: RestoreSource,
  target: RestoreTarget,
  choices: RestoreChoices = {},
  states: Record<string, VolumeState> = {},
) {
  const input = { source, target, choices, payloads: {} };
  const facts = { images: new Map(), contents: new Map(Object.entries(states)) };
  const services = servicesToName(input, planObjects({ ...input, facts }));
  const named = nameUnnamedVolumes(input, services);
  const changes = planObjects({ ...input, source: named, facts });
  const byId = Object.fromEntries(changes.map((change) => [change.id, change]));
  const store = named.definitions.find(({ id }) => id === 'service/store');
  return { byId, mounts: store === undefined ? [] : serviceMounts(store), named };
}

describe('anonymous volumes of a swarm', () => {
  it('are restored with a name that the service mounts', () => {
    const { byId, mounts, named } = plan(backupOf({ [A]: db(1) }), targetWith({}));
    const change = byId[`volume/node1/${A}`];
    assert.deepEqual([change?.action, change?.target], ['create', 'store-data-db-1']);
    assert.match(change?.reason ?? '', /The service store mounts it at \/data\/db/);
    assert.equal(change?.name, A);
    assert.deepEqual(mounts, [
      { Type: 'volume', Source: 'store-data-db-{{.Task.Slot}}', Target: '/data/db' },
    ]);
    // Otherwise `docker volume prune` would delete the volume.
    const labels = named.definitions.find(({ kind }) => kind === 'volume')?.value['Labels'];
    assert.deepEqual(labels, {});
  });

  it('get a number for each task, starting at 1', () => {
    const { byId } = plan(backupOf({ [A]: db(5), [B]: db(2) }, 2), targetWith({}));
    assert.equal(byId[`volume/node1/${A}`]?.target, 'store-data-db-2');
    assert.equal(byId[`volume/node1/${B}`]?.target, 'store-data-db-1');
  });

  it('have the same name on all nodes if the service is global', () => {
    const { byId, mounts } = plan(backupOf({ [A]: db() }), targetWith({}));
    assert.equal(byId[`volume/node1/${A}`]?.target, 'store-data-db');
    assert.equal((mounts[0] as { Source: string }).Source, 'store-data-db');
  });

  it('stay as they are while nothing has changed', () => {
    const source = backupOf({ [A]: db(1) });
    const target = targetWith({ volumes: [volume(A)], services: [service('store')] });
    const labels = { Labels: { 'com.docker.volume.anonymous': '' } };
    const same = {
      ...target,
      ...targetWith({ volumes: [volume(A, labels)], services: [service('store')] }),
    };
    for (const conflict of ['skip', 'replace', 'rename'] as const) {
      const { byId } = plan(source, same, { conflict }, { [`volume/node1/${A}`]: 'same' });
      assert.equal(byId[`volume/node1/${A}`]?.action, 'leave', conflict);
      assert.equal(byId['service/store']?.action, 'leave', conflict);
    }
  });

  it('are a conflict while the service has other data, and replace it together with the service', () => {
    const source = backupOf({ [A]: db(1) });
    const target = targetWith({ services: [service('store')] });
    const skipped = plan(source, target).byId;
    assert.equal(skipped[`volume/node1/${A}`]?.action, 'conflict');
    assert.equal(skipped['service/store']?.action, 'leave');
    const replaced = plan(source, target, { conflict: 'replace' }).byId;
    assert.equal(replaced[`volume/node1/${A}`]?.target, 'store-data-db-1');
    assert.deepEqual(
      [replaced['service/store']?.action, replaced['service/store']?.stops],
      ['update', ['store']],
    );
    const only = [{ kind: 'volume', name: `node1/${A}` }];
    const alone = plan(source, target, { conflict: 'replace', only }).byId;
    assert.equal(alone[`volume/node1/${A}`]?.code, 'dependencyMissing');
  });

  it('are left alone by a later restore once they have been named', () => {
    const source = backupOf({ [A]: db(1) });
    const { named } = plan(source, targetWith({}));
    const target = { ...targetWith({}) };
    const definitions = [
      ...target.definitions,
      ...named.definitions.filter(({ kind }) => kind !== 'node'),
    ];
    const there = definitions.map((one) =>
      one.kind === 'volume' ? { ...one, id: `volume/node1/${one.name}` } : one,
    );
    const again = plan(
      source,
      { ...target, definitions: there },
      {},
      {
        'volume/node1/store-data-db-1': 'same',
      },
    ).byId;
    assert.equal(again[`volume/node1/${A}`]?.action, 'leave');
    assert.equal(again['service/store']?.action, 'leave');
  });

  it('pin their task to its node, and block replicas on several nodes only for a database', () => {
    const source = backupOf({ [A]: db(1) });
    const two = targetWith({ nodes: [node('node1'), node('node2')] });
    assert.match(plan(source, two).byId['service/store']?.reason ?? '', /keeps it on node1/);

    const both = backupOf({ [A]: db(1), [B]: db(2) }, 2);
    const toNode2 = <T extends { id: string; name: string }>(one: T): T =>
      one.name === B ? { ...one, id: `volume/node2/${B}`, node: 'node2' } : one;
    const spread = {
      ...both,
      definitions: both.definitions.map(toNode2),
      contents: new Map(
        [...both.contents].map(([id, content]) => [
          id.replace(`node1/${B}`, `node2/${B}`),
          content,
        ]),
      ),
      manifest: { ...both.manifest, volumes: both.manifest.volumes.map(toNode2) },
    };
    const stateless = plan(spread, two);
    assert.deepEqual([stateless.byId['service/store']?.action, stateless.mounts], ['create', []]);
    assert.match(stateless.byId[`volume/node2/${B}`]?.reason ?? '', /keepUnnamed=yes/);
    const kept = plan(spread, two, { answers: { keepUnnamed: 'yes' } });
    assert.equal(kept.byId[`volume/node2/${B}`]?.action, 'create');

    const dumps = [{ id: 'dump/store/all', service: 'store', name: 'all', folder: 'all' }];
    const database = { ...spread, manifest: { ...spread.manifest, dumps } };
    const change = plan(database, two).byId['service/store'];
    assert.deepEqual(
      [change?.action, change?.code, change?.acceptable],
      ['cannot', 'volumeSplit', true],
    );
    assert.match(change?.reason ?? '', /node1.* node2.* another node .*empty volume/);
  });

  it('have a note that no service will mount them if the backup does not know the service', () => {
    const source = sourceWith({ volumes: [volume(A)], services: [service('store')] });
    const change = plan(source, targetWith({})).byId[`volume/node1/${A}`];
    assert.match(change?.reason ?? '', /no service will mount it/);
  });

  it('are distinguished by the slot in the task name', () => {
    assert.equal(taskSlotOf('store.12.k3xabcdefghijklmnopqrstuv'), 12);
    assert.equal(taskSlotOf('store.k3xabcdefghijklmnopqrstuv.abc'), undefined);
  });
});
