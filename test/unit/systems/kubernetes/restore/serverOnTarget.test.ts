import assert from 'node:assert/strict';
import type { DatabaseDump } from '../../../../../src/systems/kubernetes/archive/storedData';
import type { Cluster } from '../../../../../src/systems/kubernetes/cluster/cluster';
import type { KubernetesObject } from '../../../../../src/systems/kubernetes/objects/object';
import { serverOnTarget } from '../../../../../src/systems/kubernetes/restore/data/serverOnTarget';
import type { Step } from '../../../../../src/systems/kubernetes/restore/step';

const FOLDER = '/var/lib/postgresql/data';
const dump: DatabaseDump = {
  namespace: 'shop',
  workload: 'db-1',
  name: 'postgres',
  container: 'main',
  contents: { databases: [], tables: [] },
  pod: { user: { pod: 'db-1' }, pullSecrets: ['of-account'], isReadOnly: false },
  database: {
    type: 'postgres',
    version: '17',
    folder: FOLDER,
    folderVariable: 'PGDATA',
    uid: 999,
    gid: 999,
    files: [],
    settings: {},
    image: { name: 'postgres:17' },
    place: 'volume/shop/data-db-1',
    mount: { path: '', target: FOLDER },
    hasFiles: false,
  },
};

const claimWith = (mode: string, phase = 'Bound') => ({
  spec: { accessModes: [mode] },
  status: { phase },
});
const CLAIMS: Record<string, object | undefined> = {
  shared: claimWith('ReadWriteMany'),
  attached: claimWith('ReadWriteOnce'),
  pending: claimWith('ReadOnlyMany', 'Pending'),
  missing: undefined,
};

function statefulSet(container: object, volume = 'data'): KubernetesObject {
  const volumeMounts = [{ name: volume, mountPath: '/var/lib/postgresql/', subPath: 'pg' }];
  const spec = {
    imagePullSecrets: [{ name: 'own' }],
    volumes: [
      { name: 'words', configMap: { name: 'words' } },
      ...Object.keys(CLAIMS).map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ],
    containers: [{ name: 'main', image: 'postgres:18', volumeMounts, ...container }],
  };
  const volumeClaimTemplates = [{ metadata: { name: volume } }];
  return {
    kind: 'StatefulSet',
    metadata: { name: 'db', namespace: 'shop' },
    spec: { replicas: 2, volumeClaimTemplates, template: { spec } },
  };
}

function podFor(live: KubernetesObject[], steps: object[] = [], followsServer = false) {
  const cluster = {
    get: ({ ref }: Step) => Promise.resolve(CLAIMS[ref.name]),
    list: ({ kind }: { kind: string }) => Promise.resolve(kind === 'StatefulSet' ? live : []),
  };
  return serverOnTarget(cluster as unknown as Cluster, steps as Step[], dump, followsServer);
}

describe('The pod that loads a dump', () => {
  it('is like the server of the backup if no workload exists', async () => {
    const { claim, database } = await podFor([]);
    assert.deepEqual([claim, database.image], ['data-db-1', 'postgres:17']);
    assert.deepEqual(database.env, [{ name: 'PGDATA', value: FOLDER }]);
  });

  it('has the image, the mount and the pull secrets of the workload that is kept', async () => {
    const { database } = await podFor([statefulSet({})]);
    assert.equal(database.image, 'postgres:18');
    assert.deepEqual(database.mount, { target: '/var/lib/postgresql', path: 'pg' });
    assert.deepEqual(database.pullSecrets, ['own', 'of-account']);
    assert.deepEqual(database.env, []);
  });

  it('has the image of the workload that is restored', async () => {
    const wanted = statefulSet({ image: 'postgres:17.1' });
    const step = { action: 'replace', ref: { namespace: 'shop' }, wanted };
    assert.equal((await podFor([statefulSet({})], [step])).database.image, 'postgres:17.1');
  });

  it('gets no other variable than that of the data folder', async () => {
    const env = [
      { name: 'PASSWORD', value: 'made up' },
      { name: 'PGDATA', value: '/var/lib/postgresql/$(NAME)' },
    ];
    const { database } = await podFor([statefulSet({ env })]);
    assert.deepEqual(database.env, [{ name: 'PGDATA', value: FOLDER }]);
  });

  it('reads the other mounts of the server, except those in its data folder', async () => {
    const volumeMounts = [
      { name: 'data', mountPath: FOLDER },
      { name: 'words', mountPath: '/usr/share/words' },
      { name: 'words', mountPath: `${FOLDER}/words` },
    ];
    const { database } = await podFor([statefulSet({ volumeMounts })]);
    assert.deepEqual(
      database.otherMounts?.map(({ mount }) => mount),
      [{ name: 'server-1', mountPath: '/usr/share/words', readOnly: true }],
    );
  });

  it('reads only those other claims that cannot keep it from starting', async () => {
    const volumeMounts = [
      { name: 'data', mountPath: FOLDER },
      { name: 'shared', mountPath: '/part', subPath: 'part' },
      ...Object.keys(CLAIMS).map((name) => ({ name, mountPath: `/${name}` })),
      { name: 'shared', mountPath: '/again' },
    ];
    const { database } = await podFor([statefulSet({ volumeMounts })]);
    assert.deepEqual(
      database.otherMounts?.map(({ volume }) => volume),
      [{ name: 'server-2', persistentVolumeClaim: { claimName: 'shared', readOnly: true } }],
    );
  });

  it('uses the present claim of the server only if the dump is restored alone', async () => {
    const moved = [statefulSet({}, 'newer')];
    assert.equal((await podFor(moved, [], true)).claim, 'newer-db-1');
    assert.equal((await podFor(moved)).claim, 'data-db-1');
  });
});
