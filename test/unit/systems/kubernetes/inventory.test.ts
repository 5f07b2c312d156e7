import assert from 'node:assert/strict';
import { latin1ToRaw } from '../../../../src/core/util/fileName';
import type { DataContent } from '../../../../src/core/model/incrementalData';
import { nextInventory } from '../../../../src/core/protection/nextInventory';
import { selectionOf } from '../../../../src/systems/kubernetes/archive/selection';
import { InventoryCollector } from '../../../../src/systems/kubernetes/backup/inventory';
import type { KubernetesObject } from '../../../../src/systems/kubernetes/objects/object';
import { unpackRequest } from '../../../../src/systems/kubernetes/restore/data/fill';
import type { Settings } from '../../../../src/systems/kubernetes/settings';

const ID = 'volume/shop/data';
const content = { id: ID, files: 0, links: 0, bytes: 0 } as DataContent;
const spec = {
  volumes: [
    { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
    { name: 'host', hostPath: { path: '/srv' } },
  ],
  containers: [
    {
      volumeMounts: [
        { name: 'data', mountPath: '/data' },
        { name: 'host', mountPath: '/data/db' },
        { name: 'host', mountPath: '/data2' },
      ],
    },
  ],
};

function inventoryOf(settings: Partial<Settings>, objects: Record<string, object>, title?: string) {
  const surveyed = {
    discovery: { resources: [], unavailable: [], allVersions: [] },
    namespaces: ['shop', 'ci'],
  };
  const collector = new InventoryCollector(settings, selectionOf(settings, []), surveyed);
  for (const [resource, fields] of Object.entries(objects)) {
    const ref = { resource, namespace: 'shop', name: 'data' };
    collector.note(ref, { metadata: ref, ...fields } as KubernetesObject);
  }
  const incremental = { repositories: [], contents: [content], added: 0 };
  const volumes = [{ namespace: 'shop', claim: 'data', wasInUse: true }];
  const noticed = title === undefined ? [] : [{ place: ID, title, path: '', bytes: 0 }];
  return collector.finish({ incremental, volumes, dumps: [] }, [], [], {
    noticed,
    servers: [],
    unasked: [],
  });
}

const lacks = (...args: Parameters<typeof inventoryOf>) =>
  inventoryOf(...args).lacking.map(({ id, cause }) => `${id} ${cause}`);

describe('The inventory of a Kubernetes backup', () => {
  it('names a database that is only read live, unless its pod has a dump or needs none', () => {
    const stateOf = (settings: Partial<Settings>, annotations = {}) => {
      const metadata = { namespace: 'shop', name: 'db-0', annotations };
      const pods = { kind: 'Pod', metadata, spec };
      const { databases = [], lacking } = inventoryOf(settings, { pods }, 'PostgreSQL');
      return [...databases.map(({ state }) => state), ...lacking.map(({ cause }) => cause)];
    };
    assert.deepEqual(stateOf({}), ['live', 'liveDatabase']);
    assert.deepEqual(stateOf({ databases: true }), ['live', 'databaseNotDumped']);
    assert.deepEqual(stateOf({ databases: { 'shop/db': { dump: false } } }), ['declined']);
    assert.deepEqual(stateOf({}, { 'cluster-backup.dump': 'pg_dumpall' }), ['ownDump']);
  });

  it('does not count a claim as lost if its pause has failed, or it was not read whole', () => {
    const causesWith = (flags: object) => {
      const discovery = { resources: [], unavailable: [], allVersions: [] };
      const collector = new InventoryCollector({}, selectionOf({}, []), {
        discovery,
        namespaces: [],
      });
      const incremental = {
        repositories: [],
        contents: [{ ...content, files: 2, bytes: 6 }],
        added: 0,
      };
      const data = { incremental, volumes: [], dumps: [] };
      const inventory = nextInventory(collector.finish(data, [], []), []);
      const earlier = {
        id: 'A',
        created: '2026-01-01T00:00:00Z',
        origin: { kind: 'manual' },
        inventory,
      } as const;
      const found = collector.finish(data, [{ reason: 'dataFailed', resource: ID, ...flags }], []);
      return nextInventory(found, [earlier]).lost?.map(({ cause }) => cause);
    };
    assert.equal(causesWith({ isStored: true }), undefined);
    // This only keeps the earlier backup, and is no reason of the verdict.
    assert.deepEqual([causesWith({ isPartial: true }), causesWith({})], [['unread'], ['unread']]);
  });

  it('names a volume inside a claim, also while no pod runs', () => {
    const deployment = { kind: 'Deployment', spec: { replicas: 0, template: { spec } } };
    assert.deepEqual(lacks({}, { 'deployments.apps': deployment }), [
      'mount/shop/data/data/db mountedOver',
    ]);
  });

  it('names a claim without files only while a pod uses it', () => {
    const pods = { kind: 'Pod', spec, status: { phase: 'Running' } };
    assert.equal(lacks({}, { pods }).at(-1), `${ID} noFiles`);
  });

  it('names the exclusions that match nothing', () => {
    assert.deepEqual(lacks({ namespaces: { exclude: ['ci', 'typo'] } }, {}), [
      'namespaces.exclude/typo unusedExclusion',
    ]);
  });

  it('does not take an annotation for the decision to give up earlier backups', () => {
    const metadata = { name: 'data', annotations: { 'cluster-backup.data': 'false' } };
    const found = inventoryOf(
      {},
      { persistentvolumeclaims: { metadata, spec: { volumeName: 'v' } } },
    );
    assert.deepEqual([found.excluded, found.isExcluded(ID)], [[ID], false]);
  });
});

describe('The restore of a claim with unreadable files', () => {
  const keeps = (unread: string[], name: string) =>
    unpackRequest({ content: { ...content, unread } }, '').isLeftAlone?.(
      latin1ToRaw(name),
      undefined,
      undefined,
    );

  it('keeps these files, and all that it lacks if their names are not known', () => {
    assert.deepEqual(
      [keeps(['a'], 'a/b'), keeps(['a'], 'ab'), keeps(['a', ''], 'ab')],
      [true, false, true],
    );
  });
});
