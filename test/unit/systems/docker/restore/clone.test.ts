import assert from 'node:assert/strict';
import type { RestoreChoices } from '../../../../../src/core/model/model';
import { withChangesSelected } from '../../../../../src/core/model/restoreChoices';
import { renamableGroupOf } from '../../../../../src/sheets/restoreChanges';
import { STACK_LABEL, type SwarmManifest } from '../../../../../src/systems/docker/archive/layout';
import { serviceMounts } from '../../../../../src/systems/docker/changes/unnamed';
import type { SavedBackup } from '../../../../../src/systems/docker/data/incremental/restore/walkBackup';
import { nameMapOf } from '../../../../../src/systems/docker/objects/portable';
import { withCloneLines } from '../../../../../src/systems/docker/restore/clone/cloneLines';
import { StackClone } from '../../../../../src/systems/docker/restore/clone/stackClone';
import { moveFolders } from '../../../../../src/systems/docker/restore/folders/moveFolders';
import { listAt, objectAt, type JsonObject } from '../../../../../src/systems/shared/jsonValues';
import { definition, type EngineLists } from '../../../../support/swarm/definitions';
import {
  config,
  network,
  planOf,
  service,
  sourceWith,
  targetWith,
  volume,
  type ServiceShape,
} from '../../../../support/swarm/restoring';

const SHOP = { [STACK_LABEL]: 'shop' };
const NFS = { type: 'nfs', o: 'addr=nas', device: ':/shop' };

function web(shape: ServiceShape = {}, container: JsonObject = {}) {
  const value = service('shop_web', { labels: SHOP, ...shape });
  Object.assign(objectAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec'), container);
  return value;
}

/** Plans the clone `staging` in a swarm that has all that the backup has. */
function cloneOf(
  lists: EngineLists,
  more: RestoreChoices = {},
  facts: Partial<SwarmManifest> = {},
) {
  const saved = sourceWith(lists);
  const manifest = { ...saved.manifest, ...facts };
  const head = { manifest, definitions: saved.definitions, secrets: new Map() };
  const given = { rename: { 'stack/shop': 'staging' }, ...more };
  const clone = StackClone.of({ head, report: { facts: {} } } as unknown as SavedBackup, given);
  assert.ok(clone);
  const { definitions } = clone.backup.head;
  const choices = clone.choices(given);
  const names = nameMapOf(definitions);
  const source = moveFolders({ ...saved, ...clone.backup.head, secrets: {}, names }, choices);
  const planned = clone.withOrigins(Object.values(planOf(source, targetWith(lists), choices)));
  const { changes, items } = withCloneLines([], { clone, source, changes: planned, choices });
  return {
    changes,
    chosen: changes.flatMap(({ id, action, chosen }) => (chosen ? `${action} ${id}` : [])),
    blockers: items.flatMap(({ severity, title }) => (severity === 'blocker' ? title : [])),
    valueOf: (id: string) => definition(definitions, id).value,
  };
}

describe('the clone of a stack', () => {
  it('is planned without other stacks, and from the original instead of an earlier clone', () => {
    const earlier = service('staging_web', { labels: { [STACK_LABEL]: 'staging' }, image: 'b:2' });
    const lists = { services: [web(), earlier, service('blog')] };
    assert.deepEqual(cloneOf(lists, { conflict: 'replace' }).chosen, [
      'update service/staging_web',
    ]);
  });

  it('uses an external config as it is, also with "replace"', () => {
    const lists = { services: [web({ configs: ['tls'] })], configs: [config('tls', 'text')] };
    assert.deepEqual(cloneOf(lists, { conflict: 'replace' }).chosen, [
      'leave config/tls',
      'create service/staging_web',
    ]);
  });

  it('has a volume on its own disk in place of a share', () => {
    const VolumeOptions = { DriverConfig: { Name: 'local', Options: NFS } };
    const Mounts = [{ Type: 'volume', Source: 'files', Target: '/v', VolumeOptions }];
    const lists = { services: [web({}, { Mounts })], volumes: [volume('files', { Options: NFS })] };
    const { valueOf } = cloneOf(lists);
    const both = [valueOf('service/staging_web'), valueOf('volume/node1/staging_files')];
    assert.doesNotMatch(JSON.stringify(both), /nas/);
    assert.deepEqual(cloneOf(lists, {}, { volumes: [] }).blockers, [
      'The backup lacks the files of files',
    ]);
  });

  it('mounts the volumes that templates name', () => {
    const volumes = ['{{.Service.Name}}-{{.Task.Slot}}', 'data-{{.Task.Slot}}'];
    const lists = {
      services: [web({ volumes })],
      volumes: ['shop_web-1', 'data-1'].map((name) => volume(name)),
    };
    const { chosen, valueOf } = cloneOf(lists);
    assert.deepEqual(
      serviceMounts({ value: valueOf('service/staging_web') }).map(
        (mount) => objectAt(mount).Source,
      ),
      ['staging_web-{{.Task.Slot}}', 'staging_data-{{.Task.Slot}}'],
    );
    assert.deepEqual(chosen.filter((line) => line.includes('volume')).sort(), [
      'create volume/node1/staging_data-1',
      'create volume/node1/staging_web-1',
    ]);
  });

  it('answers to an old full name only if its settings use that', () => {
    const aliasesWith = (Env: string[]) => {
      const services = [web({ networks: ['net'] }, { Env })];
      const { valueOf } = cloneOf({ services, networks: [network('net', '10.0.1.0/24')] });
      const [attachment] = listAt(
        valueOf('service/staging_web'),
        'Spec',
        'TaskTemplate',
        'Networks',
      );
      return listAt(attachment, 'Aliases');
    };
    assert.deepEqual(aliasesWith(['URL=http://shop_web:80']), ['shop_web']);
    assert.deepEqual(aliasesWith(['URL=http://shop_web2']), []);
  });

  it('is blocked by a writable path, a socket and the network of the machine', () => {
    const bind = (Source: string, ReadOnly: boolean) => ({
      Type: 'bind',
      Source,
      Target: Source,
      ReadOnly,
    });
    const Mounts = [
      bind('/logs', false),
      bind('/etc/localtime', true),
      bind('/run/docker.sock', true),
    ];
    const lists = {
      services: [web({ networks: ['host'] }, { Mounts })],
      networks: [network('host', '', { Driver: 'host' })],
    };
    assert.deepEqual(cloneOf(lists).blockers, [
      'staging would share with shop: /logs, /run/docker.sock and the network host',
    ]);
    const moved = cloneOf(lists, { answers: { 'folder:/logs': '/other' } });
    assert.doesNotMatch(moved.blockers.join(), /logs/);
    assert.deepEqual(cloneOf(lists, { accept: ['swarm.cloneShares'] }).blockers, []);
  });

  it('keeps its ports only on request', () => {
    const lists = { services: [web({ ports: [{ TargetPort: 80, PublishedPort: 8080 }] })] };
    assert.deepEqual(cloneOf(lists).chosen, ['create service/staging_web']);
    assert.equal(cloneOf(lists, { answers: { pinPorts: 'yes' } }).changes[0]?.code, 'portTaken');
  });

  it('refuses names that the original uses, and invalid ones', () => {
    const volumes = ['shop_data', 'staging_data'];
    const lists = { services: [web({ volumes })], volumes: volumes.map((name) => volume(name)) };
    assert.throws(() => cloneOf(lists), /would have the volume staging_data, which shop uses/);
    const rename = { 'stack/shop': 'trial', 'volume/node1/shop_data': 'shop_data' };
    assert.throws(() => cloneOf(lists, { rename }), /would have the volume shop_data/);
    for (const name of ['shop', 'a/b'])
      assert.throws(
        () => cloneOf(lists, { rename: { 'stack/shop': name } }),
        /can't be restored as/,
      );
  });

  it('keeps its selection and its name field while the editor changes the name', () => {
    const lists = { services: [web(), service('shop_mailer', { labels: SHOP })] };
    const { changes } = cloneOf(lists);
    assert.equal(renamableGroupOf(changes[0], changes)?.id, 'stack/shop');
    const mailer = changes.filter(({ name }) => name === 'staging_mailer');
    const choices = {
      ...withChangesSelected({}, mailer, false),
      rename: { 'stack/shop': 'trial' },
    };
    assert.deepEqual(cloneOf(lists, choices).chosen, ['create service/trial_web']);
  });
});
