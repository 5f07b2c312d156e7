import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningConsul } from '../../../programs/consul/server';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { ensureGpg } from '../../../programs/tools/gpg';
import { printedBlock } from '../../../support/printedCommands';
import { blocksOf, PageReader } from '../support/pageReader';

const CONFIG = 'cluster-backup.jsonc';

describe('The commands of the page on encryption', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let consul: RunningConsul;
  let reader: PageReader;

  function configure(settings: object): Promise<void> {
    const clusters = { prod: { system: 'consul', address: consul.address, ...settings } };
    return reader.append(CONFIG, JSON.stringify({ backupFolder: './backups', clusters }));
  }

  /** Nobody is there to answer the dialog of gpg. */
  async function answerGpgWith(setting: string): Promise<void> {
    await reader.type('mkdir -m 700 .gnupg');
    await reader.append('.gnupg/gpg.conf', `batch\npinentry-mode loopback\n${setting}\n`);
  }

  beforeEach(async () => {
    [folder, consul] = await Promise.all([temporaryFolder('keys'), sharedConsul()]);
    const env = { CLUSTER_BACKUP_CONFIG: CONFIG };
    reader = await new PageReader(folder.path, env).install({ gpg: await ensureGpg() });
  });
  afterEach(async () => {
    await reader.type('gpgconf --kill all');
    await folder.remove();
  });

  it('change the passphrase, and confirm a new one if the previous one is lost', async () => {
    await configure({ encryption: { passphrase: { env: 'WORDS' } } });
    await reader.type('WORDS=seven-green-lamps cluster-backup backup prod');
    const lost = 'export WORDS=eight-blue-doors; exec </dev/null\n';
    assert.match(await reader.type(`${lost}! cluster-backup backup prod`), /--new-passphrase/);
    await reader.type(lost + printedBlock('docs/encryption.md', 'Changing the passphrase #2'));

    await reader.type(printedBlock('docs/encryption.md', 'Changing the passphrase'), [
      [/New passphrase.*: /, 'nine-red-windows'],
      [/again: /, 'nine-red-windows'],
      [/[Pp]assphrase.*: /, 'eight-blue-doors'],
    ]);
    await reader.type('cluster-backup backup prod');
    const opened = await reader.type(
      'stty cols 120; cluster-backup manage passphrase prod || true',
    );
    assert.match(opened, /current passphrase[^]*previous passphrase/);
  });

  it('make a passphrase file that suits gpg, which opens the backup', async () => {
    await reader.type(
      printedBlock('docs/encryption.md', 'Open a backup without Cluster Backup #2'),
    );
    await configure({ encryption: { passphrase: { env: 'WORDS' } } });
    await reader.type('WORDS_FILE=~/passphrase cluster-backup backup prod');
    await answerGpgWith('passphrase-file passphrase');
    const decrypt = printedBlock('docs/encryption.md', 'Open a backup without Cluster Backup', {
      'prod-20260301T021000Z-nightly-7k3q9z.snap.gpg': 'backups/prod/*.snap.gpg',
    });
    assert.match(await reader.type(`${decrypt}cluster-backup verify ./prod.snap`), /^OK /m);
    for (const name of ['passphrase', 'prod.snap'])
      assert.equal((await stat(join(reader.home, name))).mode & 0o777, 0o600, name);
  });

  it('extend a public key, and restore with its private key', async () => {
    await answerGpgWith('');
    const keys = await reader.type(`mkdir keys
      for name in alice bob; do gpg --passphrase '' --quick-generate-key $name future-default default 10d; done
      gpg --export --armor bob > keys/bob.asc
      gpg --list-keys --with-colons alice`);
    const [, FINGERPRINT = ''] = /^fpr:+(\w+):/m.exec(keys) ?? [];
    await reader.type(
      printedBlock('docs/encryption.md', 'Encrypt with public keys', { FINGERPRINT }),
    );
    const [settings = ''] = (await blocksOf('docs/encryption.md', {}, 'Encrypt with public keys'))(
      'jsonc',
    );
    await configure(JSON.parse(settings) as object);
    assert.match(await reader.type('cluster-backup backup prod'), /alice/);

    await reader.type(printedBlock('docs/encryption.md', 'Extend a key', { FINGERPRINT }));
    await consul.request('PUT', '/v1/kv/keys/mode', { body: 'saved' });
    assert.doesNotMatch(await reader.type('cluster-backup backup prod'), /alice/);

    await consul.request('DELETE', '/v1/kv/keys/mode');
    const restore = printedBlock('docs/encryption.md', 'Encrypt with public keys #2', {
      FINGERPRINT,
    });
    await reader.type(restore, [[/to confirm: /, 'prod']]);
    assert.equal(String((await consul.request('GET', '/v1/kv/keys/mode?raw')).body), 'saved');
  });
});
