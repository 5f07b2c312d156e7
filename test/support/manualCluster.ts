/** A cluster with the first configuration that its page of the manual shows, and a bucket for its copies. */
import assert from 'node:assert/strict';
import { parse } from 'jsonc-parser';
import { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { blocksOf } from '../integration/cli/support/pageReader';
import { startMockS3 } from '../mocks/s3';
import { temporaryFolder } from '../programs/folders';
import { ADMIN_KEYS, keysEnvironment } from '../programs/storage/s3Server';
import { filesWithSecret, namesWithSecret } from './plantedSecret';

export const SECRET = 'planted-Tz4bN8qLc2Hy';
export const ENCRYPTION = { passphrase: { env: 'BACKUP_PASSPHRASE' } };

export type ManualCluster = Awaited<ReturnType<typeof clusterOfPage>>;

/** Returns the members that the first block of a page's section shows. @param values replace the examples */
export async function fieldsOfPage(page: string, section: string, values: Record<string, string>) {
  const [block] = (await blocksOf(page, values, section))('jsonc');
  return parse(`{${block}}`) as Record<string, object>;
}

export async function clusterOfPage(
  page: string,
  values: Record<string, string>,
  env: Record<string, string>,
) {
  const clusters = await fieldsOfPage(page, 'Add and back up', values);
  const [name, shown] = Object.entries(clusters)[0] ?? assert.fail(`${page} shows no cluster`);
  const [folder, bucket] = await Promise.all([temporaryFolder('defaults'), startMockS3()]);
  const at = new CliWorkspace(folder.path, {
    ...keysEnvironment(ADMIN_KEYS),
    BACKUP_PASSPHRASE: 'a long passphrase',
    ...env,
  });
  const outputs: [command: string, text: string][] = [];
  let entry = shown;

  function addSettings(added: object): Promise<void> {
    entry = { ...entry, ...added };
    return at.configure({ [name]: { ...entry } });
  }

  async function run(command: string, expectedCode = 0): Promise<string> {
    const { code, out, err } = await at.run(command.split(' '));
    outputs.push([command, out + err]);
    assert.equal(code, expectedCode, `${command}: ${out}${err}`);
    return out.trim();
  }

  await addSettings({});
  return {
    at,
    bucket,
    copies: [`s3://backups/all?endpoint=${bucket.address}`],
    addSettings,
    run,
    /** Returns the files, copies and outputs in which the secret is readable. */
    leaks: async () => [
      ...(await filesWithSecret(SECRET, at.folder)),
      ...namesWithSecret(SECRET, bucket.files).map((key) => `bucket: ${key}`),
      ...namesWithSecret(SECRET, outputs).map((command) => `output: ${command}`),
    ],
    hasCopyOf: (id: string) =>
      [...bucket.files.keys()].some((key) => key.includes(id.slice(-6).toLowerCase())),
    async remove() {
      await bucket.close();
      await folder.remove();
    },
  };
}
