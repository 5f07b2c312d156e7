import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import type { ClusterConfig } from '../../../../src/core/config/parse';
import {
  addLocation,
  type LocationCaller,
  locationProblem,
} from '../../../../src/flows/copies/addLocation';
import { mayCopyTo } from '../../../../src/flows/copies/unencryptedCopies';
import { cluster } from '../../cli/mocks';
import { type Answer, mockMachine, scriptedDialog } from '../scriptedDialog';

const BUCKET = 's3://backups/shop';
const RISK = `Anyone who can read ${BUCKET} can read the secrets in them.`;
const encrypted = cluster({ encryption: { passphrase: { secret: 'pw' } } });

/** @param kinds the encryption of each backup in the backup folder */
function mockCaller(script: Answer[] | undefined, kinds: string[] = []) {
  const { dialog, shown, answerTo } = scriptedDialog(script);
  const tested: string[] = [];
  let text = '{ "clusters": { "prod": {} } }';
  const machine = mockMachine({
    resolveAddress: ({ address }: { address: string }) => address,
    testLocation({ at }: { at: string }) {
      tested.push(at);
      if (at === 's3://missing') throw new Error('No such bucket.');
      return at === '/near' ? { note: 'It is on the same disk.' } : {};
    },
    clusterBackups: () => ({
      backups: kinds.map((kind) => ({ files: [{ manifest: { encryption: { kind } } }] })),
    }),
  });
  const caller: LocationCaller = {
    dialog,
    machine,
    askAddress: async () => String(answerTo({ prompt: 'Address' })) || undefined,
    withKeys: (_address, test) => test({}),
    wantsRetry: async (_address, { message }) => answerTo({ prompt: message }) === true,
    changeConfig: async (_file, change) => void (text = await change(text)),
  };
  const saved = () => (JSON.parse(text) as { clusters: { prod: object } }).clusters.prod;
  return { caller, shown, tested, saved };
}

describe('Adding a location', () => {
  it('saves only an address that passes its test', async () => {
    const { caller, tested, saved } = mockCaller(['s3://missing', true, false, BUCKET]);
    assert.equal(await addLocation(caller, encrypted), BUCKET);
    assert.deepEqual(tested, ['s3://missing', 's3://missing', BUCKET]);
    assert.deepEqual(saved(), { copies: [BUCKET] });
  });

  it('warns of a folder on the same disk, but not of its encryption', async () => {
    const { caller, shown } = mockCaller(['/near']);
    await addLocation(caller, cluster());
    assert.deepEqual(shown, ['Address', 'warning: It is on the same disk.']);
  });

  it('asks for another address if the user wants no unencrypted copies', async () => {
    const { caller, shown, saved } = mockCaller([BUCKET, false, '']);
    assert.equal(await addLocation(caller, cluster()), undefined);
    assert.deepEqual(shown.slice(1), [
      `The backups of prod are not encrypted. ${RISK}`,
      'Copy them unencrypted?',
      'Address',
    ]);
    assert.deepEqual(saved(), {});
  });

  it('also asks if only older backups are not encrypted', async () => {
    const { caller, shown, saved } = mockCaller([BUCKET, true], ['passphrase', 'none']);
    await addLocation(caller, encrypted);
    assert.match(shown.join(), /Some backups of prod are not encrypted/);
    assert.deepEqual(saved(), { copies: [BUCKET] });
  });

  it('offers encryption until the existing backups are encrypted too', async () => {
    const kinds = ['none'];
    const { caller, saved } = mockCaller([BUCKET], kinds);
    const asked: string[] = [];
    caller.encryption = {
      async confirmOrOffer({ prompt }) {
        asked.push(prompt);
        return 'encrypt';
      },
      async run(): Promise<ClusterConfig> {
        if (asked.length === 2) kinds[0] = 'passphrase';
        return encrypted;
      },
    };
    await addLocation(caller, cluster());
    assert.deepEqual(asked, [
      'The backups of prod are not encrypted.',
      'Some backups of prod are not encrypted.',
    ]);
    assert.deepEqual(saved(), { copies: [BUCKET] });
  });

  it('refuses a malformed address, a present location and the backup folder', () => {
    const copies = [{ to: BUCKET }, { to: resolve('/home/me/nas') }];
    const config = cluster({ policy: { copies } });
    assert.match(locationProblem(config, 'nas:x') ?? '', /rclone:nas:x/);
    assert.equal(locationProblem(config, BUCKET), 'prod already has this location.');
    assert.equal(locationProblem(config, './nas'), 'prod already has this location.');
    assert.match(locationProblem(config, '/vault/in') ?? '', /outside the backup folder/);
    assert.equal(locationProblem(config, '/vault2'), undefined);
  });
});

describe('A single copy to a bucket', () => {
  it('only warns in a script', async () => {
    const { caller, shown } = mockCaller(undefined, ['none']);
    assert.equal(await mayCopyTo(caller, cluster(), BUCKET, 'existing'), true);
    assert.deepEqual(shown, [`warning: The backups of prod are not encrypted. ${RISK}`]);
  });

  it('does not warn if no unencrypted backup would be copied', async () => {
    const { caller, shown } = mockCaller(undefined, ['passphrase']);
    assert.equal(await mayCopyTo(caller, cluster(), BUCKET, 'existing'), true);
    assert.deepEqual(shown, []);
  });
});
