import assert from 'node:assert/strict';
import {
  changePassphrase,
  type PassphraseCaller,
  type SharingCluster,
} from '../../../../src/flows/encryption/changePassphrase';
import { cluster, platform } from '../../cli/mocks';
import { type Answer, scriptedDialog } from '../scriptedDialog';

const NEW = 'a new passphrase';
const PROD: SharingCluster = { config: cluster(), rule: undefined, capabilities: { modes: [] } };

/** The newest backup of each cluster has the passphrase "right". */
function mockCaller(script: Answer[] | undefined, changes: Partial<PassphraseCaller> = {}) {
  const { dialog, shown } = scriptedDialog(script);
  const stored: unknown[] = [];
  const caller: PassphraseCaller = {
    dialog,
    known: ['right'],
    isLocked: async (_config, passphrases) => !passphrases.includes('right'),
    store: async (...values) => void stored.push(values),
    ...changes,
  };
  return { caller, shown, stored };
}

describe('Changing the passphrase', () => {
  it('asks until it follows the rule of all its clusters, and is entered twice', async () => {
    const rule = { minLength: 12, advice: 'It needs 12.' };
    const other = {
      ...PROD,
      config: cluster({ name: 'ucp', file: '/other' }),
      rule,
      isInOtherFile: true,
    };
    const { caller, shown, stored } = mockCaller(['only eleven', NEW, 'a typo', NEW, NEW]);
    await changePassphrase(caller, [PROD, other]);
    assert.deepEqual(stored, [[NEW, []]]);
    assert.equal(shown[1], 'It needs 12.');
    assert.match(shown[4] ?? '', /^The passphrases did not match\. .* Enter a new passphrase/);
    assert.match(shown.at(-1) ?? '', /New backups of "prod" and "ucp" in \/other use the new/);
  });

  it('names the exports for a cluster whose backups stay on its platform', async () => {
    const shop = { ...PROD, capabilities: platform.capabilities };
    const nounsFor = async (...sharing: SharingCluster[]) => {
      const { caller, shown } = mockCaller([NEW, NEW]);
      await changePassphrase(caller, sharing);
      const nouns = shown.join().matchAll(/(?:passphrase for|New|open the) (.+?)(?: of |\.)/g);
      return [...new Set([...nouns].map(([, noun]) => noun))];
    };
    assert.deepEqual(await nounsFor(PROD), ['backups']);
    assert.deepEqual(await nounsFor(shop), ['exports']);
    assert.deepEqual(await nounsFor(PROD, shop), ['backups and exports']);
  });

  it('asks once for an unknown passphrase of the newest backups, and keeps it', async () => {
    const { caller, stored } = mockCaller([NEW, NEW, 'wrong', 'right'], { known: [] });
    await changePassphrase(caller, [PROD, { ...PROD, config: cluster({ name: 'stage' }) }]);
    assert.deepEqual(stored, [[NEW, ['right']]]);
  });

  it('stores nothing if no passphrase opens the newest backup', async () => {
    for (const { caller, stored } of [
      mockCaller([NEW, NEW, ''], { known: [] }),
      mockCaller(undefined, { known: [], given: NEW }),
    ]) {
      await assert.rejects(changePassphrase(caller, [PROD]), {
        code: 'config.otherPassphrase',
        next: /--passphrase-env.*"cluster-backup backup prod --new-passphrase"/,
      });
      assert.deepEqual(stored, []);
    }
  });

  it('refuses a weak passphrase from a script', async () => {
    const { caller, stored } = mockCaller(undefined, { given: 'short' });
    await assert.rejects(changePassphrase(caller, [PROD]), { code: 'config.weakPassphrase' });
    assert.deepEqual(stored, []);
  });
});
