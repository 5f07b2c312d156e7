import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { plainEnvironment } from '../../programs/processes';

describe('A bucket without an endpoint in its address', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => {
    folder = await temporaryFolder('s3-defaults');
    await mkdir(join(folder.path, '.aws'));
  });
  after(() => folder.remove());

  /** Lists copies in an isolated network namespace, and returns the output. */
  const attempt = (env: Record<string, string>): Promise<string> =>
    new Promise((resolve) => {
      const cli = join(repositoryRoot, 'dist', 'cli.js');
      const args = ['--net', process.execPath, cli, 'list', '--copies', 's3://backups/x'];
      const keys = { AWS_ACCESS_KEY_ID: 'made-up', AWS_SECRET_ACCESS_KEY: 'made-up' };
      const options = {
        env: {
          ...plainEnvironment(),
          HOME: folder.path,
          CLUSTER_BACKUP_HOME: folder.path,
          AWS_MAX_ATTEMPTS: '1',
          AWS_EC2_METADATA_DISABLED: 'true',
          AWS_REGION: 'eu-west-1',
          ...keys,
          ...env,
        },
      };
      execFile('unshare', args, options, (_, out, err) => resolve(out + err));
    });

  it('is at Amazon, unless the environment or the profile names another service', async () => {
    const profile = '[profile own]\nendpoint_url = https://store.example.test\nregion = here\n';
    await writeFile(join(folder.path, '.aws', 'config'), profile);
    assert.match(await attempt({}), /backups\.s3\.eu-west-1\.amazonaws\.com/);
    for (const env of [
      { AWS_ENDPOINT_URL_S3: 'https://store.example.test' },
      { AWS_ENDPOINT_URL: 'https://store.example.test' },
      { AWS_PROFILE: 'own' },
    ]) {
      const told = await attempt(env);
      assert.match(told, /store\.example\.test/, told);
      assert.doesNotMatch(told, /amazonaws/);
    }
  });
});
