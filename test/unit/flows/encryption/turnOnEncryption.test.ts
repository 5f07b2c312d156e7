import assert from 'node:assert/strict';
import { cancel } from '../../../../src/flows/dialog';
import {
  type TurningOnCaller,
  turnOnEncryption,
} from '../../../../src/flows/encryption/turnOnEncryption';
import { cluster } from '../../cli/mocks';
import { type Answer, scriptedDialog } from '../scriptedDialog';

const scheduled = cluster({ policy: { schedules: [{ interval: '1d', count: 2 }] } });

function mockCaller(script: Answer[] | undefined, changes: Partial<TurningOnCaller> = {}) {
  const { dialog, shown } = scriptedDialog(script);
  let text = '{ "clusters": { "prod": {} } }';
  const caller: TurningOnCaller = {
    dialog,
    changeConfig: async (_file, change) => void (text = await change(text)),
    providePassphrase: () => Promise.resolve(),
    reachesSchedules: false,
    ...changes,
  };
  const saved = () => (JSON.parse(text) as { clusters: { prod: object } }).clusters.prod;
  return { caller, shown, saved };
}

describe('Turning encryption on', () => {
  it('refers to a passphrase, and warns that the schedules need it', async () => {
    const { caller, shown, saved } = mockCaller(undefined);
    const { encryption } = await turnOnEncryption(caller, scheduled);
    assert.deepEqual(encryption, { passphrase: { secret: 'prod.passphrase' } });
    assert.deepEqual(saved(), { encryption });
    assert.match(
      shown.join(),
      /^warning: If the scheduled backups .* CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE/,
    );
  });

  it('does not warn if the schedules read the stored passphrase', async () => {
    const { caller, shown } = mockCaller(undefined, { reachesSchedules: true });
    await turnOnEncryption(caller, scheduled);
    assert.deepEqual(shown, []);
  });

  it('changes nothing without a passphrase', async () => {
    const { caller, saved } = mockCaller([], { providePassphrase: cancel });
    await assert.rejects(turnOnEncryption(caller, scheduled), { code: 'core.cancelled' });
    assert.deepEqual(saved(), {});
  });

  it('needs no passphrase for public keys', async () => {
    const { caller, shown, saved } = mockCaller(['OpenPGP public keys'], {
      providePassphrase: () => assert.fail(),
      publicKeys: { secretStore: 'VS Code', noun: 'backups', askFiles: async () => ['/alice.asc'] },
    });
    await turnOnEncryption(caller, scheduled);
    assert.deepEqual(saved(), { encryption: { publicKeys: ['/alice.asc'] } });
    assert.deepEqual(shown, ['Select how to encrypt the backups of prod']);
  });
});
