import assert from 'node:assert/strict';
import { systems } from '../../../src/systems/registry';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { MissingPart } from '../../programs/missingPart';
import { startClusters } from '../../sandbox/clusters';
import { startDcosMockCluster } from '../../sandbox/mockClusters';
import { parseOptions } from '../../sandbox/options';

describe('The samples of npm start', () => {
  const samplesOf = (...args: string[]) => parseOptions(args).samples;

  it('are two, and each option adds to them', () => {
    assert.deepEqual(samplesOf(), ['consul', 'compose']);
    assert.deepEqual(samplesOf('--with', 'nomad'), ['consul', 'compose', 'nomad']);
    assert.deepEqual(samplesOf('--with=etcd,Vault', 'nomad').slice(2), ['nomad', 'vault', 'etcd']);
    assert.throws(() => samplesOf('--with', 'nomda'), /no sample "nomda"/);
  });

  it('include each cluster type, and a server', () => {
    const types = samplesOf('--with', 'all').map((name) => name.replace('compose', 'docker'));
    // OpenBao has no package here, and is treated like Vault.
    assert.deepEqual(
      [...types, 'openbao'].sort(),
      [...systems.map(({ id }) => id), 'server'].sort(),
    );
  });

  it('start without those that can’t run here, and say in one line what to do', async () => {
    const work = await temporaryFolder('sandbox');
    const stops = [work.remove];
    const failing = (error: Error) => () => Promise.reject(error);
    try {
      const { clusters, missing } = await startClusters(
        work.path,
        noLog,
        (stop) => stops.unshift(stop),
        {
          nomad: failing(new MissingPart('nomad', 'Install micromamba.')),
          vault: failing(new MissingPart('vault', 'Not installed: Error: a long\noutput')),
          etcd: failing(new Error('it ended:\na long output')),
          dcos: startDcosMockCluster,
        },
      );
      assert.deepEqual(
        clusters.map(({ name }) => name),
        ['dcos-mock'],
      );
      assert.deepEqual(missing, [
        'The sample "nomad" is left out. It needs nomad. Install micromamba.',
        'The sample "vault" is left out. vault could not be installed. To see why, run "npm start -- --verbose".',
        'The sample "etcd" is left out. To see why, run "npm start -- --verbose".',
      ]);
    } finally {
      for (const stop of stops) await stop();
    }
  });
});
