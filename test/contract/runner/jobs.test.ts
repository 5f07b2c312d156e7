import assert from 'node:assert/strict';
import { globSync } from 'glob';
import { systems } from '../../../src/systems/registry';
import { DATABASE_TYPES } from '../../../src/databases/engines/types';
import { repositoryRoot } from '../../programs/folders';
import { CLUSTER_TYPES, DATABASES } from '../../runner/always';
import { filesUsedBy } from '../../runner/changes';
import { findJobs } from '../../runner/choose';
import { allJobs } from '../../runner/jobs';

describe('The jobs of the test runner', () => {
  const jobs = allJobs();
  const find = (pattern: string) => globSync(pattern, { cwd: repositoryRoot, posix: true });

  it('contain every test file', () => {
    const listed = new Set(jobs.flatMap(({ files }) => files));
    const unlisted = find('test/**/*.test.ts').filter((file) => !listed.has(file));
    assert.deepEqual(unlisted.sort(), find('test/host/bench/*.test.ts').sort());
  });

  it('always test each cluster type and each database', () => {
    assert.deepEqual(
      Object.keys(CLUSTER_TYPES).sort(),
      systems.flatMap(({ id }) => (id === 'openbao' ? [] : id)).sort(),
    );
    assert.deepEqual(Object.keys(DATABASES).sort(), DATABASE_TYPES.map(({ id }) => id).sort());
    const always = findJobs(jobs, ['always']).map(({ name }) => name.replace(/\.main$/, ''));
    for (const name of Object.values({ ...CLUSTER_TYPES, ...DATABASES }).flat()) {
      assert.ok(always.includes(name), name);
    }
  });

  it('leave out the variants of a file only among those that always run', () => {
    const ofFile = (name: string) =>
      findJobs(jobs, [name])
        .filter(({ files }) => files.includes('test/integration/databases/goingBack.test.ts'))
        .map(({ name, exceptTag }) => [name, exceptTag !== undefined]);
    assert.deepEqual(ofFile('always'), [['databases/goingBack.main', true]]);
    for (const name of ['all', 'databases'])
      assert.deepEqual(ofFile(name), [['databases/goingBack', false]]);
  });

  it('are found by their path too', () => {
    const paths = ['test/integration/consul/roundTrip.test.ts', 'test/integration/releases/'];
    assert.deepEqual(
      findJobs(jobs, paths).map(({ name }) => name),
      [
        'consul/roundTrip',
        'releases/dumpOnly',
        'releases/storedSamples',
        'releases/storedSchedules',
      ],
    );
  });

  it('are not found by a name that no test has', () => {
    assert.throws(() => findJobs(jobs, ['consul/round']), /No test is called consul\/round\./);
  });

  it('cover only sources that exist', () => {
    const covered = new Set(jobs.flatMap(({ suite }) => suite.covers));
    assert.deepEqual(
      [...covered].filter((start) => find(`${start}*`).length === 0),
      [],
    );
  });

  it('use the sources that their helpers import, but not what those import', () => {
    const used = filesUsedBy(['test/integration/releases/storedSamples.test.ts']);
    assert.ok(used.has('src/cli/runCli.ts'));
    assert.ok(!used.has('src/cli/program.ts'));
  });
});
