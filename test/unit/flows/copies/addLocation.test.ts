import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import {
  addLocation,
  type LocationCaller,
  locationProblem,
} from '../../../../src/flows/copies/addLocation';
import { cluster } from '../../cli/mocks';
import { type Answer, mockMachine, scriptedDialog } from '../scriptedDialog';

const BUCKET = 's3://backups/shop';
const encrypted = cluster({ encryption: { passphrase: { secret: 'pw' } } });

function mockCaller(script: Answer[]) {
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

  it('warns of a folder on the same disk', async () => {
    const { caller, shown } = mockCaller(['/near']);
    await addLocation(caller, cluster());
    assert.deepEqual(shown, ['Address', 'warning: It is on the same disk.']);
  });

  it('saves nothing if the user wants no location', async () => {
    const { caller, saved } = mockCaller(['']);
    assert.equal(await addLocation(caller, cluster()), undefined);
    assert.deepEqual(saved(), {});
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
