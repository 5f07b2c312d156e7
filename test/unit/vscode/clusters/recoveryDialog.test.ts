import assert from 'node:assert/strict';
import { storedConfigurationSchema } from '../../../../src/core/config/storedEntry';
import { parseConfig } from '../../../../src/core/config/parse';
import { rehearsalsOff, withRehearsalsOn } from '../../../../src/core/config/rehearsalsOff';
import type { ClusterAtLocation } from '../../../../src/runtime/newMachine/findClusters';
import {
  proposeCluster,
  withRecoveredCluster,
} from '../../../../src/runtime/newMachine/recoveredCluster';
import { systems } from '../../../../src/systems/registry';
import { recoveryDialog } from '../../../../src/vscode/clusters/recoveryDialog';

const file = '/etc/cluster-backup.jsonc';
const schedules = [
  { interval: '1d', count: 7 },
  { interval: '1w', count: 4 },
  { interval: '1M', count: 12 },
];
const weekly = { every: '1w' };

function recover(fields: object, isTest = false) {
  const backups = [{ id: 'A', created: Date.now(), bytes: 2000 }];
  const machines: ClusterAtLocation['machines'] = [];
  const found = {
    name: 'shop',
    system: 'docker',
    backups,
    machines,
    restorable: 'A',
  } as ClusterAtLocation;
  const entry = { system: 'docker', host: 'unix:///run/shop.sock', databases: true, ...fields };
  const stored = storedConfigurationSchema.parse({
    version: 1,
    written: new Date().toISOString(),
    entry,
  });
  const proposed = proposeCluster('s3://backups/clusters', found, { stored, publicKey: undefined });
  const { connection } = proposed;
  const encryption = { passphrase: { secret: 'shop.passphrase' } };
  const answers = { file, connection, backupFolder: undefined, encryption, isTest };
  const { text, config } = withRecoveredCluster('', proposed, answers, '/backups');
  return { text, config, dialog: recoveryDialog(proposed, config, connection) };
}

describe('a recovery in the editor', () => {
  it('says in words what is added, and can be confirmed without the details', () => {
    const { dialog } = recover({
      policy: { schedules, verify: { every: '30d' }, rehearse: weekly },
      folders: { include: ['/srv/shop'] },
    });
    assert.equal(dialog.unabridged, undefined);
    assert.match(dialog.detail ?? '', /plan opens next[^]*7 daily[^]*Host: unix:\/\/\/run/);
    assert.match(
      dialog.more ?? '',
      /rehearsals[^]*Folders: include \/srv\/shop\nVerify: every 30d/,
    );
    assert.doesNotMatch(`${dialog.detail} ${dialog.more}`, /["{}]|drill/);
  });

  it('only reads the location if the user says that it is a test', () => {
    const to = 's3://backups/clusters';
    const { config, dialog } = recover({}, true);
    assert.deepEqual(config.policy?.copies, [{ to, readOnly: true }]);
    assert.match(dialog.detail ?? '', /The location is only read/);
    assert.deepEqual(recover({ copies: [{ to, readOnly: true }] }).config.policy?.copies, [{ to }]);
  });

  it('shows all of a stored connection before it can be confirmed', () => {
    const { dialog } = recover({ host: `unix:///${'a'.repeat(200)}\u202e` });
    assert.match(dialog.unabridged ?? '', /a{200}\\u202e/);
  });

  it('turns rehearsals on under both of their names, and keeps the other settings off', () => {
    const before = [{ command: ['sync'] }];
    for (const fields of [
      { policy: { before, rehearse: weekly } },
      { policy: { before }, drill: weekly },
    ]) {
      const { text, config } = recover(fields);
      const after = withRehearsalsOn(text, config);
      const { clusters, problems } = parseConfig(after, file, {
        systems,
        defaultBackupFolder: '/backups',
      });
      assert.deepEqual(problems, []);
      assert.deepEqual(clusters[0]?.policy?.rehearse, weekly);
      assert.deepEqual(
        clusters[0].off?.map(({ path }) => path),
        [['policy', 'before']],
      );
      assert.doesNotMatch(after, /\/\/ "(rehearse|drill)"/);
    }
  });

  it('does not offer rehearsals on a host that the location names', () => {
    const { config } = recover({ policy: { rehearse: { ...weekly, host: 'ssh://other' } } });
    assert.equal(rehearsalsOff(config), undefined);
  });
});
