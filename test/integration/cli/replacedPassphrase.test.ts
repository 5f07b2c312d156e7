import assert from 'node:assert/strict';
import { chmod, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

const LEAKED = 'the leaked passphrase';
const FRESH = 'a fresh passphrase';

describe('A passphrase that was replaced', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  const run = async (args: string[], env: Record<string, string>) => {
    const { code, err } = await at.run(args, env);
    assert.equal(code, 0, err);
  };
  /** Returns which passphrases open the backups, for someone without the stored secrets. */
  async function opening(): Promise<string[]> {
    const stranger = new CliWorkspace(join(folder.path, 'stranger'));
    await stranger.configure({});
    const found = new Set<string>();
    const files = await readdir(join(at.backupFolder, 'prod'));
    for (const file of files.filter((name) => name.endsWith('.gpg'))) {
      const verify = ['verify', join(at.backupFolder, 'prod', file), '--passphrase-env', 'TRIED'];
      for (const TRIED of [LEAKED, FRESH])
        if ((await stranger.run(verify, { TRIED })).code === 0) found.add(TRIED);
    }
    return [...found];
  }

  beforeEach(async () => {
    folder = await temporaryFolder('replaced');
    at = new CliWorkspace(folder.path);
    // A process remembers which variables it has loaded.
    at.usesProcesses = true;
    const { address } = await sharedConsul();
    const encryption = { passphrase: { env: 'PASS' } };
    await at.configure({ prod: { system: 'consul', address, encryption } });
    await run(['backup', 'prod'], { PASS: LEAKED });
    const change = ['manage', 'passphrase', 'prod', '--change', '--passphrase-env', 'OLD'];
    await run(change, { PASS: FRESH, OLD: LEAKED });
  });
  afterEach(() => folder.remove());

  it('encrypts nothing in a shell that still has it', async () => {
    const PASS_FILE = join(folder.path, 'passphrase');
    await writeFile(PASS_FILE, `${LEAKED}\n`);
    await run(['manage', 'passphrase', 'prod', '--encrypt-again', '--yes'], { PASS_FILE });
    await run(['backup', 'prod'], { PASS: LEAKED });
    assert.deepEqual(await opening(), [FRESH]);
  });

  it('does not become the new one through such a shell', async () => {
    const { code, err } = await at.run(['manage', 'passphrase', 'prod', '--change'], {
      PASS: LEAKED,
    });
    assert.notEqual(code, 0);
    assert.match(err, /No new passphrase was given/);
  });

  it('is not used either if the stored secrets are refused', async () => {
    const home = join(folder.path, 'home');
    const files = await readdir(home, { recursive: true });
    await chmod(join(home, files.find((name) => name.endsWith('secrets.json')) ?? ''), 0o644);
    const { code, err } = await at.run(['backup', 'prod'], { PASS: LEAKED });
    assert.equal(code, 3, err);
  });
});
