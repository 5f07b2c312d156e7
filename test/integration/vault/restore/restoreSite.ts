import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../../programs/folders';
import { type RunningVault, startVault, type VaultOptions } from '../../../programs/vault/server';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

export const FORCE = ['--accept', 'hashicorpVault.force'];
export const WITH_KEYS = ['--keys-env', 'KEYS'];
export const TWO_OF_THREE = { shares: 3, threshold: 2 };

export type RestoreSite = Awaited<ReturnType<typeof restoreSite>>;

/** A command line whose cluster `prod` can be pointed at one server after another. */
export async function restoreSite() {
  const folder = await temporaryFolder('vault-restore');
  const cli = new CliWorkspace(folder.path);
  const started: RunningVault[] = [];
  const outputs: string[] = [];
  const use = (vault: RunningVault, fields: object = {}) => {
    cli.env['TOKEN'] = vault.token;
    return cli.configure({
      prod: { system: 'vault', address: vault.address, token: { env: 'TOKEN' }, ...fields },
    });
  };
  /** Returns the output as one line. */
  const run = async (exitCode: number, args: string[], keys: readonly string[] = []) => {
    const { code, out, err } = await cli.run([...args, '--verbose'], { KEYS: keys.join('\n') });
    outputs.push(out, err);
    assert.equal(code, exitCode, out + err);
    return (out + err).replace(/\s+/g, ' ');
  };
  return {
    cli,
    use,
    run,
    async start(options?: VaultOptions) {
      const vault = await startVault(options);
      started.push(vault);
      return vault;
    },
    /** Returns the arguments that restore the new backup. */
    async backUp(vault: RunningVault) {
      await use(vault);
      const made = (await cli.json(['backup', 'prod', '--new-cluster'])) as {
        backup: { manifest: { id: string } };
      };
      return ['restore', made.backup.manifest.id];
    },
    async assertNowhere(keys: readonly string[], ...moreOutput: string[]) {
      const entries = await readdir(folder.path, { recursive: true, withFileTypes: true });
      const files = await Promise.all(
        entries
          .filter((one) => one.isFile())
          .map((one) => readFile(join(one.parentPath, one.name), 'latin1')),
      );
      assert.ok(
        files.some((text) => text.includes('the restore is forced')),
        'the activity log is among the files',
      );
      const all = [...files, ...outputs, ...moreOutput].join();
      for (const key of keys) assert.ok(!all.includes(key));
    },
    async remove() {
      await Promise.all(started.map((vault) => vault.stop()));
      await folder.remove();
    },
  };
}

const MARK = '/v1/sys/policies/acl/mark';

export async function writeMark(vault: RunningVault, text: string): Promise<void> {
  await vault.api('PUT', MARK, { policy: `#${text}` });
}

export async function readMark(vault: RunningVault, token = vault.token): Promise<string> {
  const server = await vault.waitForLeader();
  return (
    await vault.api<{ data: { policy: string } }>('GET', MARK, undefined, { token, server })
  ).data.policy.slice(1);
}
