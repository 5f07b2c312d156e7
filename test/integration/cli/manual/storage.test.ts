import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { followExample } from '../../../support/examples';
import { PageReader } from '../support/pageReader';

const SECRET = 'CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE';

/** Each test continues where the previous one ended. */
describe('The pages on copies and encryption', function () {
  this.timeout(300_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let s3: RunningMinio;
  let reader: PageReader;
  let paths: Record<string, string>;
  const type = (command: string) => reader.type(command);

  before(async () => {
    [s3, folder] = await Promise.all([startMinio(), temporaryFolder('storage')]);
    const env = { ...s3.env, [SECRET]: 'seven-green-lamps' };
    reader = await new PageReader(folder.path, env).install();
    const share = join(folder.path, 'nas');
    await mkdir(share);
    paths = { '/mnt/nas': share, '/home/ops': reader.home };
  });
  after(() => Promise.all([s3.stop(), folder.remove()]));

  async function configure(settings: object = {}): Promise<void> {
    const prod = { system: 'consul', address: (await sharedConsul()).address };
    const file = join(reader.home, '.config/cluster-backup/cluster-backup.jsonc');
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, JSON.stringify({ ...settings, clusters: { prod } }));
  }

  it('show the file of a backup', async () => {
    await configure();
    await followExample('docs/backup-folder.md', 'cluster-backup backup prod', type, paths);
  });

  it('copy to a share, and verify the copy', async () => {
    await configure({ copies: [join(folder.path, 'nas/backups')] });
    await followExample('docs/copies.md', 'cluster-backup manage copy prod', type, paths);
    await followExample('docs/copies.md', 'cluster-backup verify prod --copies', type, paths);
  });

  it('encrypt the backup and its copy', async () => {
    await followExample(
      'docs/encryption.md',
      'cluster-backup manage passphrase prod --turn-on',
      type,
      paths,
    );
    await followExample(
      'docs/encryption.md',
      'cluster-backup manage passphrase prod --encrypt-again',
      (command) => reader.type(command, [[/to confirm: /, 'yes']]),
      paths,
    );
  });

  it('open the backup with the previous passphrase', async () => {
    await followExample('docs/encryption.md', 'cluster-backup manage passphrase prod', (command) =>
      type(`${SECRET}_FORMER=$${SECRET} ${SECRET}=eight-blue-doors ${command}`),
    );
  });

  it('copy to a bucket, and list its copies', async () => {
    const bucket = `s3://${s3.bucket}/clusters?endpoint=${s3.endpoint}`;
    await followExample(
      'docs/copies.md',
      'cluster-backup manage copy prod --to "s3://BUCKET/PREFIX?region=eu-central-1"',
      type,
      { 's3://BUCKET/PREFIX?region=eu-central-1': bucket },
    );
    await followExample(
      'docs/disaster-recovery.md',
      'cluster-backup list --copies "s3://BUCKET/PREFIX"',
      type,
      { 's3://BUCKET/PREFIX': bucket },
    );
  });

  it('print the recovery sheet', async () => {
    await followExample('docs/disaster-recovery.md', 'cluster-backup manage sheet', type);
  });
});
