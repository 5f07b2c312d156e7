import assert from 'node:assert/strict';
import type { Definition } from '../../../../../../src/systems/docker/archive/layout';
import {
  dumpCommands,
  misnamedDumps,
  unknownDumps,
  withProjectNames,
} from '../../../../../../src/systems/docker/data/dumps/dumpCommands';
import { container } from '../../../../../support/swarm/containers';

const DUMP = { 'cluster-backup.dump': 'dump' };
const composeLabels = (project: string, number: number) => ({
  'com.docker.compose.project': project,
  'com.docker.compose.service': 'db',
  'com.docker.compose.config-hash': 'abc',
  'com.docker.compose.container-number': String(number),
});
const replica = (number: number, labels: object = DUMP, running = true, project = 'shop') =>
  container(`${project}-db-${number}`, {
    labels: { ...composeLabels(project, number), ...labels },
    running,
  });
const withFields = (one: Definition, fields: object) => ({
  ...one,
  value: { ...one.value, ...fields },
});
const inheriting = (one: Definition, InheritedLabels: string[]) =>
  withFields(one, { ImageRecord: { Digests: [], InheritedLabels } });
const dumped = (...args: Parameters<typeof dumpCommands>) =>
  dumpCommands(...args).map(({ service }) => service);

describe('The containers in which dump commands run', () => {
  it('are the first running one of each Compose service', () => {
    assert.deepEqual(dumped([replica(1, DUMP, false), replica(10), replica(2)]), ['shop-db-2']);
  });

  it('include a service that does not run, so that its missing dump is reported', () => {
    assert.deepEqual(dumped([replica(2, DUMP, false), replica(1, DUMP, false)]), ['shop-db-1']);
  });

  it('include no container of "compose run"', () => {
    const oneOff = replica(0, { ...DUMP, 'com.docker.compose.oneoff': 'True' });
    assert.deepEqual(dumped([oneOff, replica(1)]), ['shop-db-1']);
  });

  it('do not depend on the labels of an image', () => {
    assert.deepEqual(dumped([inheriting(replica(1), Object.keys(DUMP))]), []);
    const stray = inheriting(replica(0, {}), Object.keys(composeLabels('shop', 0)));
    assert.deepEqual(dumped([withFields(stray, { DeployLabels: DUMP }), replica(1)]), [
      'shop-db-1',
    ]);
  });

  it('are named in the configuration by their service, with its project if that is needed', () => {
    const configured = [{ service: 'db', command: 'dump' }];
    const shop = [replica(1, {}), replica(2, {})];
    assert.deepEqual(dumped(shop, withProjectNames(shop, configured)), ['shop-db-1']);
    const both = [...shop, replica(1, {}, true, 'blog')];
    assert.deepEqual(dumped(both, withProjectNames(both, configured)), []);
    assert.match(
      unknownDumps(both, configured).left[0]?.message ?? '',
      /add the project: "shop\/db"/,
    );
    assert.deepEqual(dumped(both, [{ service: 'blog/db', command: 'dump' }]), ['blog-db-1']);
  });

  it('run no command with an unknown variable, and the backup is incomplete', () => {
    const all = [withFields(replica(1, {}), { DeployLabels: { 'cluster-backup.dump': null } })];
    assert.deepEqual(dumped(all), []);
    assert.deepEqual(misnamedDumps(all).incomplete, ['dump/shop-db-1/dump']);
  });
});
