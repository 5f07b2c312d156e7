import assert from 'node:assert/strict';
import type {
  EncryptionPlan,
  LeftFile,
} from '../../../../src/core/operations/encrypt/encryptionTypes';
import type { DecryptionSecrets } from '../../../../src/core/ports';
import { cancel } from '../../../../src/flows/dialog';
import { type EncryptingCaller, encryptFiles } from '../../../../src/flows/encryption/encryptFiles';
import type { ResolvedCluster } from '../../../../src/runtime/cluster/resolvedCluster';
import { cluster } from '../../cli/mocks';
import { type Answer, mockMachine, scriptedDialog } from '../scriptedDialog';

const FILE = { file: 'prod.snap.gpg', at: '/vault', encryption: 'old' } as const;
const RESOLVED = {
  connected: { name: 'prod' },
  backupFolder: '/vault',
  encryption: { kind: 'passphrase', passphrase: 'current' },
  decryption: { passphrase: 'current' },
} as ResolvedCluster;

const planOf = (changes: Partial<EncryptionPlan>): EncryptionPlan => ({
  ...{ files: [], copies: [], left: [], warnings: [], current: [] },
  ...{ isIndexOutdated: false, hasRepositories: false },
  ...changes,
});
const outdated = () => planOf({ files: [FILE] });
const locked = (reason: LeftFile['reason']) => planOf({ left: [{ ...FILE, reason } as LeftFile] });

function mockCaller(
  script: Answer[] | undefined,
  planFor: (decryption: DecryptionSecrets) => EncryptionPlan,
  { isExposed = false } = {},
) {
  const { dialog, shown, answerTo } = scriptedDialog(script);
  const caller: EncryptingCaller = {
    dialog,
    machine: mockMachine({
      hasExposedRepository: () => isExposed,
      retireRepositories: () => shown.push('retired'),
    }),
    plan: async ({ cluster }) => planFor(cluster.decryption),
    async apply({ plan: { files, copies, left } }) {
      shown.push('applied');
      return { files, copies, left };
    },
    confirm: async ({ verb }) => void (!dialog.canAsk || answerTo({ prompt: verb }) || cancel()),
  };
  const run = () => encryptFiles(caller, cluster(), RESOLVED, { knownPassphrase: false });
  return { caller, shown, run };
}

describe('Encrypting existing backups', () => {
  const needsOld = ({ previousPassphrases }: DecryptionSecrets) =>
    previousPassphrases?.includes('old') ? outdated() : locked('needsPassphrase');

  it('asks for previous passphrases until the files open, and then for a confirmation', async () => {
    const { run, shown } = mockCaller(['wrong', 'old', true], needsOld);
    assert.deepEqual(await run(), { files: [FILE], copies: [], left: [], verb: 'Re-encrypt' });
    assert.deepEqual(shown.slice(2), ['Re-encrypt', 'applied']);
  });

  it('reports the files whose passphrase is skipped, and asks no script', async () => {
    for (const script of [[''], undefined]) {
      const { verb, left } = await mockCaller(script, needsOld).run();
      assert.deepEqual([verb, left.length], [undefined, 1]);
    }
  });

  it('offers to select a private key for a file that needs one', async () => {
    const { caller, run } = mockCaller([true, true], ({ privateKeys }) =>
      privateKeys?.length ? outdated() : locked('needsKey'),
    );
    caller.askPrivateKey = async () => ({ privateKeys: [{}] }) as DecryptionSecrets;
    assert.deepEqual((await run()).files, [FILE]);
  });

  it('replaces nothing if the user declines, but has offered a new repository', async () => {
    const { run, shown } = mockCaller([true, false], outdated, { isExposed: true });
    await assert.rejects(run(), { code: 'core.cancelled' });
    assert.ok(shown.includes('retired') && !shown.includes('applied'), shown.join('\n'));
  });

  it('starts a new repository for a script, if the previous passphrase opens the present one', async () => {
    const { run, shown } = mockCaller(undefined, outdated, { isExposed: true });
    await run();
    assert.deepEqual([shown[0], shown.at(-1)], ['retired', 'applied']);
  });

  it('renews an outdated index without a question', async () => {
    const { run, shown } = mockCaller([], () => planOf({ isIndexOutdated: true }));
    assert.equal((await run()).verb, undefined);
    assert.deepEqual(shown, ['applied']);
  });

  it('warns if it is cancelled halfway', async () => {
    const { caller, run, shown } = mockCaller([true], outdated);
    caller.apply = cancel;
    await assert.rejects(run(), { code: 'core.cancelled' });
    assert.match(shown.at(-1) ?? '', /^warning: Cancelled: some files of prod may still be/);
  });
});
